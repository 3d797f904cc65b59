package org.questdbsf.metadata;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;

/** A row of {@code tables()}. Its columns vary between servers; missing ones count as unknown. */
public final class TableEntry {
  private static final int BAD_REQUEST = 400;

  /** Further queries about a table. */
  public interface Details<T> {
    /** Runs the queries. */
    T of(TableEntry entry) throws SqlFailure, InterruptedException;
  }

  private final SqlResult tables;
  private final int row;

  private TableEntry(SqlResult tables, int row) {
    this.tables = tables;
    this.row = row;
  }

  /** The entries in a result of {@code tables()}. */
  public static List<TableEntry> all(SqlResult tables) {
    return IntStream.range(0, tables.rows().size())
        .mapToObj(row -> new TableEntry(tables, row))
        .toList();
  }

  /** Returns the details of a table, or empty if the table does not exist. */
  public static <T> Optional<T> find(
      SqlOverHttp sql, Endpoint endpoint, String table, Details<T> details)
      throws SqlFailure, InterruptedException {
    Optional<TableEntry> entry = named(sql, endpoint, table);
    while (entry.isPresent()) {
      try {
        return Optional.of(details.of(entry.get()));
      } catch (SqlFailure e) {
        // The table may have been dropped and recreated between two queries.
        Optional<TableEntry> now =
            e.httpStatus() == BAD_REQUEST ? named(sql, endpoint, table) : entry;
        if (now.map(TableEntry::identity).equals(entry.map(TableEntry::identity))) {
          if (e.isTableMissing()) {
            return Optional.empty(); // servers list a table for a moment after it was dropped
          }
          throw e;
        }
        entry = now;
      }
    }
    return Optional.empty();
  }

  private static Optional<TableEntry> named(SqlOverHttp sql, Endpoint endpoint, String table)
      throws SqlFailure, InterruptedException {
    // The same request tells whether the server has recorded types at all.
    String query =
        "SELECT * FROM tables() WHERE lower(table_name) = lower(%s) OR table_name = '%s'"
            .formatted(Sql.literal(table), RecordedTypes.TABLE);
    return all(sql.query(endpoint, query)).stream()
        .filter(entry -> !entry.isRecord() || RecordedTypes.TABLE.equalsIgnoreCase(table))
        .findFirst();
  }

  private boolean isRecord() {
    return RecordedTypes.TABLE.equals(name());
  }

  /** Whether the same result lists the table of {@link RecordedTypes}. */
  boolean isBesideRecord() {
    return all(tables).stream().anyMatch(TableEntry::isRecord);
  }

  /** The name as the server spells it. */
  public String name() {
    return (String) tables.value(row, "table_name");
  }

  /** Changes when the table is dropped and recreated. */
  public String identity() {
    return String.valueOf(value("directoryName")) + value("id");
  }

  /** The letter of {@code table_type}. Older servers have {@code matView} instead, or neither. */
  public String type() {
    String byFlag = Boolean.TRUE.equals(value("matView")) ? "M" : "T";
    return value("table_type") instanceof String given ? given : byFlag;
  }

  public boolean walEnabled() {
    return !Boolean.FALSE.equals(value("walEnabled"));
  }

  /** The time to live in {@link #ttlUnit}; 0 for none. */
  public int ttlValue() {
    return value("ttlValue") instanceof Long value ? value.intValue() : 0;
  }

  public String ttlUnit() {
    return value("ttlUnit") instanceof String text ? text : "HOUR";
  }

  /** The value of a column; null if this server lacks the column. */
  public Object value(String column) {
    return tables.columns().contains(column) ? tables.value(row, column) : null;
  }
}
