package org.questdbsf.spark.write.task;

import javax.annotation.Nullable;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.write.lane.TaskRows;
import org.questdbsf.spark.write.plan.LaneSettings;

/** Words the errors that end a task. */
public final class TaskErrors {
  private TaskErrors() {}

  /** Whether an error is about a name, a value or a size. It may be that of an earlier row. */
  static boolean isAboutData(SfException e) {
    return switch (e.code()) {
      case VALUE_INVALID, NAME_INVALID, FRAME_TOO_LARGE, NULL_DEDUP_KEY -> true;
      default -> false;
    };
  }

  /**
   * Adds the rows and the slot that an error concerns, and what to do.
   *
   * @param rows null if the task has no lane
   */
  static SfException withContext(SfException e, LaneSettings settings, @Nullable TaskRows rows) {

    if (rows == null) {
      return e;
    }
    String where = rows.failedRows() + rows.lane().failedSlotHint();
    if (!settings.streaming() && !settings.isStaged() && rows.partlyAcknowledged()) {
      where += " Some rows of this task are in the table already.";
    }
    if (e.code() == ErrorCode.OUTAGE_BUDGET_EXHAUSTED) {
      where += settings.outageCure();
    }
    if (isAboutData(e)
        || e.code() == ErrorCode.TABLE_MISMATCH
        || Allowed.RULES.contains(e.code())
        || e.code() == ErrorCode.OUTAGE_BUDGET_EXHAUSTED) {
      return brief(e.code(), sentence(e.detail()) + where);
    }
    return where.isEmpty() ? e : new SfException(e.code(), sentence(e.detail()) + where, e);
  }

  /** Omits the stack trace and causes. They add nothing, and Spark logs them three times a task. */
  public static SfException brief(ErrorCode code, String message) {
    SfException brief = new SfException(code, message);
    brief.setStackTrace(new StackTraceElement[0]);
    return brief;
  }

  /** Adds a final period, which server messages may lack. */
  private static String sentence(String text) {
    return text.endsWith(".") ? text : text + ".";
  }
}
