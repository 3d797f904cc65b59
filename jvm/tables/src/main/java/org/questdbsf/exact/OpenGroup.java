package org.questdbsf.exact;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.replay.Transaction;
import org.questdbsf.sender.HeldFrames;
import org.questdbsf.server.StagingSql;

/** One group of a large append, and what its last connection has done with it. */
final class OpenGroup {
  final HeldGroups.Group rows;

  /** The row limit for which it was cut. */
  final long rowLimit;

  private Transaction transaction; // null without a sender
  private int settledCommits;
  private int refusals;
  private long begunAt; // in milliseconds
  private boolean hasConnected; // with this sender
  private boolean wasWhole; // on a connection of this sender
  private int attempts;

  // Of the last attempt; null before the first.
  private Marker intent;
  private Endpoint host;
  private long begunTableId;

  OpenGroup(HeldGroups.Group rows, long rowLimit) {
    this.rows = rows;
    this.rowLimit = rowLimit;
  }

  boolean hasSender() {
    return transaction != null;
  }

  /** Gives it a new sender. Returns false if there is an obstacle. */
  boolean begin(long nowMillis) throws InterruptedException {
    transaction = rows.begin().orElse(null);
    settledCommits = 0;
    refusals = 0;
    begunAt = nowMillis;
    hasConnected = false;
    wasWhole = false;
    return transaction != null;
  }

  /** Rolls back its rows, unless its commit was sent. */
  void close() {
    rows.close();
    transaction = null;
  }

  /** How long its sender has waited for its first connection; 0 once it has had one. */
  long unconnectedMillis(long nowMillis) {
    hasConnected |= stage() != null;
    return transaction == null || hasConnected ? 0 : nowMillis - begunAt;
  }

  /** Where its connection waits for a verdict; null if it is busy, or has none. */
  Transaction.Stage stage() {
    return turn().map(Transaction.Turn::stage).orElse(null);
  }

  Optional<Transaction.Turn> turn() {
    Optional<Transaction.Turn> turn = Optional.ofNullable(transaction).map(Transaction::turn);
    wasWhole |= turn.filter(Transaction.Turn::hasSent).isPresent();
    return turn;
  }

  /** Whether the server has had all frames from its sender. */
  boolean wasWhole() {
    return wasWhole;
  }

  void awaitTurn(long millis) throws InterruptedException {
    new HeldFrames(rows.sender()).awaitTurn(transaction, millis);
  }

  /** The error that has ended its sender, if any. */
  Optional<SfException> failure() {
    try {
      if (transaction != null) {
        rows.sender().checkError();
      }
      return Optional.empty();
    } catch (SfException e) {
      return Optional.of(e);
    }
  }

  /** Lets a new connection send the frames, and keep them uncommitted. */
  void send(Transaction.Turn turn, StagingSql db, MarkerTables markers, AppendKey key)
      throws SqlFailure, InterruptedException {
    Part part = rows.part();
    List<String> tables = List.of(part.table(), markers.begun());
    Map<String, StatementCount> counts = StatementCount.of(db.sql(), db.host(), tables);
    if (turn.refusals() > refusals || !counts.containsKey(markers.begun())) {
      markers.prepare();
      refusals = turn.refusals();
      counts = StatementCount.of(db.sql(), db.host(), tables);
    }
    // The server gives rows without a timestamp its time when they arrive.
    TimeSpan times =
        part.times().isEmpty() ? new TimeSpan(db.nowMicros(), Long.MAX_VALUE) : part.times();
    intent = Marker.intent(key, Marker.newAttempt(), part, times, countOf(part.table(), counts));
    begunTableId = countOf(markers.begun(), counts).tableId();
    host = turn.host();
    hasConnected = true;
    attempts++;
    transaction.answer(turn, markers.encloseGroup(key, intent));
  }

  static StatementCount countOf(String table, Map<String, StatementCount> counts) {
    return counts.getOrDefault(table, StatementCount.UNKNOWN);
  }

  /** Has no effect unless its connection has sent the frames, and waits. */
  void answer(Transaction.Verdict verdict) {
    turn().filter(Transaction.Turn::hasSent).ifPresent(turn -> transaction.answer(turn, verdict));
  }

  /** How often its frames were sent. */
  int attempts() {
    return attempts;
  }

  Marker intent() {
    return intent;
  }

  /** Whether a fence or a failover has come since its last attempt began. */
  boolean isCutOff(Endpoint current, long currentBegunTableId) {
    return !host.equals(current) || begunTableId != currentBegunTableId;
  }

  boolean isAcknowledged() {
    return transaction != null && rows.sender().ackedFsn() >= transaction.last();
  }

  /** Its last commit, if that is neither acknowledged nor known to be void. */
  Optional<Transaction.Commit> commitInDoubt() {
    return Optional.ofNullable(transaction)
        .map(Transaction::lastCommit)
        .filter(last -> last.number() > settledCommits && !isAcknowledged());
  }

  void commitIsVoid() {
    settledCommits = transaction.lastCommit().number();
  }
}
