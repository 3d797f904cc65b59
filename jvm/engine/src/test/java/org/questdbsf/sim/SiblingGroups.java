package org.questdbsf.sim;

import static org.questdbsf.sim.HeldCommits.BEGUN;
import static org.questdbsf.sim.HeldCommits.COMMITS;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.replay.Transaction;
import org.questdbsf.replay.Transaction.Stage;
import org.questdbsf.replay.Transaction.Verdict;
import org.questdbsf.sim.Oracle.Failure;
import org.questdbsf.sim.SimWriter.Frame;

/**
 * A large append in groups, with a fault between two commits of its first rounds. Each group has
 * the product's send loop. The driver is a model of {@code GroupCommit}.
 */
final class SiblingGroups {
  static final int GROUPS = 3;

  private static final String TABLE = "a";
  private static final int SPOILED_ROUNDS = 2;

  enum Fault {
    GROUP_CUT,
    GROUP_DELAYED,
    GROUPS_FENCED,
    /** All connections end, and the server rolls back what is open. */
    SERVER_KILLED,
    /** What is on its way still arrives. A successor only finds out what is stored. */
    DRIVER_KILLED
  }

  private final HeldCommits play;
  private final Simulation world;
  private final List<Group> all = new ArrayList<>();
  private int rounds;
  private boolean isDead;
  private boolean isDone;

  SiblingGroups(HeldCommits play, int firstWriter) {
    this.play = play;
    this.world = play.world;
    for (int i = 0; i < GROUPS; i++) {
      all.add(new Group(play.newWriter(firstWriter + i)));
    }
    step(this::fill);
  }

  boolean isDone() {
    return isDone;
  }

  /** The table must have the groups that the driver or its successor calls stored, and no other. */
  void judge() {
    if (!isDone) {
      play.fail(Failure.STUCK, "the groups stay in round " + rounds);
    }
    for (Group group : all) {
      if (group.isStored) {
        play.input.addAll(group.frames);
      } else if (group.hasRows()) {
        play.fail(Failure.DOUBLED_WITHOUT_CAUSE, "a group that counts as missing is stored");
      }
    }
  }

  private List<Group> open() {
    return all.stream().filter(group -> !group.isStored).toList();
  }

  private void step(Runnable next) {
    play.afterSql(() -> {
      if (!isDead) {
        next.run();
      }
    });
  }

  private void fill() {
    List<Group> open = open();
    open.forEach(Group::letSend);
    if (open.isEmpty()) {
      isDone = true;
    } else if (open.stream().allMatch(group -> group.isAt(Stage.PINGED))) {
      rounds++;
      commit(open, 0, rounds <= SPOILED_ROUNDS ? play.random.nextInt(open.size()) : -1);
    } else {
      if (open.stream().allMatch(group -> group.isAt(Stage.SENT) || group.isAt(Stage.PINGED))) {
        open.forEach(group -> group.answer(Stage.SENT, Verdict.PING));
      }
      step(this::fill);
    }
  }

  private void commit(List<Group> round, int next, int spoiled) {
    if (isDead) {
      return;
    } else if (next == round.size()) {
      step(this::endRound);
      return;
    }
    round.get(next).answer(Stage.PINGED, Verdict.COMMIT);
    if (next == spoiled) {
      world.time.after(play.random.nextLong(2 * world.latency), () -> strike(round.get(next)));
    }
    long headStart = play.random.nextLong(2 * world.latency);
    world.time.after(headStart, () -> commit(round, next + 1, spoiled));
  }

  private void endRound() {
    open().forEach(group -> group.isStored = group.writer.isDrained());
    if (open().stream().anyMatch(group -> group.transaction.turn() == null)) {
      step(this::endRound);
      return;
    }
    List<Group> inDoubt = open().stream().filter(Group::isInDoubt).toList();
    boolean mayBeOnItsWay =
        inDoubt.stream().anyMatch(group -> !group.transaction.lastCommit().answered());
    settle(inDoubt, mayBeOnItsWay, this::fill);
  }

  private void settle(List<Group> inDoubt, boolean mayBeOnItsWay, Runnable then) {
    if (mayBeOnItsWay && play.fences) {
      play.fence();
    }
    play.afterSql(() -> {
      inDoubt.forEach(Group::settle);
      then.run();
    });
  }

  private void strike(Group victim) {
    Fault fault = play.pick(List.of(Fault.values()));
    long nanos = play.random.nextLong(play.pick(List.of(30 * world.latency, 6 * Scheduler.SECOND)));
    play.note(fault.name());
    switch (fault) {
      case GROUP_CUT -> victim.cut(-1);
      case GROUP_DELAYED -> victim.cut(nanos);
      case GROUPS_FENCED -> play.fence();
      case SERVER_KILLED -> open().forEach(group -> group.cut(-1));
      case DRIVER_KILLED -> {
        isDead = true;
        for (Group group : open()) {
          group.cut(nanos);
          group.writer.loop.kill();
        }
        play.afterSql(() -> settle(open(), /* mayBeOnItsWay= */ true, this::endAsSuccessor));
      }
    }
  }

  private void endAsSuccessor() {
    isDone = true;
    if (!open().isEmpty() && open().size() < GROUPS) {
      play.note("a part is stored");
    }
  }

  private final class Group {
    final SimWriter writer;
    final List<Frame> frames = new ArrayList<>();
    final Transaction transaction;
    boolean isStored;
    private long marker;
    private int settledCommits;

    Group(SimWriter writer) {
      this.writer = writer;
      for (int left = 1 + play.random.nextInt(3); left > 0; left--) {
        frames.add(new Frame(TABLE, world.nextRows(), "-"));
      }
      this.transaction = writer.begin(frames);
    }

    boolean isAt(Stage stage) {
      return transaction.turn() != null && transaction.turn().stage() == stage;
    }

    void answer(Stage stage, Verdict verdict) {
      if (isAt(stage)) {
        transaction.answer(transaction.turn(), verdict);
      }
    }

    void letSend() {
      if (isAt(Stage.CONNECTED)) {
        marker = play.nextMarker();
        byte[] begun = HeldCommits.marker(BEGUN, marker);
        MessageHeader.defer(begun, 0);
        byte[] closing = HeldCommits.marker(COMMITS, marker);
        answer(
            Stage.CONNECTED, new Verdict(Set.of(), List.of(begun), closing, /* asksAgain= */ true));
      }
    }

    boolean isInDoubt() {
      return transaction.lastCommit() != null && transaction.lastCommit().number() > settledCommits;
    }

    /** Only after an error inside the commit do the rows themselves decide. */
    void settle() {
      isStored = play.copies(COMMITS, marker) > 0 || play.copies(BEGUN, marker) > 0 && hasRows();
      settledCommits = transaction.lastCommit() == null ? 0 : transaction.lastCommit().number();
      play.note(isStored ? "group stored without an OK" : "group void");
      if (isStored && !isDead) {
        writer.loop.kill();
      }
    }

    boolean hasRows() {
      return frames.stream().anyMatch(frame -> play.copies(TABLE, frame.first()) > 0);
    }

    /** Takes the delay of what is on its way, which a negative one loses. */
    void cut(long nanos) {
      SimSocket socket = writer.loop.socket;
      if (socket != null && nanos < 0) {
        socket.cut("cut");
      } else if (socket != null) {
        socket.cutAndDelay(nanos);
      }
    }
  }
}
