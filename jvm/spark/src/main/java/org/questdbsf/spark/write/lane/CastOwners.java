package org.questdbsf.spark.write.lane;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.metadata.TableState;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RowPlan;

/**
 * Decides, for each table of one {@link Lane}, who casts its timestamps: the tasks, or the sender's
 * background thread, the <em>send loop</em>. Not thread-safe.
 *
 * <p>A table may have <em>recorded types</em>: the Spark types from which its columns were created.
 * To <em>cast</em> is to convert a timestamp to that type; for DATE, it cuts the value to its day.
 * That must happen exactly once.
 *
 * <p>Normally the task casts, after looking the table up if needed. A task that stores its rows on
 * disk does not wait for a lookup during an outage, and leaves the cast to the send loop. The loop
 * must then cast all later rows of that table too, because stored rows do not say whether they are
 * cast.
 */
final class CastOwners {
  /** The last known states of the tables that tasks cast, by lower-case name. */
  private final Map<String, TableState> castByTasks = new HashMap<>();

  /** The lower-case names of the tables that the send loop casts. */
  private final Set<String> castByLoop = new HashSet<>();

  private boolean hasSkippedKnownCast;

  /**
   * Fits a task's plan (how it encodes each column) to a table, and records who casts.
   *
   * @param foldedTable the table's name in lower case
   * @param lookup null if the server was not asked, or did not answer
   */
  RowPlan fitPlanAndAssignCasts(
      String foldedTable, LaneSettings settings, @Nullable TableState lookup) {
    // The driver made the plan, and may not have seen the recorded types of this table.
    boolean planMayLackCasts = settings.recorded().isUnknown(settings.plan(), settings.options());
    if (lookup != null) {
      return fitToKnownTable(foldedTable, settings, lookup);
    }
    if (!planMayLackCasts) {
      return settings.plan();
    }
    TableState lastKnown = castByTasks.get(foldedTable);
    if (lastKnown != null) {
      // Tasks have cast earlier rows, which the loop would cast a second time.
      return fitToKnownTable(foldedTable, settings, lastKnown);
    }
    castByLoop.add(foldedTable);
    return settings.plan();
  }

  private RowPlan fitToKnownTable(String foldedTable, LaneSettings settings, TableState state) {
    RowPlan fittedPlan = settings.plan().fittedTo(state.table());
    if (!mayRecordedTypesChange(fittedPlan, settings, state)) {
      return fittedPlan;
    }
    RowPlan typedPlan = withRecordedTypes(fittedPlan, settings, state);
    if (!typedPlan.hasCasts()) {
      return typedPlan;
    }
    if (castByLoop.contains(foldedTable)) {
      hasSkippedKnownCast = true;
      return fittedPlan; // or the values would be cast twice
    }
    castByTasks.put(foldedTable, state);
    return typedPlan;
  }

  private static boolean mayRecordedTypesChange(
      RowPlan plan, LaneSettings settings, TableState state) {
    boolean tableExists = state.table() != null;
    return tableExists && settings.recorded().mustLookUp(plan, settings.options(), state.table());
  }

  private static RowPlan withRecordedTypes(RowPlan plan, LaneSettings settings, TableState state) {
    return settings.recorded().applyTo(plan, settings.options(), state.table(), state.recorded());
  }

  boolean isCastByLoop(String foldedTable) {
    return castByLoop.contains(foldedTable);
  }

  /**
   * Whether a task knew the recorded types but could not cast, because the loop already does. The
   * lane is then replaced.
   */
  boolean hasSkippedKnownCast() {
    return hasSkippedKnownCast;
  }

  /** Forgets the tables with these lower-case names, which the lane no longer uses. */
  void forget(Set<String> idle) {
    castByTasks.keySet().removeAll(idle);
    castByLoop.removeAll(idle);
  }
}
