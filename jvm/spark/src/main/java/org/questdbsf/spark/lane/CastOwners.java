package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.metadata.TableState;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.RowPlan;

/**
 * Decides, for each table of one {@link Lane} (a sender that tasks borrow in turn), who casts its
 * timestamps: the tasks, or the sender's background thread, the <em>send loop</em>. Not
 * thread-safe.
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
    boolean lacksRecordedTypes = settings.recorded().isUnknown(settings.plan(), settings.options());
    if (lookup != null) {
      return fit(foldedTable, settings, lookup);
    }
    if (!lacksRecordedTypes) {
      return settings.plan();
    }
    TableState lastKnown = castByTasks.get(foldedTable);
    if (lastKnown != null) {
      return fit(foldedTable, settings, lastKnown); // once tasks cast, they must go on
    }
    castByLoop.add(foldedTable);
    return settings.plan();
  }

  private RowPlan fit(String foldedTable, LaneSettings settings, TableState state) {
    RowPlan planWithoutCasts = settings.plan().fittedTo(state.table());
    var castRules = settings.recorded();
    boolean tableExists = state.table() != null;
    boolean typesMayChangePlan =
        tableExists && castRules.mustLookUp(planWithoutCasts, settings.options(), state.table());
    if (!typesMayChangePlan) {
      return planWithoutCasts;
    }
    var recordedTypes = state.recorded();
    RowPlan typedPlan =
        castRules.applyTo(planWithoutCasts, settings.options(), state.table(), recordedTypes);
    if (!typedPlan.hasCasts()) {
      return typedPlan;
    }
    if (castByLoop.contains(foldedTable)) {
      hasSkippedKnownCast = true;
      return planWithoutCasts; // or the values would be cast twice
    }
    castByTasks.put(foldedTable, state);
    return typedPlan;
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
