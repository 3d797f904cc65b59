package org.questdbsf.spark.write.start;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.write.plan.RowPlan;

/**
 * Fails a run of a stream if a column that it writes is dropped or renamed. The server would add
 * the column again, so that a renamed column gets only nulls from then on. Thread-safe.
 *
 * <p>The rows of a running micro-batch may have added the column again before the next lookup. It
 * is then the table's last column. Nothing else moves a column to the right, so a higher position
 * counts as a loss too.
 */
public final class WrittenColumns {
  /** An evicted table is taken as it is at its next lookup. */
  private static final int MAX_TABLES = 1024;

  private record Place(int position, String type) {}

  /** The written columns of a table by their folded names, and when they were recorded. */
  private record Seen(Map<String, Place> columns, long at) {}

  private final Map<List<Object>, Seen> byTable = new LruMap<>(MAX_TABLES);
  private final Clock clock;

  public WrittenColumns(Clock clock) {
    this.clock = clock;
  }

  /**
   * Compares a table with its earlier descriptions. A table that has replaced another has none.
   *
   * @param asked the description is at least as new as this time, in clock nanoseconds
   * @throws SfException TABLE_MISMATCH
   */
  public synchronized void check(
      List<Endpoint> server, TableDescription table, RowPlan rows, long asked) {
    List<Object> key = List.of(server, table.identity());
    Seen earlier = byTable.get(key);
    if (earlier != null && asked - earlier.at < 0) {
      return; // a concurrent write may have recorded a newer description
    }
    Set<String> written =
        rows.columns().stream().map(one -> Names.fold(one.name())).collect(Collectors.toSet());
    Map<String, Place> now = new HashMap<>();
    int position = 0;
    for (Map.Entry<String, String> column : table.columns().entrySet()) {
      now.put(Names.fold(column.getKey()), new Place(position++, column.getValue()));
    }
    now.keySet().retainAll(written);
    Map<String, Place> known = earlier == null ? new HashMap<>() : earlier.columns;
    for (String column : written) {
      Place before = known.get(column);
      Place after = now.get(column);
      if (before != null && (after == null || isAddedAgain(before, after))) {
        throw gone(table, column, after != null);
      }
    }
    known.putAll(now);
    byTable.put(key, new Seen(known, clock.nanoTime()));
  }

  private static boolean isAddedAgain(Place before, Place after) {
    return after.position > before.position && after.type.equals(before.type);
  }

  private static SfException gone(TableDescription table, String column, boolean isBack) {
    return new SfException(
        ErrorCode.TABLE_MISMATCH,
        "Column '%s' of table '%s' was dropped or renamed while the stream was writing it.%s Drop or rename the column in the DataFrame too, and restart the stream. A restart without that change writes to a new column '%1$s'."
            .formatted(
                column,
                table.name(),
                isBack
                    ? " The table has a new column of that name, with the values written since."
                    : ""));
  }
}
