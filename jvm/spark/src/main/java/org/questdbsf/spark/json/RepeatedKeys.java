package org.questdbsf.spark.json;

import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.message.FieldFault;
import org.questdbsf.metadata.KafkaKeys;

/**
 * Rejects a message whose rows have the same timestamp and keys. It runs for each row of a table
 * with keys, so it uses a table of positions and copies no values.
 *
 * <p>Identical rows pass, unless the keys are Kafka's: those identify the message, and say nothing
 * about its rows.
 */
final class RepeatedKeys {
  private final String target;
  private final Set<String> names;
  private final int[] keys;
  private final int time;
  private final int cutTime;

  /**
   * Prepares to compare rows.
   *
   * @param names of all deduplication keys
   * @param keys the slots of the time and the keys, as far as they come from the message
   * @param time the slot of the designated timestamp, or -1
   * @param cutsTime whether its nanoseconds are cut
   */
  RepeatedKeys(String target, Set<String> names, int[] keys, int time, boolean cutsTime) {
    this.target = target;
    this.names = names;
    this.keys = keys;
    this.time = time;
    this.cutTime = cutsTime ? time : -1;
  }

  /** Takes the rows as the parser has made them, and throws ROWS_MERGED. */
  void check(List<Object[]> rows) {
    int[] table = new int[4 * Integer.highestOneBit(rows.size())]; // positions from 1
    for (int position = 0; position < rows.size(); position++) {
      Object[] row = rows.get(position);
      int at = hash(row) >>> Integer.numberOfLeadingZeros(table.length - 1);
      while (table[at] != 0 && !isSame(row, rows.get(table[at] - 1))) {
        at = (at + 1) & (table.length - 1);
      }
      if (table[at] == 0 || isInvalid(rows.get(table[at] - 1))) {
        table[at] = position + 1;
      } else if (!isInvalid(row)
          && (KafkaKeys.areAmong(names) || !Arrays.deepEquals(row, rows.get(table[at] - 1)))) {
        throw rejection(table[at] - 1, position);
      }
    }
  }

  /** Such a row is not stored, and so replaces none. */
  private boolean isInvalid(Object[] row) {
    return (time >= 0 && row[time] == null)
        || Stream.of(row).anyMatch(FieldFault.class::isInstance);
  }

  private SfException rejection(int first, int second) {
    return Allowed.rejection(
        ErrorCode.ROWS_MERGED,
        ("The rows at positions %s and %s of a message have the same timestamp and deduplication"
                + " keys %s, so %s would keep only one of them. Add a field with the feed's own ID,"
                + " or with the path # in json_fields, and make it a key. An existing table needs"
                + " that column, and ALTER TABLE with DEDUP ENABLE UPSERT KEYS in QuestDB.")
            .formatted(first, second, names, target),
        "To keep the last row");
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
