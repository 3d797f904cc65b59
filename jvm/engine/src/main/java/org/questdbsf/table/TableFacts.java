package org.questdbsf.table;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.metadata.RecordedTable;
import org.questdbsf.metadata.TableColumns;

/**
 * A table's metadata as of its last check.
 *
 * @param table its name as the server spells it
 * @param identity changes when the table is dropped and recreated
 * @param view the kind of view, for display; null for a table
 * @param columns type by column name, as the server spells them, in the table's order
 * @param designated its designated timestamp; empty if there is none
 * @param dedupKeys columns of its DEDUP UPSERT KEYS; empty if there are none
 * @param walEnabled whether it is a WAL table
 * @param suspended whether its WAL is suspended
 * @param ttl the input of its {@link RetentionFloor}
 * @param recorded its key in the record of Spark types
 */
public record TableFacts(
    String table,
    String identity,
    String view,
    Map<String, String> columns,
    Optional<String> designated,
    List<String> dedupKeys,
    boolean walEnabled,
    boolean suspended,
    Ttl ttl,
    RecordedTable recorded) {

  /** A time to live, 0 for none, and the time of the table's newest row. */
  public record Ttl(int value, String unit, long newestMicros) {}

  /** Returns a copy with the columns of a later lookup. */
  TableFacts with(TableColumns later) {
    return new TableFacts(
        table,
        identity,
        view,
        later.types(),
        later.designated(),
        later.keys(),
        walEnabled,
        suspended,
        ttl,
        recorded);
  }

  /** Whether a later lookup shows the same columns and keys. */
  boolean has(TableColumns later) {
    return columns.equals(later.types()) && dedupKeys.equals(later.keys());
  }

  /** Whether no column of an earlier state was removed or has another type. */
  boolean keepsColumnsOf(TableFacts earlier) {
    return columns.entrySet().containsAll(earlier.columns.entrySet());
  }

  /** A server-created table has no keys and the default name for its designated timestamp. */
  boolean mayBeAutoCreated() {
    return dedupKeys.isEmpty()
        && TableCompatibility.DEFAULT_TIMESTAMP.equalsIgnoreCase(designated.orElse(null));
  }
}
