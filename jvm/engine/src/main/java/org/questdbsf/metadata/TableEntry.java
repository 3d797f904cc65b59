package org.questdbsf.metadata;

import java.util.List;
import org.questdbsf.net.sql.SqlResult;

/** A row of {@code tables()}. Its columns vary between servers; missing ones count as unknown. */
public final class TableEntry {
  /** The columns that are read, of the dozens that {@code tables()} has. */
  static final List<String> COLUMNS =
      List.of(
          "table_name,id,directoryName,table_suspended,table_type,matView,partitionBy,walEnabled,ttlValue,ttlUnit"
              .split(",", -1));

  private final SqlResult tables;
  private final int row;

  TableEntry(SqlResult tables, int row) {
    this.tables = tables;
    this.row = row;
  }

  /** The name as the server spells it. */
  public String name() {
    return (String) value("table_name");
  }

  /** See {@link TableDescription#identity}. */
  public String identity() {
    return String.valueOf(value("directoryName")) + number("id");
  }

  /** Whether its WAL is suspended; null if this server does not list that. */
  public Boolean suspended() {
    return (Boolean) value("table_suspended");
  }

  boolean walEnabled() {
    return !Boolean.FALSE.equals(value("walEnabled"));
  }

  TableDescription describe(TableColumns columns, boolean suspended, boolean besideRecord) {
    String ttlUnit = value("ttlUnit") instanceof String text ? text : "HOUR";
    return new TableDescription(
        name(),
        type(),
        number("id"),
        String.valueOf(value("directoryName")),
        columns.types(),
        columns.designated(),
        value("partitionBy") instanceof String by && !by.equals("N/A") ? by : "NONE",
        columns.keys(),
        new TableDescription.Ttl((int) number("ttlValue"), ttlUnit),
        walEnabled(),
        suspended,
        besideRecord);
  }

  /** Older servers have {@code matView} in place of {@code table_type}, or neither. */
  private String type() {
    String byFlag = Boolean.TRUE.equals(value("matView")) ? "M" : "T";
    return value("table_type") instanceof String given ? given : byFlag;
  }

  private long number(String column) {
    return value(column) instanceof Long number ? number : 0;
  }

  private Object value(String column) {
    return tables.columns().contains(column) ? tables.value(row, column) : null;
  }
}
