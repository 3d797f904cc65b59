package org.questdbsf.spark.write.lane;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import javax.annotation.Nullable;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableState;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.runtime.Wait;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.status.SenderState;

/**
 * Asks the server about tables for the tasks of one {@linkplain org.questdbsf.spark lane}, and
 * decides when to ask and how long to wait. Not thread-safe.
 *
 * <p>A null result means that the task must go on without the table's state. That is safe, because
 * the sender's background thread, the <em>send loop</em>, checks each table before it sends rows.
 *
 * <p>A row is <em>old</em> if its time is more than about an hour ago. It may then belong to a
 * read-only partition. Listing partitions is costly, so they are only fetched for old rows.
 */
final class TableLookups {
  /** A table that refuses a row is looked up again, at most this often. */
  private static final long REFRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final long RETRY_MILLIS = 250;

  private final Sender sender;

  /**
   * The send loop's check of tables. Its {@code known()} runs the lookups and caches the answers.
   */
  private final TableCheck check;

  private final Clock clock = EngineContext.shared().clock();

  /** When each table's last {@link #refreshIfDue} ended, in clock nanoseconds. */
  private final Map<String, Long> refreshedAt = new HashMap<>();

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
    refreshedAt.clear();
    runHasOldRows = false;
  }

  /** Records that this run has had an old row. */
  void expectOldRows() {
    runHasOldRows = true;
  }

  /** Forgets the tables with these lower-case names, which the lane no longer uses. */
  void forget(Set<String> idle) {
    refreshedAt.keySet().removeIf(table -> idle.contains(Names.fold(table)));
  }

  /** Whether the driver saw the table when the query started. */
  static boolean driverSawTable(LaneSettings settings) {
    return settings.times() != null; // the driver reads the accepted times from the table
  }

  /**
   * Returns the table's cached state, or fetches it. Null if nothing is cached and the driver has
   * settled all column types, or if {@link #fetch} gets no answer.
   */
  @Nullable
  TableState cachedOrFetch(String table, LaneSettings settings) throws InterruptedException {
    TableState cached = check.known().get(table);
    if (needsFetch(cached, settings)) {
      return fetch(table, settings, /* bypassCache= */ false, runHasOldRows);
    }
    return cached;
  }

  private static boolean needsFetch(@Nullable TableState cached, LaneSettings settings) {
    if (cached == null) {
      return !driverSettledAllTypes(settings);
    }
    // Recorded types are the Spark types from which the table's columns were created.
    boolean lacksRecordedTypes = cached.recorded() == null;
    return lacksRecordedTypes && settings.options().on(SfOption.RECORD_TYPES);
  }

  private static boolean driverSettledAllTypes(LaneSettings settings) {
    if (!driverSawTable(settings) || settings.plan().hasGuesses()) {
      return false;
    }
    boolean needsRecordedTypes = settings.recorded().isUnknown(settings.plan(), settings.options());
    return !needsRecordedTypes;
  }

  /**
   * Looks a table up again after a row was refused, without waiting long. Null if there is no
   * answer, or if the last refresh was too recent.
   */
  @Nullable
  TableState refreshIfDue(String table, LaneSettings settings, boolean withPartitions)
      throws InterruptedException {
    Long at = refreshedAt.get(table);
    if (at != null && clock.nanoTime() - at < REFRESH_NANOS) {
      return null;
    }
    try {
      return askServer(
          table, settings, /* bypassCache= */ true, withPartitions, /* patient= */ false);
    } catch (SqlFailure e) {
      return null; // declared, but only a patient call throws it
    } finally {
      refreshedAt.put(table, clock.nanoTime());
    }
  }

  /**
   * Looks a table up.
   *
   * <ul>
   *   <li>A task that stores its rows on disk tries briefly, and gets null without an answer.
   *   <li>Any other task retries, while the send loop looks for a server and reports the outage. It
   *       gets null only if the server refuses the statement, or allows this login no SQL.
   * </ul>
   */
  @Nullable
  TableState fetch(String table, LaneSettings settings, boolean bypassCache, boolean withPartitions)
      throws InterruptedException {
    boolean patient = !settings.options().commitOn().onDisk();
    try {
      return repeated(
          table,
          settings,
          SqlFailure::isStatementError,
          () -> askServer(table, settings, bypassCache, withPartitions, patient));
    } catch (SqlFailure e) {
      return null; // the send loop will meet the same refusal, and report it
    }
  }

  /**
   * Makes one attempt, unless the cache has the answer. Null if the server no longer allows this
   * login any SQL.
   *
   * @param patient if false, waits only briefly, and returns null for a failure instead of throwing
   */
  @Nullable
  private TableState askServer(
      String table,
      LaneSettings settings,
      boolean bypassCache,
      boolean withPartitions,
      boolean patient)
      throws SqlFailure, InterruptedException {
    var tableCache = check.known();
    var spec = settings.table(table);
    return tableCache.forRows(spec, bypassCache, withPartitions, patient);
  }

  /** As {@link #fetch}, but even a task that stores its rows on disk waits for the server. */
  @Nullable
  TableState awaitTable(String table, LaneSettings settings) throws InterruptedException {
    try {
      return patiently(
          table,
          settings,
          () ->
              askServer(
                  table, settings, /* bypassCache= */ false, runHasOldRows, /* patient= */ true));
    } catch (SqlFailure e) {
      return null;
    }
  }

  /** Statements about a table. */
  interface Request {
    @Nullable
    TableState run() throws SqlFailure, InterruptedException;
  }

  /** Repeats a request while the server is unavailable. Throws a failure that will last. */
  @Nullable
  TableState patiently(String table, LaneSettings settings, Request request)
      throws SqlFailure, InterruptedException {
    return repeated(table, settings, SqlFailure::isPermanent, request);
  }

  @Nullable
  private TableState repeated(
      String table, LaneSettings settings, Predicate<SqlFailure> isFinal, Request request)
      throws SqlFailure, InterruptedException {
    long budgetMillis = settings.config().reconnectMaxDurationMillis();
    Wait wait = Wait.every(clock, RETRY_MILLIS).atMost(budgetMillis);
    try {
      while (true) {
        try {
          return request.run();
        } catch (SqlFailure e) {
          if (isFinal.test(e)) {
            throw e;
          }
          tellSendLoopOfWait(table, e);
          pauseOrGiveUp(table, budgetMillis, wait, e);
        }
      }
    } finally {
      check.endWait();
    }
  }

  /** The send loop keeps this reason until {@code check.endWait()}. */
  private void tellSendLoopOfWait(String table, SqlFailure failure) {
    String cause = failure.describeForUser();
    String hint = failure.doubt();
    check.awaited(
        "table '%s' cannot be looked up: %s%s".formatted(StandIns.shown(table), cause, hint),
        failure.causeKind());
  }

  /**
   * Pauses until the sender is no longer reconnecting. Throws if the time was up before this pause,
   * so a connection that returns during the pause gets one more lookup.
   */
  private void pauseOrGiveUp(String table, long budgetMillis, Wait wait, SqlFailure failure)
      throws InterruptedException {
    boolean budgetWasSpent = wait.isOver();
    do {
      wait.pause();
      sender.checkError(); // throws once the sender gives up
    } while (sender.state().kind() == SenderState.Kind.RECONNECTING);
    if (budgetWasSpent) {
      throw new SfException(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          "table '%s' could not be looked up for %s ms (reconnect_max_duration_millis): %s."
              .formatted(StandIns.shown(table), budgetMillis, failure.describeForUser()));
    }
  }
}
