package org.questdbsf.metadata;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The definition of a table or a view.
 *
 * @param name as the server spells it
 * @param identity changes when the table is dropped and recreated
 * @param columns type by column name, as the server spells them, in the table's order
 * @param designated the designated timestamp, if any
 * @param partitionBy NONE, HOUR, DAY, WEEK, MONTH or YEAR
 * @param dedupKeys columns of DEDUP UPSERT KEYS, the designated timestamp included
 * @param ttl the time to live, such as {@code 3 DAY}
 * @param id the server's number for the table, which a rename keeps
 * @param directory where the server keeps it; a rename keeps that only if the table has a log
 */
public record TableDescription(
    String name,
    Kind kind,
    String identity,
    Map<String, String> columns,
    Optional<String> designated,
    String partitionBy,
    List<String> dedupKeys,
    Optional<String> ttl,
    boolean walEnabled,
    long id,
    String directory) {

  /** What a name stands for. */
  public enum Kind {
    TABLE,
    MATERIALIZED_VIEW,
    /** The stored results of window functions, of which the newest are only in memory. */
    LIVE_VIEW,
    /** A stored query, or any other object that has no partitions of its own. */
    VIEW;

    static Kind of(TableEntry entry) {
      return switch (entry.type()) {
        case "T" -> TABLE;
        case "M" -> MATERIALIZED_VIEW;
        case "L" -> LIVE_VIEW;
        default -> VIEW;
      };
    }
  }

  static TableDescription of(TableEntry entry, TableColumns columns) {
    return new TableDescription(
        entry.name(),
        Kind.of(entry),
        entry.identity(),
        columns.types(),
        columns.designated(),
        entry.value("partitionBy") instanceof String by && !by.equals("N/A") ? by : "NONE",
        columns.keys(),
        Optional.of(entry.ttlValue()).filter(n -> n > 0).map(n -> n + " " + entry.ttlUnit()),
        entry.walEnabled(),
        entry.value("id") instanceof Long id ? id : 0,
        String.valueOf(entry.value("directoryName")));
  }
}
