package org.questdbsf.spark.encode;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** A row that cannot be written, with the table and the column at fault as values of their own. */
public final class RowFault extends SfException {
  private static final long serialVersionUID = 1L;

  private final String table;
  private final String column;

  /**
   * A fault of a row.
   *
   * @param column its name, or null if it is the whole row
   * @param message with table and column in it
   */
  public RowFault(ErrorCode code, String table, String column, String message, SfException cause) {
    super(code, message, cause);
    this.table = table;
    this.column = column;
  }

  /** The table that the row is for. */
  public String table() {
    return table;
  }

  /** The column at fault, or null. */
  public String column() {
    return column;
  }
}
