package org.questdbsf.spark.encode;

import org.questdbsf.admission.TooOld;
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
  private final boolean tooOld;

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
    this.tooOld = cause instanceof TooOld;
  }

  private RowFault(RowFault original, String table, String message) {
    super(original.code(), message);
    this.table = table;
    this.column = original.column;
    this.tooOld = original.tooOld;
  }

  /** The same fault in other words. It has no cause, because a cause would show the old words. */
  public RowFault reworded(String shownTable, String message) {
    return new RowFault(this, shownTable, message);
  }

  /** Whether the row is older than its table's TTL allows. */
  public boolean isTooOld() {
    return tooOld;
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
