package org.questdbsf.spark.write.encode;

import java.io.Serializable;
import org.questdbsf.admission.TooOld;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/**
 * An error for a row that cannot be written. Exposes the table and the column. Only an error of
 * this type may turn the row in hand into a dead letter.
 */
public final class RowFault extends SfException {
  private static final long serialVersionUID = 1L;

  private final String table;
  private final String column;
  private final String reason;
  private final boolean tooOld;
  private final Cell cell;

  /**
   * The value at fault, from which a failing task derives its advice.
   *
   * @param column null for a field that a message lacks
   * @param value a text as a String, and a decimal as a BigDecimal; null for a null
   * @param widening the end of the message that advises a change of the table; may be empty
   */
  public record Cell(
      ColumnPlan column, ColumnRole role, Object value, SfException error, String widening)
      implements Serializable {}

  /**
   * Creates the error.
   *
   * @param column the column name, or null if the whole row is at fault
   * @param message the text, including table and column
   */
  public RowFault(ErrorCode code, String table, String column, String message, SfException cause) {
    this(code, table, column, "", message, cause, null);
  }

  /** Creates an error whose message begins with its table, unless that is null. */
  public static RowFault inTable(
      ErrorCode code, String table, String column, String reason, SfException cause, Cell cell) {
    String place = table == null ? "" : "table '" + StandIns.shown(table) + "', ";
    return new RowFault(code, table, column, place, reason, cause, cell);
  }

  private RowFault(
      ErrorCode code,
      String table,
      String column,
      String place,
      String reason,
      SfException cause,
      Cell cell) {
    super(code, place + reason, cause);
    this.reason = reason;
    this.cell = cell;
    this.table = table;
    this.column = column;
    this.tooOld = cause instanceof TooOld;
  }

  private RowFault(RowFault original, String message) {
    super(original.code(), message);
    this.table = original.table;
    this.reason = message;
    this.column = original.column;
    this.tooOld = original.tooOld;
    this.cell = original.cell;
  }

  /** The same fault in other words. It has no cause, because a cause would show the old words. */
  public RowFault reworded(String message) {
    return new RowFault(this, message);
  }

  /** The same fault, marked as that of a message without its designated timestamp. */
  public RowFault ofMissingTime() {
    Cell missing = new Cell(null, ColumnRole.DESIGNATED, null, this, "");
    return inTable(code(), table, column, reason, null, missing);
  }

  /** Whether the row is older than its table's TTL allows. */
  public boolean isTooOld() {
    return tooOld;
  }

  /** The message without its table. */
  public String reason() {
    return Escaping.message(reason);
  }

  /** The row's target table. */
  public String table() {
    return table;
  }

  /** Null unless the fault is that of a text, a number with a fraction, or a null. */
  public Cell cell() {
    return cell;
  }

  /** The column at fault, or null. */
  public String column() {
    return column;
  }
}
