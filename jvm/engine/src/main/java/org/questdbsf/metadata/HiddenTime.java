package org.questdbsf.metadata;

import java.util.Optional;

/**
 * The hidden designated timestamp that the catalog adds to a table without a suitable time column.
 * The server fills it, and Spark does not see it. Existing tables use this column name, so it must
 * never change.
 */
public final class HiddenTime {
  /** The column's name. */
  public static final String COLUMN = "_server_timestamp";

  private HiddenTime() {}

  /** Whether this is the reserved name, in any case. */
  public static boolean isName(String column) {
    return COLUMN.equalsIgnoreCase(column);
  }

  /** Whether a table with this designated timestamp hides it. */
  public static boolean hides(Optional<String> designated) {
    return designated.filter(HiddenTime::isName).isPresent();
  }
}
