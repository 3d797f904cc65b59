package org.questdbsf.staged;

import java.util.UUID;

/**
 * The UUIDs that the tasks of one write put in place of the nulls of a key column.
 *
 * @param highHalf the random upper half that all fresh ids share, which tells them from the ids
 *     that came with the rows
 */
record FreshIds(String column, long highHalf) {
  private static final int HIGH_HALF_CHARS = 18;

  /** Like {@link NewRows#value}, but with null in place of each fresh id. */
  String original(String name) {
    String value = NewRows.value(name);
    if (!name.equalsIgnoreCase(column)) {
      return value;
    }
    String prefix = new UUID(highHalf, 0).toString().substring(0, HIGH_HALF_CHARS);
    return "CASE WHEN cast(%s AS string) LIKE '%s%%' THEN NULL ELSE %1$s END"
        .formatted(value, prefix);
  }
}
