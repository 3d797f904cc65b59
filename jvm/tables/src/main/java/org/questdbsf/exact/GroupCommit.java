package org.questdbsf.exact;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.Marker.State;
import org.questdbsf.exact.StoredRows.Presence;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.replay.Transaction;
import org.questdbsf.server.StagingSql;
import org.slf4j.Logger;

/**
 * Commits the {@link OpenGroups} of one write together, in <i>rounds</i>.
 *
 * <p>A round sends the commits in the order of time, which spares the server its merges. It ends
 * when each group is acknowledged, or has lost its connection and is settled by its markers. The
 * next round has the groups that are void.
 *
 * <p>Before a round that finds no group stored, the write gets a new marker in the state GROUPED,
 * which names the key of the groups' markers. All their connections are open by then, so one fence
 * by whoever sees that marker stops every commit of the round that has not begun.
 */
final class GroupCommit {
  private static final Logger LOG = EscapingLogger.of(GroupCommit.class);
  private static final long POLL_MILLIS = 10;

  /** The next commit waits at most so long for an answer, so that a distant server costs little. */
  private static final long HEAD_START_MILLIS = 25;

  /** Bounds all head starts of a round, during which a driver's death leaves a part of the rows. */
  private static final long ROUND_MILLIS = 500;

  /** Ties the groups to their write. */
  interface Announcer {
    /** A new marker for all rows, which is not recorded yet. */
    Marker intent() throws SqlFailure, InterruptedException;

    /** Whether the recorded marker may commit, although other runs may have its version. */
    boolean isAlone(Marker marker) throws SqlFailure, InterruptedException;
  }

  private final OpenGroups groups;
  private final AppendKey key;
  private final Part part;
  private final BatchHistory history = new BatchHistory(); // no group is another's rival
  private final List<Marker> stored = new ArrayList<>();
  private Marker announced; // null before the first round
  private boolean isInRound;
  private long roundBegan; // in the clock's nanoseconds
  private boolean lacksAnOk;

  GroupCommit(OpenGroups groups, AppendKey key, Part part) {
    this.groups = groups;
    this.key = key;
    this.part = part;
  }

  /** Takes one step, and waits briefly. Returns whether all rows are stored. */
  boolean advance(StagingSql db, MarkerTables markers, Announcer announcer)
      throws SqlFailure, InterruptedException {
    if (isInRound) {
      if (!hasRoundEnded()) {
        return false;
      }
      endRound(db, markers);
    } else if (!isComplete() && groups.areReady()) {
      beginRound(db, markers, announcer);
    }
    if (isComplete()) {
      markers.record(key, announced.as(State.COMMITTED));
    }
    return isComplete();
  }

  private void beginRound(StagingSql db, MarkerTables markers, Announcer announcer)
      throws SqlFailure, InterruptedException {
    long held = groups.open().stream().mapToLong(group -> group.rows.part().rows()).sum();
    if (held + progress().rows() != part.rows()) {
      throw new SfException(
          ErrorCode.INTERNAL_FAULT,
          "The groups have %s of %s rows. Run the write again.".formatted(held, part.rows()));
    }
    if (stored.isEmpty()) {
      withdraw(markers);
      announced = announcer.intent().grouped(groups.key());
      markers.record(key, announced);
      if (!announcer.isAlone(announced)) {
        return;
      }
    }
    if (groups.areCurrent(db, markers)) {
      isInRound = true;
      roundBegan = db.clock().nanoTime();
      commitInOrder();
    }
  }

  /** An interrupt only gives up the order. */
  private void commitInOrder() throws InterruptedException {
    Iterator<OpenGroup> rest = groups.open().iterator();
    long headStart = Math.min(HEAD_START_MILLIS, ROUND_MILLIS / groups.open().size());
    try {
      while (rest.hasNext()) {
        OpenGroup group = rest.next();
        group.answer(Transaction.Verdict.COMMIT);
        awaitAnswer(group, headStart);
      }
    } finally {
      rest.forEachRemaining(group -> group.answer(Transaction.Verdict.COMMIT));
    }
  }

  /** Voids the write's marker, if it has one. No group may be stored or in doubt. */
  void withdraw(MarkerTables markers) throws SqlFailure, InterruptedException {
    if (announced != null) {
      markers.record(key, announced.as(State.VOID));
      announced = null;
    }
  }

  private boolean hasRoundEnded() throws InterruptedException {
    for (OpenGroup group : groups.open()) {
      if (!awaitAnswer(group, POLL_MILLIS)) {
        return false;
      }
    }
    return true;
  }

  /** Returns whether the group is acknowledged, has a new connection or has failed. */
  private static boolean awaitAnswer(OpenGroup group, long millis) throws InterruptedException {
    try {
      group.awaitTurn(millis);
    } catch (SfException e) {
      return true; // its commit is settled first, so that the error can say what is stored
    }
    return group.isAcknowledged() || group.stage() != null;
  }

  private void endRound(StagingSql db, MarkerTables markers)
      throws SqlFailure, InterruptedException {
    List<OpenGroup> acknowledged =
        groups.open().stream().filter(OpenGroup::isAcknowledged).toList();
    LOG.debug(
        "{} of {} groups for table '{}' were acknowledged within {} microseconds.",
        acknowledged.size(),
        groups.open().size(),
        part.table(),
        (db.clock().nanoTime() - roundBegan) / 1000);
    acknowledged.forEach(this::noteStored);
    List<OpenGroup> inDoubt = inDoubt();
    if (!inDoubt.isEmpty()) {
      settle(db, markers, inDoubt);
    }
    isInRound = false;
  }

  private List<OpenGroup> inDoubt() {
    return groups.open().stream().filter(group -> group.commitInDoubt().isPresent()).toList();
  }

  private void settle(StagingSql db, MarkerTables markers, List<OpenGroup> inDoubt)
      throws SqlFailure, InterruptedException {
    List<Marker> intents = inDoubt.stream().map(OpenGroup::intent).toList();
    intents.forEach(intent -> history.ownAttempts.add(intent.attempt()));
    boolean mayBeOnItsWay =
        inDoubt.stream().anyMatch(group -> !group.commitInDoubt().orElseThrow().answered());
    List<Marker> found = new Outcomes(db, markers, groups.key()).ofAttempt(intents, mayBeOnItsWay);
    for (OpenGroup group : inDoubt) {
      Transaction.Commit commit = group.commitInDoubt().orElseThrow();
      Optional<Marker> marker =
          found.stream().filter(one -> one.id().equals(group.intent().id())).findAny();
      if (!commit.host().equals(db.host())) { // this server may not have got the markers yet
        marker = marker.or(() -> Optional.of(group.intent().as(State.BEGUN)));
      }
      if (marker.isPresent() && isStored(db, markers, group, marker.get(), commit)) {
        lacksAnOk = true;
        noteStored(group);
      } else {
        group.commitIsVoid();
      }
    }
  }

  /** Returns false only if the table has none of the rows, and cannot get them any more. */
  private boolean isStored(
      StagingSql db,
      MarkerTables markers,
      OpenGroup group,
      Marker marker,
      Transaction.Commit commit)
      throws SqlFailure, InterruptedException {
    boolean isCommitted = marker.state() == State.COMMITTED;
    if (!isCommitted && !commit.answered() && marker.micros() > db.startMicros()) {
      throw new SfException(
          ErrorCode.OUTCOME_UNKNOWN, "QuestDB has begun a commit, and may still finish it");
    }
    var rows = new StoredRows(db, markers, group.rows, history, /* givesUp= */ false);
    Presence found = rows.presence(marker, group.rows.part());
    rows.release(group.rows.part());
    if (found == Presence.NONE) {
      markers.record(groups.key(), marker.as(State.VOID));
      return false;
    } else if (found == Presence.ALL && isCommitted) {
      return true;
    }
    throw new SfException(
        ErrorCode.OUTCOME_UNKNOWN,
        "a commit was interrupted, and the table does not show whether it has taken effect");
  }

  private void noteStored(OpenGroup group) {
    stored.add(group.intent().as(State.COMMITTED));
    groups.stored(group);
  }

  private boolean isComplete() {
    return !stored.isEmpty() && groups.open().isEmpty();
  }

  /** Whether the server has stored a group without the OK that reports its transaction. */
  boolean lacksAnOk() {
    return lacksAnOk;
  }

  /** Whether the table has some of the rows, or may get them whatever the driver does. */
  boolean mayHaveStored() {
    return isInRound || !stored.isEmpty();
  }

  /** Whether the write has a marker, which a later attempt must settle. */
  Optional<Marker> announced() {
    return Optional.ofNullable(announced);
  }

  /** Stops all senders, and returns what they have stored. */
  StoredGroups end() {
    groups.open().forEach(group -> group.rows.close());
    StoredGroups found = progress();
    groups.close();
    return found;
  }

  private StoredGroups progress() {
    Stream<Marker> ofOpen =
        groups.open().stream()
            .filter(group -> group.isAcknowledged() || group.commitInDoubt().isPresent())
            .map(
                group -> group.intent().as(group.isAcknowledged() ? State.COMMITTED : State.BEGUN));
    return new StoredGroups(Stream.concat(stored.stream(), ofOpen).toList());
  }

  /** The error of a write that has ended with a part of its rows, or in doubt. */
  SfException partial(StoredGroups found, String why, SfException cause) {
    if (cause != null && cause.code() == ErrorCode.TABLE_MISSING && !isInRound) {
      return new SfException(
          ErrorCode.OUTCOME_UNKNOWN,
          "Table '%s' was dropped or replaced during the write's commit. The old table got %s of the %s rows, and a new one has none. %s to store them all."
              .formatted(
                  part.table(),
                  found.rows(),
                  part.rows(),
                  key.kind() == AppendKey.Kind.SINK || key.kind() == AppendKey.Kind.FOREACH_BATCH
                      ? "Restart the stream"
                      : "Run the write again"),
          cause);
    }
    String step =
        switch (key.kind()) {
          case SINK, FOREACH_BATCH ->
              "Restart the stream. It goes on if the table has all of the rows or none.";
          case VERSION ->
              "Run the write again with the same txnVersion. It succeeds if the table has all of"
                  + " the rows or none.";
          case PLAIN ->
              "A rerun would duplicate those that are stored, so remove them first. The table may"
                  + " have other rows at the same timestamps.";
        };
    return new SfException(
        ErrorCode.OUTCOME_UNKNOWN,
        "The write has ended during its commit: %s. %s %s"
            .formatted(why, found.describe(part.table(), part.rows()), step),
        cause);
  }
}
