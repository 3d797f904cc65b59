package org.questdbsf.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.replay.Transaction;
import org.questdbsf.sim.History.Kind;
import org.questdbsf.sim.History.Verb;
import org.questdbsf.sim.Oracle.Failure;
import org.questdbsf.sim.SimWriter.Frame;
import org.questdbsf.testserver.Release;

/**
 * Plays streams that commit each batch as a {@link Transaction}, through the faults that a seed
 * draws. The send loop is the product's. The producer is a model of {@code ExactAppend}. A large
 * append runs beside them, as {@link SiblingGroups}.
 */
final class HeldCommits {
  static final String BEGUN = "questdb_sf_begun";
  static final String COMMITS = "questdb_sf_commits";
  private static final List<String> TABLES = List.of("a", "b");
  private static final int BATCHES = 3;
  private static final int FAULTS_PER_BATCH = 3;
  private static final long LIMIT_NANOS = 300 * Scheduler.SECOND;

  /** Longer than the senders' {@code ack_timeout_millis}. */
  private static final long KEPT_OPEN_NANOS = 20 * Scheduler.SECOND;

  enum Fault {
    /** What is on its way is lost: a frame, the commit, or its answer. */
    CUT,
    /** The client loses the connection, and the server still gets what is on its way. */
    DELAY,
    /** Nothing arrives for a while, which may exceed the timeout. */
    STALL,
    /** The driver dies, and another one repeats the batch. What is on its way still arrives. */
    CRASH,
    FOREIGN_FENCE,
    BUSY,
    INVALID_VALUES,
    ERROR_INSIDE_COMMIT,
    RECALL
  }

  /** The markers of a batch, in the order of their messages. */
  private enum Marker {
    INTENT,
    BEGUN,
    COMMITTED
  }

  final Simulation world;

  final List<Oracle.Finding> findings = new ArrayList<>();

  /** The faults that have struck, and the decisions that producers have made. */
  final Set<String> reached = new TreeSet<>();

  final boolean fences;
  final SplittableRandom random;
  final List<Frame> input = new ArrayList<>();
  private final List<SimWriter> writers = new ArrayList<>();
  private final int streams;
  private long batches;

  private HeldCommits(long seed, boolean fences, Consumer<String> log) {
    this.fences = fences;
    this.random = new SplittableRandom(seed);
    this.streams = random.nextInt(1, 3);
    List<Kind> kinds = Collections.nCopies(streams + SiblingGroups.GROUPS, Kind.APPEND);
    History setup =
        new History(
            pick(List.of(Release.values())),
            pick(List.of(1, 5, 40)),
            1,
            1,
            0,
            0,
            true,
            kinds,
            List.of());
    this.world = new Simulation(setup, "", log);
  }

  /**
   * Plays a seed to its end.
   *
   * @param fences false for producers that trust their first look at the markers
   * @param log receives the trace, or null
   */
  static HeldCommits play(long seed, boolean fences, Consumer<String> log) {
    HeldCommits played = new HeldCommits(seed, fences, log);
    try {
      played.play();
    } finally {
      played.writers.forEach(SimWriter::close);
    }
    return played;
  }

  /** The first finding of a seed that has failed, and its trace. */
  static String describe(long seed) {
    List<String> trace = new ArrayList<>();
    HeldCommits played = play(seed, /* fences= */ true, trace::add);
    return "held commits, seed %s: %s\n%s%s"
        .formatted(seed, played.findings.get(0), played.world.history, String.join("\n", trace));
  }

  private void play() {
    List.of("a", "b", BEGUN, COMMITS).forEach(table -> administer(Verb.CREATE, table, "none"));
    if (random.nextInt(4) == 0) {
      administer(Verb.ADD_COLUMN, "a", "w"); // the send loop then drops the rows that do not fit
    }
    List<Producer> producers = new ArrayList<>();
    while (producers.size() < streams) {
      producers.add(new Producer(producers.size()));
    }
    SiblingGroups large = new SiblingGroups(this, streams);
    world.time.runUntil(
        LIMIT_NANOS, () -> large.isDone() && producers.stream().allMatch(Producer::isDone));
    producers.stream()
        .filter(one -> !one.isDone())
        .forEach(one -> fail(Failure.STUCK, one.describe()));
    world.time.runUntil(world.time.now() + 10 * Scheduler.SECOND); // for delayed commits
    large.judge();
    judge();
  }

  /** The oracle judges values and dead letters. Its excuses for duplicates do not apply here. */
  private void judge() {
    world.oracle.findings.stream()
        .filter(found -> found.failure() == Failure.LOST || found.failure() == Failure.ALTERED)
        .forEach(findings::add);
    for (Frame frame : input) {
      for (long row = frame.first(); row < frame.first() + Rows.PER_FRAME; row++) {
        long copies = copies(frame.table(), row);
        if (copies > 1) {
          fail(Failure.DOUBLED_WITHOUT_CAUSE, "row " + row + " is duplicated");
        } else if (copies == 0 && !world.oracle.isLettered(row)) {
          fail(Failure.LOST, "row " + row + " is missing");
        }
      }
    }
  }

  void fail(Failure failure, String text) {
    findings.add(new Oracle.Finding(failure, text));
  }

  /** Counts a row in a table, under all the names that fences have given it. */
  long copies(String table, long number) {
    return world.server.tables().stream()
        .filter(one -> one.firstName().equals(table))
        .flatMap(one -> one.rows().stream())
        .filter(row -> Objects.equals(row.get("n"), number))
        .count();
  }

  private void administer(Verb verb, String table, String argument) {
    world.server.administer(History.Step.of(0, verb, table, argument), table);
  }

  void fence() {
    administer(Verb.RENAME, BEGUN, "");
    afterSql(() -> administer(Verb.CREATE, BEGUN, "none"));
  }

  void afterSql(Runnable next) {
    world.time.after(world.latency * random.nextInt(2, 10), next);
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  void note(String what) {
    reached.add(what);
    world.trace(what);
  }

  SimWriter newWriter(int number) {
    writers.add(new SimWriter(world, number, new SimProcess(world, 0)));
    return writers.get(writers.size() - 1);
  }

  /** The number of a new attempt's markers. It is negative, so that the oracle ignores it. */
  long nextMarker() {
    return -2 * ++batches;
  }

  static byte[] marker(String table, long number) {
    SymbolDictionary none = new SymbolDictionary();
    TableBlock block = new TableBlock(table, none, 127);
    block.column("n", QwpType.LONG).putLong(number);
    block.endRow();
    MessageEncoder encoder = new MessageEncoder(64);
    encoder.encode(List.of(block), none, 0, 0);
    return Arrays.copyOf(encoder.array(), encoder.length());
  }

  /** A stream, and its current driver. */
  private final class Producer {
    private final int number;
    private final List<Frame> frames = new ArrayList<>();
    private SimWriter writer;
    private Transaction transaction;
    private long batch;
    private int batchesLeft = BATCHES;
    private int faultsLeft;
    private boolean mayBeRepeated;
    private int turnsTaken;
    private int commitsSeen;

    Producer(int number) {
      this.number = number;
      start();
      nextBatch();
    }

    boolean isDone() {
      return batchesLeft == 0 && writer.isDrained();
    }

    String describe() {
      return "%s stays in %s: %s"
          .formatted(writer.name, writer.loop.machine.state(), writer.loop.failure);
    }

    private void start() {
      writer = newWriter(number);
      writer.onStep = this::afterStep;
    }

    private void nextBatch() {
      batch = ++batches;
      batchesLeft--;
      faultsLeft = FAULTS_PER_BATCH;
      mayBeRepeated = false;
      frames.clear();
      for (int left = 1 + random.nextInt(5); left > 0; left--) {
        frames.add(new Frame(pick(TABLES), world.nextRows(), pick(List.of("-", "-", "w"))));
      }
      input.addAll(frames);
      begin();
    }

    private void begin() {
      turnsTaken = 0;
      commitsSeen = 0;
      transaction = writer.begin(frames);
    }

    private void afterStep() {
      Transaction.Turn turn = transaction.turn();
      Transaction.Commit commit = transaction.lastCommit();
      if (writer.isDrained() && batchesLeft > 0) {
        nextBatch();
      } else if (turn != null && turn.number() > turnsTaken) {
        turnsTaken = turn.number();
        mayStrike(random.nextInt(4) == 0, 16 * world.latency);
        switch (turn.stage()) {
          case CONNECTED -> decide(turn);
          case SENT -> world.time.after(KEPT_OPEN_NANOS, later(turn, Transaction.Verdict.PING));
          case PINGED -> afterSql(later(turn, Transaction.Verdict.COMMIT));
        }
      } else if (commit != null && commit.number() > commitsSeen) {
        commitsSeen = commit.number();
        mayStrike(random.nextInt(4) > 0, 2 * world.latency);
      }
    }

    private Runnable later(Transaction.Turn turn, Transaction.Verdict verdict) {
      Transaction asked = transaction;
      return () -> {
        if (asked == transaction && turn.equals(asked.turn())) {
          note("kept open");
          asked.answer(turn, verdict);
        }
      };
    }

    /** The producer's rule. Time passes between its statements, in which a commit may arrive. */
    private void decide(Transaction.Turn turn) {
      Transaction asked = transaction;
      Consumer<Set<String>> answer =
          stored ->
              afterSql(() -> {
                if (asked == transaction) {
                  asked.answer(turn, verdict(stored));
                }
              });
      if (turn.last() == null && !mayBeRepeated) {
        answer.accept(Set.of());
        return;
      }
      boolean mayBeOnItsWay = turn.last() == null ? has(Marker.INTENT) : !turn.last().answered();
      if (has(Marker.COMMITTED) || !mayBeOnItsWay || !fences) {
        answer.accept(storedTables("at once"));
        return;
      }
      afterSql(() -> {
        fence();
        afterSql(() -> answer.accept(storedTables("after a fence")));
      });
    }

    /** Only after an error inside the commit do the rows themselves decide. */
    private Set<String> storedTables(String when) {
      Set<String> stored = new TreeSet<>();
      boolean isCommitted = has(Marker.COMMITTED);
      boolean isBegun = has(Marker.BEGUN);
      for (Frame frame : frames) {
        if (isCommitted || isBegun && copies(frame.table(), frame.first()) > 0) {
          stored.add(frame.table());
        }
      }
      note((isCommitted ? "stored " : isBegun ? "begun " : "not stored ") + when);
      return stored;
    }

    private boolean has(Marker marker) {
      return copies(tableOf(marker), numberOf(marker)) > 0;
    }

    private static String tableOf(Marker marker) {
      return marker == Marker.COMMITTED ? COMMITS : BEGUN;
    }

    /** Negative, so that the oracle does not follow it. */
    private long numberOf(Marker marker) {
      return -2 * batch - (marker == Marker.INTENT ? 1 : 0);
    }

    private Transaction.Verdict verdict(Set<String> stored) {
      byte[] begun = message(Marker.BEGUN);
      MessageHeader.defer(begun, 0);
      return new Transaction.Verdict(
          stored,
          List.of(message(Marker.INTENT), begun),
          message(Marker.COMMITTED),
          /* asksAgain= */ batchesLeft == 0 && frames.size() == 1);
    }

    private byte[] message(Marker marker) {
      return marker(tableOf(marker), numberOf(marker));
    }

    private void mayStrike(boolean strikes, long withinNanos) {
      if (strikes && faultsLeft-- > 0) {
        Fault fault = pick(List.of(Fault.values()));
        world.time.after(random.nextLong(withinNanos), () -> strike(fault));
      }
    }

    private void strike(Fault fault) {
      SimSocket socket = writer.loop.socket;
      if (socket == null) {
        return;
      }
      note(fault.name());
      long nanos = random.nextLong(pick(List.of(30 * world.latency, 6 * Scheduler.SECOND)));
      switch (fault) {
        case CUT -> socket.cut("cut");
        case DELAY -> socket.cutAndDelay(nanos);
        case STALL -> socket.stall(nanos);
        case CRASH -> {
          socket.cutAndDelay(nanos);
          writer.loop.kill();
          mayBeRepeated = true;
          start();
          begin();
        }
        case FOREIGN_FENCE -> fence();
        case BUSY -> world.server.nextRefusal = "busy";
        case INVALID_VALUES -> world.server.nextRefusal = "values";
        case ERROR_INSIDE_COMMIT -> world.server.failsAfterTables = 1 + random.nextInt(3);
        case RECALL -> {
          writer.loop.recalled = true;
          writer.loop.wake();
        }
      }
    }
  }
}
