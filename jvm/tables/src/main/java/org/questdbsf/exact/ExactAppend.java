package org.questdbsf.exact;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.Marker.State;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOnce;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.replay.Transaction;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Wait;
import org.questdbsf.sender.HeldFrames;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.insert.StagedInsert;
import org.questdbsf.staged.insert.StagedRows;
import org.slf4j.Logger;

/**
 * Commits the rows of one write, each exactly once.
 *
 * <p>The send loop finds a server, waits out outages, and offers a turn on each connection. At a
 * turn, this class first settles any attempt that may have stored the rows. It then lets the
 * connection send what is left. If that is too much for one connection, the turn stays open while a
 * {@link GroupCommit} or an INSERT from the staging tables stores it. A step that fails is repeated
 * at the same or the next turn. An instance serves one call of {@link #run}.
 */
public final class ExactAppend {
  private static final Logger LOG = EscapingLogger.of(ExactAppend.class);
  private static final long POLL_MILLIS = 250;
  private static final long SLOW_MILLIS = 1_000;

  /** How long an interrupted write waits for the answer to its commit. */
  private static final long GRACE_MILLIS = 5_000;

  /** How long an interrupted write goes on, if only some of its groups are stored. */
  private static final long FINISH_MILLIS = 120_000;

  /**
   * After so many queries have timed out, a marker's rows are no longer looked for. After twice as
   * many, the write fails.
   */
  private static final int MOST_TIMEOUTS = 3;

  /** Two runs that have met each other pause for different times, up to this one. */
  private static final long BACK_OFF_MILLIS = 500;

  private final SqlOverHttp sql;
  private final ConnectSettings settings;
  private final long timeoutMillis;
  private final AppendKey key;
  private final BatchHistory history;
  private final HeldRows rows;
  private final Clock clock;
  private final Durability durability;

  private final Set<Part> pending;

  private Transaction transaction;
  private boolean isLarge;
  private GroupCommit grouped; // null unless the write has tried groups
  private Wait finishing; // null unless an interrupt has come too late for the groups
  private boolean hasLookedBack;
  private int refusals;
  private int timeouts;
  private long skippedRows; // an earlier write has stored them
  private final Set<Long> settled = new HashSet<>(); // the attempts of other runs
  private MarkerTables markers; // of the last turn

  /** The markers of the last verdict. They are in doubt once its commit is sent. */
  private List<Marker> intents = List.of();

  private long verdictAt; // in the clock's nanoseconds
  private int settledCommits;

  /** The markers of an INSERT whose answer is missing; otherwise empty. */
  private final List<Marker> insertInDoubt = new ArrayList<>();

  /**
   * Touches no server yet.
   *
   * @param timeoutMillis how long SQL may fail; 0 for no limit
   */
  public ExactAppend(
      SqlOverHttp sql,
      ConnectSettings settings,
      long timeoutMillis,
      AppendKey key,
      BatchHistory history,
      HeldRows rows,
      Durability durability) {
    this.durability = durability;
    this.sql = sql;
    this.settings = settings;
    this.timeoutMillis = timeoutMillis;
    this.key = key;
    this.history = history;
    this.rows = rows;
    this.clock = sql.context().clock();
    this.pending = new LinkedHashSet<>(rows.parts());
  }

  /**
   * Stores the rows. Unless the sender is drained afterwards, the caller must discard it.
   *
   * @return how many rows an earlier write had stored
   * @throws SfException OUTCOME_UNKNOWN if rows may be stored; after any other error, only whole
   *     tables of a staged write are
   */
  public long run() throws InterruptedException {
    try {
      isLarge = !rows.fitTransaction();
      // At a distance, a query during the turn outdates the connection's lookup, and so costs two
      // round trips. Only a plain append has no other reason to wait there.
      if (!isLarge && key.stream() == null) {
        MarkerTables.countAhead(
            sql, settings.endpoints(), pending.stream().map(Part::table).toList());
      }
      transaction = rows.begin(!isLarge);
      takeTurnsOrFinishGroups();
    } catch (SfException | InterruptedException e) {
      endEarly(e);
    }
    if (finishing != null) {
      Thread.currentThread().interrupt();
    }
    if (key.kind() == AppendKey.Kind.SINK) {
      history.forgetAnswers();
    }
    dropLeftovers();
    return skippedRows;
  }

  private void dropLeftovers() {
    try {
      if (!Thread.currentThread().isInterrupted()) {
        markers.dropLeftovers();
      }
    } catch (InterruptedException e) { // the rows are stored, so the write must not fail
      Thread.currentThread().interrupt();
    }
  }

  /** A part of the rows is worse than all of them, so an interrupt must wait for the rest. */
  private void takeTurnsOrFinishGroups() throws InterruptedException {
    while (true) {
      try {
        takeTurns();
        return;
      } catch (InterruptedException e) {
        if (!mustFinish()) {
          throw e;
        } else if (finishing == null) {
          finishing = Wait.every(clock, POLL_MILLIS).atMost(FINISH_MILLIS);
        } else {
          finishing.pause();
        }
      }
    }
  }

  private boolean mustFinish() {
    return mayHaveGroups() && (finishing == null || !finishing.isOver());
  }

  private boolean mayHaveGroups() {
    return grouped != null && grouped.mayHaveStored();
  }

  private void waiting(SqlFailure failure) throws InterruptedException {
    if (finishing == null) {
      rows.waiting(failure);
    } else if (!mustFinish()) {
      throw new InterruptedException();
    }
  }

  private void yieldConnections(Wait forOne) {
    if (!mayHaveGroups()) {
      rows.groups()
          .ifPresent(
              open -> open.yieldIfStarving(forOne.millis(), /* isAnotherConnected= */ false));
    }
  }

  private void takeTurns() throws InterruptedException {
    HeldFrames frames = new HeldFrames(rows.sender());
    Wait total = Wait.every(clock, POLL_MILLIS);
    Wait unconnected = Wait.every(clock, POLL_MILLIS);
    Wait failing = null;
    while (!isAcknowledged()) {
      Transaction.Turn turn = transaction.turn();
      boolean isBusy = turn == null || isLarge && failing == null;
      if (finishing != null || isBusy && total.millis() >= SLOW_MILLIS) {
        waiting(null);
      }
      if (turn == null) {
        yieldConnections(unconnected);
        frames.awaitTurn(transaction, POLL_MILLIS);
        continue;
      }
      try {
        Transaction.Verdict verdict = turn.hasSent() ? commitIfAlone(turn) : decide(turn);
        if (verdict != null) {
          transaction.answer(turn, verdict);
        }
        failing = null;
        if (pending.isEmpty()) {
          awaitQuietly(SLOW_MILLIS); // only so that the sender can be used again
          return;
        }
      } catch (SqlFailure e) {
        failing = failing != null ? failing : Wait.every(clock, POLL_MILLIS).atMost(timeoutMillis);
        timeouts += e.isTimeout() ? 1 : 0;
        requireHope(e, failing);
        yieldConnections(failing);
        waiting(e);
        failing.pause();
      }
      unconnected.extend();
    }
  }

  private boolean isAcknowledged() {
    return transaction != null && rows.sender().ackedFsn() >= transaction.last();
  }

  private void awaitQuietly(long millis) {
    try {
      rows.sender().awaitAcked(transaction.last(), millis);
    } catch (SfException e) {
      LOG.debug("The sender has failed after its last verdict.", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void requireHope(SqlFailure e, Wait failing) {
    MarkerTables.requireAllowed(tables(), e);
    if (e.isStatementError() || timeouts >= 2 * MOST_TIMEOUTS) {
      throw new SfException(
          ErrorCode.SERVER_REJECTED,
          "Cannot commit the write to %s: %s.".formatted(tables(), e.describe()),
          e);
    }
    if (failing.isOver()) {
      throw new SfException(
          ErrorCode.OUTAGE_BUDGET_EXHAUSTED,
          "The SQL that commits the write to %s has failed for %s ms (reconnect_max_duration_millis): %s."
              .formatted(tables(), timeoutMillis, e.describe()),
          e);
    }
  }

  private String tables() {
    int count = rows.parts().size();
    return count == 1 ? "table '%s'".formatted(rows.parts().get(0).table()) : count + " tables";
  }

  /** Returns null if the turn stays open for another step. */
  private Transaction.Verdict decide(Transaction.Turn turn)
      throws SqlFailure, InterruptedException {
    StagingSql db = new StagingSql(sql, turn.host(), timeoutMillis);
    markers = new MarkerTables(db);
    if (turn.refusals() > refusals) {
      markers.prepare();
      refusals = turn.refusals();
    }
    if (commitInDoubt() == null && transaction.last() > transaction.first()) {
      new SplitTransaction(db, key).rejectIfSplit(intents, verdictAt);
    }
    Outcomes outcomes = new Outcomes(db, markers, key);
    var stored = new StoredRows(db, markers, rows, history, timeouts >= MOST_TIMEOUTS);
    var repeats = new Repeats(markers, outcomes, stored, key, history);
    lookBack(db, outcomes, repeats);
    if (turn.last() != null && turn.last().number() > settledCommits) {
      settleCommit(turn, outcomes, repeats);
    }
    isLarge |= transaction.hasTooManyTables();
    isLarge |= pending.stream().anyMatch(part -> part.rows() >= markers.rowLimit());
    if (isLarge && !pending.isEmpty() && rows.groups().isPresent()) {
      OpenGroups groups = rows.groups().get();
      if (!groups.isGivenUp() && !advanceGroups(db, outcomes, groups)) {
        return null;
      } else if (groups.isGivenUp()) {
        groups.rejectIfSplit(db);
        if (grouped != null) {
          grouped.withdraw(markers);
        }
      }
    }
    while (isLarge && !pending.isEmpty()) {
      rows.waiting(null);
      if (insertInDoubt.isEmpty()) {
        insert(db, outcomes, pending.iterator().next());
        lookBack(db, outcomes, repeats);
      } else {
        settle(outcomes.ofAttempt(insertInDoubt, /* mayBeOnItsWay= */ true), repeats, db);
        insertInDoubt.clear();
      }
    }
    // The server gives rows without a timestamp its time when they arrive.
    boolean isTimed = pending.stream().noneMatch(part -> part.times().isEmpty());
    intents =
        intents(
            List.copyOf(pending),
            isTimed ? TimeSpan.NONE : new TimeSpan(db.nowMicros(), Long.MAX_VALUE));
    verdictAt = clock.nanoTime();
    Set<String> leftOut =
        rows.parts().stream()
            .filter(part -> !pending.contains(part))
            .map(Part::table)
            .collect(Collectors.toSet());
    return markers.enclose(key, intents, leftOut);
  }

  /** Returns whether the table has all rows. */
  private boolean advanceGroups(StagingSql db, Outcomes outcomes, OpenGroups groups)
      throws SqlFailure, InterruptedException {
    Part part = pending.iterator().next();
    grouped = grouped != null ? grouped : new GroupCommit(groups, key, part);
    var announcer =
        new GroupCommit.Announcer() {
          @Override
          public Marker intent() throws SqlFailure, InterruptedException {
            return intents(List.of(part), groups.times()).get(0);
          }

          @Override
          public boolean isAlone(Marker marker) throws SqlFailure, InterruptedException {
            return ExactAppend.this.isAlone(outcomes, List.of(marker));
          }
        };
    if (!grouped.advance(db, markers, announcer)) {
      return false;
    } else if (grouped.lacksAnOk()) {
      noteStored(db, part);
    }
    pending.remove(part);
    return true;
  }

  /** Leaves out the parts that another run has stored. */
  private void lookBack(StagingSql db, Outcomes outcomes, Repeats repeats)
      throws SqlFailure, InterruptedException {
    if (!hasLookedBack && history.mayHave(key)) {
      Set<Part> skipped;
      synchronized (history) {
        List<Marker> earlier = outcomes.ofBatch(history.ownAttempts);
        skipped = repeats.storedEarlier(earlier, List.copyOf(pending));
        earlier.forEach(marker -> settled.add(marker.attempt()));
      }
      pending.removeAll(skipped);
      skippedRows += skipped.stream().mapToLong(Part::rows).sum();
      for (Part part : skipped) {
        durability.await(db, part.table(), rows);
      }
    }
    hasLookedBack = true;
  }

  private Transaction.Verdict commitIfAlone(Transaction.Turn turn)
      throws SqlFailure, InterruptedException {
    var outcomes = new Outcomes(new StagingSql(sql, turn.host(), timeoutMillis), markers, key);
    return isAlone(outcomes, intents) ? Transaction.Verdict.COMMIT : Transaction.Verdict.ROLL_BACK;
  }

  /** Gives the attempt up if another run of its version has begun since the look back. */
  private boolean isAlone(Outcomes outcomes, List<Marker> attempt)
      throws SqlFailure, InterruptedException {
    settled.addAll(history.ownAttempts);
    if (key.kind() != AppendKey.Kind.VERSION
        || hasLookedBack && outcomes.isAlone(attempt, settled)) {
      return true;
    }
    hasLookedBack = false; // first, so that a voided attempt never commits
    for (Marker marker : attempt) {
      markers.record(key, marker.as(State.VOID));
    }
    clock.sleep(ThreadLocalRandom.current().nextLong(BACK_OFF_MILLIS));
    return false;
  }

  /** The markers of a new attempt. Takes the times of the rows that have none of their own. */
  private List<Marker> intents(List<Part> parts, TimeSpan ofServer)
      throws SqlFailure, InterruptedException {
    if (key.kind() == AppendKey.Kind.VERSION) { // a rerun learns more from an exact position
      parts.forEach(part -> markers.forgetCount(part.table()));
    }
    Map<String, StatementCount> counts = markers.counts(parts.stream().map(Part::table).toList());
    long attempt = Marker.newAttempt();
    history.ownAttempts.add(attempt);
    return parts.stream()
        .map(part ->
            Marker.intent(
                key,
                attempt,
                part,
                part.times().isEmpty() ? ofServer : part.times(),
                counts.get(part.table())))
        .toList();
  }

  private void settleCommit(Transaction.Turn turn, Outcomes outcomes, Repeats repeats)
      throws SqlFailure, InterruptedException {
    Transaction.Commit last = turn.last();
    List<Marker> found = new ArrayList<>(outcomes.ofAttempt(intents, !last.answered()));
    if (!last.host().equals(turn.host())) { // this server may not have got the markers yet
      Set<Marker.Id> known = found.stream().map(Marker::id).collect(Collectors.toSet());
      intents.stream()
          .filter(intent -> !known.contains(intent.id()))
          .forEach(intent -> found.add(intent.as(State.BEGUN)));
    }
    settle(found, repeats, new StagingSql(sql, turn.host(), timeoutMillis));
    settledCommits = last.number();
  }

  private void settle(List<Marker> outcomes, Repeats repeats, StagingSql db)
      throws SqlFailure, InterruptedException {
    for (Marker marker : outcomes) {
      Part part =
          pending.stream().filter(one -> one.table().equals(marker.table())).findAny().orElse(null);
      if (part != null && repeats.confirm(marker, part)) {
        noteStored(db, part);
      }
    }
  }

  private void noteStored(StagingSql db, Part part) throws SqlFailure, InterruptedException {
    TableDescription table = db.require(part.table());
    durability.await(db, part.table(), rows);
    rows.stored(db.host(), table, db.transactionCount(table.name()));
    pending.remove(part);
  }

  private void insert(StagingSql db, Outcomes outcomes, Part part)
      throws SqlFailure, InterruptedException {
    durability.requireForInsert(part.table());
    StagedRows staged = rows.stage(part);
    TableDescription staging = staged.require(db);
    StagedRows checked = staged.verified(db, staging);
    rows.checkTable(part);
    TimeSpan ofServer = part.times().isEmpty() ? StagedRows.timesIn(db, staging) : TimeSpan.NONE;
    StagedInsert insert = StagedInsert.plan(db, checked, staging, part.table()); // the last read
    markers.forgetCount(part.table()); // the witnesses need a count from just before the statement
    Marker marker = intents(List.of(part), ofServer).get(0).staged(insert);
    markers.record(key, marker);
    if (!isAlone(outcomes, List.of(marker))) {
      return;
    }
    try {
      insert.send(db, settings, staging, part.table());
    } catch (SqlOnce.SentFailure e) {
      SqlFailure failure = e.failure();
      if (failure != null && !failure.mayHaveRun()) {
        markers.record(key, marker.as(State.VOID));
        throw failure;
      }
      insertInDoubt.add(marker);
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      return;
    }
    insertInDoubt.addAll(List.of(marker, marker.as(State.COMMITTED)));
    markers.record(key, marker.as(State.COMMITTED));
    noteStored(db, part);
    insertInDoubt.clear();
  }

  /** Returns only if the rows are stored after all. A write that has taken effect must not fail. */
  private void endEarly(Exception error) throws InterruptedException {
    boolean isInterrupt = error instanceof InterruptedException;
    if (isInterrupt && commitInDoubt() != null) {
      awaitQuietly(GRACE_MILLIS);
    }
    if (transaction != null) {
      rows.discard();
    }
    if (mayHaveGroups() && endGroups(error)) {
      return;
    }
    boolean isLastInsertAnswered =
        durability == Durability.NONE
            && pending.size() == 1
            && insertInDoubt.stream().anyMatch(one -> one.state() == State.COMMITTED);
    if (isAcknowledged() || isLastInsertAnswered) {
      if (isInterrupt) {
        Thread.currentThread().interrupt();
      }
      return;
    }
    Transaction.Commit commit = commitInDoubt();
    List<Marker> inDoubt = commit != null ? intents : insertInDoubt;
    inDoubt.forEach(marker -> history.ownAttempts.remove(marker.attempt()));
    if (!inDoubt.isEmpty()) {
      history.highestStored = Long.MAX_VALUE;
    }
    SfException known = isInterrupt ? null : (SfException) error;
    // A server that has rejected the commit, or has lost the table, has said all there is to say.
    boolean isExplained =
        known != null
            && (known.code() == ErrorCode.OUTCOME_UNKNOWN
                || commit != null
                    && commit.answered()
                    && (known.code() == ErrorCode.SERVER_REJECTED
                        || known.code() == ErrorCode.TABLE_MISSING));
    if (!inDoubt.isEmpty()
        && !isExplained
        && (known != null || key.kind() != AppendKey.Kind.SINK)) {
      if (isInterrupt) {
        Thread.currentThread().interrupt();
      }
      throw unknown(known, commit != null);
    }
    if (known == null) {
      throw (InterruptedException) error;
    }
    boolean isOfMarkers =
        known.code() == ErrorCode.SERVER_REJECTED
            && transaction != null
            && transaction.refusals() > refusals;
    throw isOfMarkers ? MarkerTables.unavailable(tables(), known.detail()) : known;
  }

  /** Returns whether the table has all rows, and throws if it may have some. */
  private boolean endGroups(Exception error) {
    StoredGroups found = grouped.end();
    if (found.groups().isEmpty()) {
      return false;
    }
    SfException known = error instanceof SfException own ? own : null;
    if (known == null) {
      Thread.currentThread().interrupt();
    }
    boolean isDurable = durability == Durability.NONE || !grouped.lacksAnOk();
    if (isDurable && found.rows() == rows.parts().get(0).rows()) {
      return true;
    }
    history.ownAttempts.remove(grouped.announced().orElseThrow().attempt());
    history.highestStored = Long.MAX_VALUE;
    throw grouped.partial(found, why(known), known);
  }

  private static String why(SfException cause) {
    return cause == null ? "the write was interrupted" : cause.detail().replaceFirst("\\.$", "");
  }

  private Transaction.Commit commitInDoubt() {
    Transaction.Commit last = transaction == null ? null : transaction.lastCommit();
    return last != null && last.number() > settledCommits && !intents.isEmpty() ? last : null;
  }

  private SfException unknown(SfException cause, boolean hasMarker) {
    String step =
        switch (key.kind()) {
          case SINK, FOREACH_BATCH ->
              "Restart the stream, which stores the rows unless they are there.";
          case VERSION ->
              "Run the write again with the same txnVersion, which stores the rows unless they are"
                  + " there.";
          case PLAIN ->
              hasMarker
                  ? "They are stored if this query returns a row: SELECT * FROM %s WHERE attempt = %s. Otherwise run the write again."
                      .formatted(markers.commits(), intents.get(0).attempt())
                  : "Check whether the table has them before you run the write again.";
        };
    return new SfException(
        ErrorCode.OUTCOME_UNKNOWN,
        "The commit of the write to %s was sent, but not confirmed: %s. The table has all of its rows or none. %s"
            .formatted(tables(), why(cause), step),
        cause);
  }

  /** Whether a later attempt needs the staging tables to find out what this one has stored. */
  public boolean keepsStagingTables() {
    return !insertInDoubt.isEmpty() && key.stream() != null;
  }
}
