package org.questdbsf.staged.rows;

import java.util.UUID;

/**
 * Recognizes in SQL the "fresh" ids: the UUIDs that the tasks of one write generated for rows whose
 * key column was null. An upsert can then restore the nulls, so that the new rows match old rows
 * without an id.
 *
 * @param highHalf the random upper 64 bits that all fresh ids share, which tell them from the ids
 *     that came with the rows
 */
public record FreshIds(String column, long highHalf) {
  /** The length of the upper half in the text of a UUID: 16 digits and two hyphens. */
  private static final int HIGH_HALF_CHARS = 18;

  /** Returns the SQL for a column of the staging table, with null in place of each fresh id. */
  public String sqlRestoringNulls(String name) {
    String value = NewRows.columnSql(name);
    if (!name.equalsIgnoreCase(column)) {
      return value;
    }
    String prefix = new UUID(highHalf, 0).toString().substring(0, HIGH_HALF_CHARS);
    return "CASE WHEN cast(%s AS string) LIKE '%s%%' THEN NULL ELSE %s END"
        .formatted(value, prefix, value);
  }
}
