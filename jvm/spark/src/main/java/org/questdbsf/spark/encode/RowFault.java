package org.questdbsf.spark.encode;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * An error for a row that cannot be written. Exposes the table and the column. Only an error of
 * this type may turn the row in hand into a dead letter.
 */
public final class RowFault extends SfException {
  private static final long serialVersionUID = 1L;

  private final String table;
  private final String column;

  /**
   * Creates the error.
   *
   * @param column the column name, or null if the whole row is at fault
   * @param message the text, including table and column
   */
  public RowFault(ErrorCode code, String table, String column, String message, SfException cause) {
    super(code, message, cause);
    this.table = table;
    this.column = column;
  }

  /** The row's target table. */
  public String table() {
    return table;
  }

  /** The column at fault, or null. */
  public String column() {
    return column;
  }
}
