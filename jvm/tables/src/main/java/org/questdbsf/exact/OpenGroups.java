package org.questdbsf.exact;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.replay.Transaction;
import org.questdbsf.replay.Transaction.Stage;
import org.questdbsf.server.StagingSql;
import org.slf4j.Logger;

/**
 * Brings the groups of a large append to the server, each as an open transaction on a connection of
 * its own. It commits nothing, so it may start while tasks still run; see {@link GroupCommit}.
 *
 * <p>The server rolls a group back when its connection ends, so such a group is simply sent again.
 * If the groups cannot all be open at once, they are <i>given up</i>, and the append is staged. One
 * thread at a time may use an instance.
 */
public final class OpenGroups implements AutoCloseable {
  private static final Logger LOG = EscapingLogger.of(OpenGroups.class);
  private static final long POLL_MILLIS = 10;

  /** After so long without a new connection, beside open ones, the server is taken to be full. */
  private static final long STARVED_MILLIS = 15_000;

  private static final int MOST_ATTEMPTS = 8;

  /** So many last checks may find a fence or a changed table. */
  private static final int MOST_SETBACKS = 2;

  private final SqlOverHttp sql;
  private final long timeoutMillis;
  private final AppendKey ofWrite;
  private final AppendKey key = AppendKey.ofGroups(Marker.newAttempt());
  private final HeldGroups source;
  private final List<OpenGroup> open = new ArrayList<>();

  /** An attempt for each table that has had the name. */
  private final Map<Long, Marker> sentTo = new HashMap<>();

  private long firstSentAt; // in the clock's nanoseconds
  private TimeSpan times = TimeSpan.NONE;
  private long rowLimit = MarkerTables.USUAL_ROW_LIMIT;
  private boolean arePinged;
  private int setbacks;
  private boolean isGivenUp;
  private Long storedIn; // the id of the table that has some of the groups; null if none has

  /**
   * Touches no server yet.
   *
   * @param timeoutMillis how long SQL may fail; 0 for no limit
   */
  public OpenGroups(SqlOverHttp sql, long timeoutMillis, AppendKey ofWrite, HeldGroups source) {
    this.sql = sql;
    this.timeoutMillis = timeoutMillis;
    this.ofWrite = ofWrite;
    this.source = source;
  }

  /** That of the groups' own markers. */
  AppendKey key() {
    return key;
  }

  /** The groups that are not known to be stored, in the order in which they should commit. */
  List<OpenGroup> open() {
    return List.copyOf(open);
  }

  /** The timestamps of the rows that were sent, also if the server has set them. */
  TimeSpan times() {
    return times;
  }

  public boolean isGivenUp() {
    return isGivenUp;
  }

  /** Whether a table exists and has these columns, so that no frame would change it. */
  public boolean hasColumns(Endpoint host, String table, List<String> columns)
      throws SqlFailure, InterruptedException {
    return new StagingSql(sql, host, timeoutMillis)
        .withoutRetries()
        .find(table)
        .filter(found -> columns.stream().allMatch(name -> found.columnType(name).isPresent()))
        .isPresent();
  }

  /**
   * Takes one step, and waits for nothing but SQL.
   *
   * @return whether it has published a group, so that another step may have work at once
   */
  public boolean fill() throws SqlFailure, InterruptedException {
    source.obstacle().ifPresent(this::giveUp);
    if (isGivenUp) {
      return false;
    }
    try {
      boolean hasPublished = publishOne();
      for (OpenGroup group : open()) {
        yieldIfStarving(group.unconnectedMillis(millis()), /* isAnotherConnected= */ false);
        letSend(group);
      }
      return hasPublished;
    } catch (SfException e) {
      if (e.code() != ErrorCode.DISK_FAILED) {
        throw e;
      }
      giveUp(e.detail());
      return false;
    }
  }

  private boolean publishOne() throws InterruptedException {
    OpenGroup group = open.stream().filter(one -> !one.hasSender()).findFirst().orElse(null);
    if (group == null) {
      group = source.next(rowLimit).map(rows -> new OpenGroup(rows, rowLimit)).orElse(null);
      if (group == null) {
        return false;
      }
      List<TimeSpan> others = open.stream().map(one -> one.rows.part().times()).toList();
      open.add(placeAmong(others, group.rows.part().times()), group);
    }
    if (!group.begin(millis())) {
      giveUp(source.obstacle().orElseThrow());
    }
    return true;
  }

  /** A group passes only newer ones, so that rows with equal timestamps keep their order. */
  static int placeAmong(List<TimeSpan> others, TimeSpan own) {
    int place = others.size();
    while (place > 0 && own.precedes(others.get(place - 1))) {
      place--;
    }
    return place;
  }

  private void letSend(OpenGroup group) throws SqlFailure, InterruptedException {
    Optional<SfException> failure = group.failure();
    if (failure.isPresent()) {
      throw failure.get();
    }
    Transaction.Turn turn = group.turn().filter(one -> !one.hasSent()).orElse(null);
    if (turn == null) {
      return;
    } else if (group.wasWhole() && storedIn == null) {
      group.close(); // without an OK, its sender would take all lost connections for one outage
      return;
    }
    StagingSql db = new StagingSql(sql, turn.host(), timeoutMillis);
    MarkerTables markers = new MarkerTables(db);
    if (group.attempts() > 0) {
      rejectIfSplit(db);
    }
    rowLimit = markers.rowLimit();
    boolean isTooLarge = group.rows.part().rows() >= rowLimit;
    if (isTooLarge && rowLimit < group.rowLimit && storedIn == null) {
      close();
      source.rewind();
    } else if (isTooLarge) {
      giveUp("qwp.max.uncommitted.rows is too low");
    } else if (group.attempts() >= MOST_ATTEMPTS) {
      giveUp("a transaction was rolled back %s times".formatted(MOST_ATTEMPTS));
    } else {
      firstSentAt = sentTo.isEmpty() ? db.clock().nanoTime() : firstSentAt;
      arePinged = false;
      group.send(turn, db, markers, key);
      sentTo.putIfAbsent(group.intent().count().tableId(), group.intent());
      times = times.plus(group.intent().outline().times());
    }
  }

  /** Gives a new sender to each group whose own has outlasted its budget while the tasks ran. */
  public void forgetOutages() {
    open.stream()
        .filter(group ->
            group.failure().filter(e -> e.code() == ErrorCode.OUTAGE_BUDGET_EXHAUSTED).isPresent())
        .forEach(OpenGroup::close);
  }

  /** Throws if a renamed table may have kept rows of a group that was rolled back. */
  void rejectIfSplit(StagingSql db) throws SqlFailure, InterruptedException {
    new SplitTransaction(db, ofWrite).rejectIfSplit(List.copyOf(sentTo.values()), firstSentAt);
  }

  /**
   * Takes one step towards the commit, and waits briefly. Call it only when all rows are there and
   * the server answers.
   *
   * @return whether the server has all groups, and each connection has just answered a PING
   */
  boolean areReady() throws SqlFailure, InterruptedException {
    if (fill() || isGivenUp || !source.areAllCut()) {
      return false;
    }
    for (OpenGroup group : open()) {
      yieldIfStarving(group.unconnectedMillis(millis()), /* isAnotherConnected= */ true);
    }
    if (!arePinged && haveReached(Stage.SENT)) {
      open.forEach(group -> group.answer(Transaction.Verdict.PING));
      arePinged = true;
    }
    return arePinged && haveReached(Stage.PINGED);
  }

  private boolean haveReached(Stage wanted) throws InterruptedException {
    for (OpenGroup group : open) {
      if (group.stage() == null && group.hasSender() && group.failure().isEmpty()) {
        group.awaitTurn(POLL_MILLIS);
      }
      Stage stage = group.stage();
      if (stage == null || stage.compareTo(wanted) < 0) {
        return false;
      }
    }
    return !isGivenUp;
  }

  /**
   * Rolls back the groups that have been open across a fence or a change of their table. The server
   * would reject the former, and silently leave a dropped column out of the latter.
   *
   * @return whether there was none
   */
  boolean areCurrent(StagingSql db, MarkerTables markers) throws SqlFailure, InterruptedException {
    arePinged = false;
    String table = open.get(0).intent().table();
    var counts = StatementCount.of(sql, db.host(), List.of(table, markers.begun()));
    StatementCount now = OpenGroup.countOf(table, counts);
    if (storedIn != null && storedIn != now.tableId()) {
      throw new SfException(ErrorCode.TABLE_MISSING, "the table was dropped or replaced");
    }
    long changed =
        counts.containsKey(table)
            ? WalMetadata.lastChange(sql, db.host(), table, now.tableId())
            : 0;
    long begun = OpenGroup.countOf(markers.begun(), counts).tableId();
    List<OpenGroup> outdated =
        open.stream()
            .filter(group ->
                group.isCutOff(db.host(), begun)
                    || group.intent().count().tableId() != now.tableId()
                    || group.intent().count().logged() < changed)
            .toList();
    outdated.forEach(OpenGroup::close);
    if (!outdated.isEmpty() && storedIn == null && ++setbacks >= MOST_SETBACKS) {
      giveUp("other writers have fenced them or changed the table twice");
    }
    return outdated.isEmpty();
  }

  /** From now on, the other groups must follow, and cannot be given up. */
  void stored(OpenGroup group) {
    storedIn = group.intent().count().tableId();
    open.remove(group);
    group.close();
  }

  /**
   * Frees the groups' connections if they seem to keep a new one from the server.
   *
   * @param waitedMillis for that connection
   * @param isAnotherConnected whether the server is known to be up, apart from the groups' turns
   */
  void yieldIfStarving(long waitedMillis, boolean isAnotherConnected) {
    if (waitedMillis >= STARVED_MILLIS
        && storedIn == null
        && (isAnotherConnected || open.stream().anyMatch(group -> group.stage() != null))) {
      giveUp("QuestDB accepts no more connections");
    }
  }

  private void giveUp(String cause) {
    if (storedIn != null) {
      throw new SfException(
          ErrorCode.SERVER_REJECTED, "the other rows cannot be sent, because " + cause);
    } else if (!isGivenUp) {
      LOG.info("{} uses a staging table instead of groups: {}.", ofWrite.describe(), cause);
      isGivenUp = true;
      close();
    }
  }

  private long millis() {
    return sql.context().clock().nanoTime() / 1_000_000;
  }

  /** Rolls back all groups whose commit was not sent. */
  @Override
  public void close() {
    open.forEach(OpenGroup::close);
    open.clear();
    arePinged = false;
  }
}
