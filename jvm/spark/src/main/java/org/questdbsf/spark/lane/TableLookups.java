package org.questdbsf.spark.lane;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import javax.annotation.Nullable;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.plan.LaneSettings;
import org.questdbsf.status.SenderState;

/**
 * Asks the server about tables for the tasks of one lane, and decides when to ask and how long to
 * wait. A lane is a sender with its log of unacknowledged rows, which one task uses at a time. Not
 * thread-safe.
 *
 * <p>A null result means that the task must go on without the table's state. That is safe, because
 * the sender's background thread, the <em>send loop</em>, checks each table before it sends rows.
 *
 * <p>A row is <em>old</em> if its time is more than about an hour ago. It may then belong to a
 * read-only partition. Listing partitions is costly, so they are only fetched for old rows. A
 * table's <em>recorded types</em> are the Spark types from which its columns were created.
 */
final class TableLookups {
  /** A table that refuses a row is looked up again, at most this often. */
  private static final long RECHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long RETRY_MILLIS = 250;

  private final Sender sender;

  /**
   * The send loop's check of tables. Its {@code known()} runs the lookups and caches the answers.
   */
  private final TableCheck check;

  private final Clock clock = EngineContext.shared().clock();

  /** When each table's last {@link #recheck} ended, in clock nanoseconds. */
  private final Map<String, Long> recheckedAt = new HashMap<>();

  /**
   * Once set, the first lookup of a table also lists its partitions, as they are probably needed.
   */
  private boolean runHasOldRows;

  TableLookups(Sender sender, TableCheck check) {
    this.sender = sender;
    this.check = check;
  }

  /** Starts afresh for a new run: a start of a stream, or a batch write. */
  void beginRun() {
    recheckedAt.clear();
    runHasOldRows = false;
  }

  /** Records that this run has had an old row. */
  void expectOldRows() {
    runHasOldRows = true;
  }

  /** Forgets the tables with these lower-case names, which the lane no longer uses. */
  void forget(Set<String> idle) {
    recheckedAt.keySet().removeIf(table -> idle.contains(Names.fold(table)));
  }

  /** Whether the driver saw the table when the query started. */
  static boolean driverSawTable(LaneSettings task) {
    return task.times() != null;
  }

  /**
   * Returns the table's cached state, or looks it up. Null if the driver has already settled all
   * column types, or if {@link #lookUp} gets no answer.
   */
  @Nullable
  TableState knownOrLookedUp(String table, LaneSettings task) throws InterruptedException {
    boolean driverPlanSuffices =
        driverSawTable(task)
            && !task.plan().hasGuesses()
            && !task.recorded().isUnknown(task.plan(), task.options());
    TableState known = check.known().get(table);
    if (known == null) {
      return driverPlanSuffices ? null : lookUp(table, task, /* again= */ false, runHasOldRows);
    }
    boolean lacksRecordedTypes =
        known.recorded() == null && task.options().on(SfOption.RECORD_TYPES);
    return lacksRecordedTypes ? lookUp(table, task, /* again= */ false, runHasOldRows) : known;
  }

  /**
   * Looks a table up again after a row was refused, without waiting long. Null if there is no
   * answer, or if the last recheck was too recent.
   *
   * @param forOldRows whether the row was refused for its age
   */
  @Nullable
  TableState recheck(String table, LaneSettings task, boolean forOldRows)
      throws InterruptedException {
    Long at = recheckedAt.get(table);
    if (at != null && clock.nanoTime() - at < RECHECK_NANOS) {
      return null;
    }
    try {
      return check
          .known()
          .forRows(task.table(table), /* recheck= */ true, forOldRows, /* patient= */ false);
    } catch (SqlFailure e) {
      return null; // the send loop reports an outage
    } finally {
      recheckedAt.put(table, clock.nanoTime());
    }
  }

  /**
   * Looks a table up. A task that stores its rows on disk tries briefly, and gets null without an
   * answer. Any other task retries, while the send loop looks for a server and reports the outage.
   * It gets null only if the server refuses the statement, or no longer allows this login any SQL.
   *
   * @param again whether to ask even if the table's state is known
   * @param forOldRows whether the read-only partitions are needed too
   */
  @Nullable
  TableState lookUp(String table, LaneSettings task, boolean again, boolean forOldRows)
      throws InterruptedException {
    long budget = task.config().reconnectMaxDurationMillis();
    Wait wait = Wait.every(clock, RETRY_MILLIS).atMost(budget);
    try {
      while (true) {
        try {
          // Unless it is patient, forRows() returns null for a failure instead of throwing.
          boolean patient = !task.options().commitOn().onDisk();
          return check.known().forRows(task.table(table), again, forOldRows, patient);
        } catch (SqlFailure e) {
          if (e.isStatementError()) {
            return null; // the send loop refuses a table that cannot be read
          }
          // Tell the send loop why this task is waiting, until endWait().
          check.awaited(
              "table '%s' cannot be looked up: %s%s".formatted(table, e.describe(), e.doubt()),
              e.causeKind());
          awaitConnection(table, budget, wait, e);
        }
      }
    } finally {
      check.endWait();
    }
  }

  /**
   * Pauses until the sender is no longer reconnecting. Throws if the time was up before this pause,
   * so a connection that returns during the pause gets one more lookup.
   */
  private void awaitConnection(String table, long budgetMillis, Wait wait, SqlFailure failure)
      throws InterruptedException {
    boolean late = wait.isOver();
    do {
      wait.pause();
      sender.checkError();
    } while (sender.state().kind() == SenderState.Kind.RECONNECTING);
    if (late) {
      throw new SfException(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          "table '%s' could not be looked up for %s ms (reconnect_max_duration_millis): %s."
              .formatted(table, budgetMillis, failure.describe()));
    }
  }
}
