package org.questdbsf.spark.write.lane;

import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.error.Warning;
import org.questdbsf.reject.SenderError;
import org.questdbsf.sender.SenderBuilder;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.spark.report.FrameRows;
import org.questdbsf.spark.report.RowRange;
import org.questdbsf.status.ErrorReceiver;

/**
 * A lane that lacks only its log.
 *
 * @param budget limits the bytes in the log
 * @param frameRows remembers which rows are in each frame, because an error names only its frame
 */
public record LaneDraft(
    SenderBuilder sender,
    TableCheck check,
    FrameRows frameRows,
    SegmentBudget budget,
    ErrorListener errors,
    Consumer<Warning> warnings) {

  /** Takes the errors of a lane's sender. */
  @FunctionalInterface
  public interface ErrorListener {
    /** Called on a thread of the engine; {@code slot} is the directory, or the lane's name. */
    void onError(SenderError error, String slot, RowRange rows);
  }

  /** Reports the sender's errors under this name, and its possible duplicates by table. */
  public void reportAs(String slot, ObjLongConsumer<String> onDuplicates) {
    sender.errorHandler(
        new ErrorReceiver() {
          @Override
          public void onError(SenderError error) {
            errors.onError(error, slot, frameRows.find(error.fromFsn()).orElse(RowRange.UNKNOWN));
          }

          @Override
          public void onPossibleDuplicates(String table, long rows) {
            onDuplicates.accept(table, rows);
          }
        });
  }
}
