package org.questdbsf.spark.write.lane;

import java.util.List;
import org.questdbsf.admission.TextColumn;
import org.questdbsf.spark.write.plan.LaneSettings;

/**
 * Finds the text columns that the driver may not know: those of tables that rows name, that did not
 * answer at the start, or that have changed since.
 */
public final class TaskTextColumns {
  private TaskTextColumns() {}

  /** Call this after {@link TaskRows#commit}, when the lane knows most about the tables. */
  public static List<TextColumn> of(TaskRows rows, LaneSettings settings) {
    if (settings.isStaged()) {
      return List.of(); // the driver has seen the user's table, and the lane has not
    }
    return rows.tables().keySet().stream()
        .flatMap(table -> rows.lane().tables().textColumns(table, settings).stream())
        .toList();
  }
}
