package org.questdbsf.spark.advice;

import java.time.ZoneId;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.convert.NotATime;
import org.questdbsf.spark.write.encode.RowFault;
import org.questdbsf.spark.write.plan.FlatSchema;

/**
 * Adds the fix to the error of a row that fails its task.
 *
 * @param session the session's time zone
 */
public record RowAdvice(FlatSchema flat, ZoneId session) {
  static final String TO_QUEUE = "set on_row_error=dead_letter and dead_letter_dir";
  private static final String SAVE_SUCH_ROWS =
      "To save such rows in a dead-letter queue and write the others, " + TO_QUEUE + ".";

  /** The fault's text, with its fix if one is known. */
  public String explain(RowFault fault) {
    RowFault.Cell cell = fault.cell();
    String text = fault.detail();
    if (cell == null) {
      return text;
    }
    if (cell.column() == null) {
      return text + ". " + SAVE_SUCH_ROWS;
    }
    int ordinal = cell.column().ordinal();
    FrameColumn column = new FrameColumn(flat.path(ordinal), flat.isInMessage(ordinal));
    if (cell.value() == null) {
      return cell.role() == ColumnRole.DESIGNATED ? text + ". " + forNullTime(column) : text;
    }
    if (cell.error() instanceof NotATime) {
      return text + ". " + new TimeAdvice(cell, column, session).text();
    }
    // A change of the table affects its views, so the change in Spark comes first.
    String reason = text.substring(0, text.length() - cell.widening().length());
    return RoundingAdvice.of(cell, column)
        .map(fix -> reason + ". " + fix + cell.widening().replaceFirst("^; ", " Otherwise, "))
        .orElse(text);
  }

  private static String forNullTime(FrameColumn column) {
    return column.isInMessage()
        ? SAVE_SUCH_ROWS
        : "%s To discard them instead, write %s. This table cannot hold rows without a timestamp. To store them with the server's time, write to another, new table with server_timestamp=on."
            .formatted(SAVE_SUCH_ROWS, column.withoutNulls());
  }
}
