package org.questdbsf.spark.json;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Counts the rows that have the same time and keys as an earlier row of their message. It runs for
 * each row of a table with keys, so it uses a table of positions and copies no values.
 */
final class RepeatedKeys {
  private final int[] keys;
  private final int cutTime;

  /**
   * Prepares to compare rows.
   *
   * @param keys the slots of the time and the keys, as far as they come from the message
   * @param cutTime the slot of a time whose nanoseconds are cut, or -1
   */
  RepeatedKeys(int[] keys, int cutTime) {
    this.keys = keys;
    this.cutTime = cutTime;
  }

  int count(List<Object[]> rows, Set<Integer> refused) {
    int count = 0;
    int[] table = new int[4 * Integer.highestOneBit(rows.size())]; // positions from 1
    for (int position = 0; position < rows.size(); position++) {
      if (refused.isEmpty() || !refused.contains(position)) {
        Object[] row = rows.get(position);
        int at = hash(row) >>> Integer.numberOfLeadingZeros(table.length - 1);
        while (table[at] != 0 && !isSame(row, rows.get(table[at] - 1))) {
          at = (at + 1) & (table.length - 1);
        }
        count += table[at] == 0 ? 0 : 1;
        table[at] = position + 1;
      }
    }
    return count;
  }

  private int hash(Object[] row) {
    int hash = 0;
    for (int key : keys) {
      Object value = value(row, key);
      hash += value instanceof byte[] bytes ? Arrays.hashCode(bytes) : Objects.hashCode(value);
      hash *= 0x9E3779B9; // spreads close numbers over the high bits
    }
    return hash;
  }

  private boolean isSame(Object[] row, Object[] other) {
    for (int key : keys) {
      if (!Objects.deepEquals(value(row, key), value(other, key))) {
        return false;
      }
    }
    return true;
  }

  private Object value(Object[] row, int key) {
    return key == cutTime && row[key] instanceof Instant time
        ? (Object) (time.getEpochSecond() * 1_000_000 + time.getNano() / 1000)
        : row[key];
  }
}
