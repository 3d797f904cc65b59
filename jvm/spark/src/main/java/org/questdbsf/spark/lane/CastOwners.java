package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import javax.annotation.Nullable;
import org.questdbsf.metadata.TableState;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.spark.plan.RowPlan;

/**
 * Decides for each table of one lane who casts its times: the tasks, or the sender's background
 * thread, the <em>send loop</em>. A lane is a sender with its log of unacknowledged rows, which one
 * task uses at a time. The log holds the rows in groups called frames. Not thread-safe.
 *
 * <p>A table may have <em>recorded types</em>: the Spark types, such as DATE, from which its
 * columns were created. Times must be <em>cast</em> to them exactly once. Normally the task does
 * that, after waiting for a lookup of the table if needed. A task that stores its rows on disk does
 * not wait during an outage, and leaves the cast to the send loop. The loop must then cast all
 * later frames of that table in this lane too, because a frame does not say whether it is cast.
 *
 * <p>A <em>plan</em> says how a task encodes each column. A <em>folded</em> name is a table's name
 * in lower case.
 */
final class CastOwners {
  /** By folded table name: the tables whose times the tasks cast, as they were last seen. */
  private final Map<String, TableState> castByTasks = new HashMap<>();

  /** The folded names of the tables whose times the send loop casts. No task may cast these too. */
  private final Set<String> castByLoop = new HashSet<>();

  /** Once set, stays set. */
  private boolean leavesCastsToLoop;

  /**
   * Fits the task's plan to a table's types, and records whether tasks or the send loop cast its
   * times.
   *
   * @param name the folded name
   * @param seen null if the table was not seen
   */
  RowPlan fitPlanAndAssignCasts(String name, LaneSettings task, @Nullable TableState seen) {
    boolean lacksRecordedTypes = task.recorded().isUnknown(task.plan(), task.options());
    // Once tasks cast a table's times they must go on, if need be by the table's last known state.
    TableState state = seen == null && lacksRecordedTypes ? castByTasks.get(name) : seen;
    if (state == null) {
      if (lacksRecordedTypes) {
        castByLoop.add(name);
      }
      return task.plan();
    }
    RowPlan plain = task.plan().fittedTo(state.table());
    boolean tableExists = state.table() != null;
    if (!tableExists || !task.recorded().mustLookUp(plain, task.options(), state.table())) {
      return plain; // no recorded type can change the plan
    }
    RowPlan cast = task.recorded().applyTo(plain, task.options(), state.table(), state.recorded());
    if (cast.hasCasts() && castByLoop.contains(name)) {
      // The send loop already casts this table's frames, and must not get times that are cast.
      leavesCastsToLoop = true;
      return plain;
    } else if (cast.hasCasts()) {
      castByTasks.put(name, state);
    }
    return cast;
  }

  /** Whether the send loop casts the times of the table with this folded name. */
  boolean isCastByLoop(String name) {
    return castByLoop.contains(name);
  }

  /** Whether the send loop casts times whose recorded types a task has learned since. */
  boolean leavesCastsToLoop() {
    return leavesCastsToLoop;
  }

  /** Forgets the tables with these folded names, which the lane no longer uses. */
  void forget(Set<String> idle) {
    castByTasks.keySet().removeIf(table -> idle.contains(Names.fold(table)));
    castByLoop.removeAll(idle);
  }
}
