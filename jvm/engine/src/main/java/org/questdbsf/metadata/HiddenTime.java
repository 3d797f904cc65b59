package org.questdbsf.metadata;

import java.util.List;
import java.util.Optional;

/**
 * The designated timestamps that the connector adds to a table, and that Spark does not see. The
 * server fills one with its time. The connector fills the other with a constant, so that the table
 * keeps one row for each key. Existing tables use these column names, so they must never change.
 */
public final class HiddenTime {
  /** The column of the server's time. */
  public static final String COLUMN = "_server_timestamp";

  /** The column of {@code timestamp=none}. As a value of that option, it means the same. */
  public static final String CONSTANT = "_constant_timestamp";

  /** What each row has in {@link #CONSTANT}, in any unit. */
  public static final long CONSTANT_VALUE = 0;

  /** The value of {@code timestamp} that asks for the constant, unless a column has that name. */
  public static final String NONE = "none";

  private HiddenTime() {}

  /** Whether this is one of the reserved names, in any case. */
  public static boolean isName(String column) {
    return COLUMN.equalsIgnoreCase(column) || CONSTANT.equalsIgnoreCase(column);
  }

  /** Whether a table with this designated timestamp hides it. */
  public static boolean hides(Optional<String> designated) {
    return designated.filter(HiddenTime::isName).isPresent();
  }

  /** Whether this designated timestamp is the hidden time of the server. */
  public static boolean isServers(Optional<String> designated) {
    return designated.filter(COLUMN::equalsIgnoreCase).isPresent();
  }

  /** Whether this designated timestamp is the hidden constant. */
  public static boolean isConstant(Optional<String> designated) {
    return designated.filter(CONSTANT::equalsIgnoreCase).isPresent();
  }

  /** Whether a table has the hidden constant; false for null. */
  public static boolean isConstantIn(TableDescription table) {
    return table != null && isConstant(table.designated());
  }

  /** A table's deduplication keys, without the hidden constant. */
  public static List<String> visibleKeys(TableDescription table) {
    return table.dedupKeys().stream().filter(key -> !CONSTANT.equalsIgnoreCase(key)).toList();
  }

  /** The value of {@code timestamp} that gives the constant to rows with this table's columns. */
  public static String noneFor(TableDescription table) {
    return table.columnType(NONE).isPresent() ? CONSTANT : NONE;
  }
}
