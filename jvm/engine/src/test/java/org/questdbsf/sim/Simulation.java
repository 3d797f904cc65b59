package org.questdbsf.sim;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.questdbsf.admission.TableDigests;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.core.Action;
import org.questdbsf.deliver.core.Event;
import org.questdbsf.deliver.core.State;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.sim.History.Kind;
import org.questdbsf.sim.History.Step;
import org.questdbsf.sim.History.Verb;
import org.questdbsf.sim.Oracle.Failure;
import org.questdbsf.status.TerminalFailure;

/** Plays one {@link History}, ends its faults, and lets the writers drain. */
final class Simulation {
  /** How long the writers get after each stage of healing. */
  private static final long DRAIN_NANOS = 90 * Scheduler.SECOND;

  final History history;
  final Scheduler time = new Scheduler();
  final Oracle oracle;
  final ModelServer server;
  final ModelSql sql;
  final long latency;
  final Set<State> states = EnumSet.noneOf(State.class);

  long batch = 1;

  private final String prefix;
  private final Consumer<String> log; // null unless somebody reads the trace
  private final List<SimWriter> writers = new ArrayList<>();
  private final SimProcess driver;
  private final Map<Endpoint, Long> downUntil = new HashMap<>();
  private long rows;
  private long fedRows;
  private long runs;
  private long sqlDelay;
  private long sqlFailsUntil;
  private long lettersFailUntil;
  private boolean loginExpired;
  private boolean inStep;

  Simulation(History history, String prefix, Consumer<String> log) {
    this.history = history;
    this.prefix = prefix;
    this.log = log;
    this.latency = history.latency() * Scheduler.MILLI;
    this.oracle = new Oracle(time, history);
    this.server = new ModelServer(time, history, oracle);
    this.sql = new ModelSql(server);
    this.driver = new SimProcess(this, history.skew());
  }

  static Simulation play(History history) {
    return play(history, "", null);
  }

  /**
   * Plays a history to its end.
   *
   * @param prefix of the tables' names
   * @param log receives the trace, or null
   */
  static Simulation play(History history, String prefix, Consumer<String> log) {
    Simulation simulation = new Simulation(history, prefix, log);
    try {
      simulation.play();
    } finally {
      simulation.writers.forEach(SimWriter::close);
    }
    return simulation;
  }

  private void play() {
    List<SimProcess> processes = List.of(new SimProcess(this, 0), new SimProcess(this, 0));
    for (int i = 0; i < history.writers().size(); i++) {
      writers.add(new SimWriter(this, i, processes.get(i % history.processes())));
    }
    long at = 0;
    for (Step step : history.steps()) {
      at += step.after() * Scheduler.MILLI;
      time.at(at, () -> take(step));
    }
    time.runUntil(at + 3 * Scheduler.SECOND);
    // An expired login and a suspension may last, and must not stop what does not depend on them.
    drain(writer -> mayWaitForOperator(writer) || mayWaitForNeighbour(writer));
    loginExpired = false;
    server.tables().forEach(table -> table.suspend(false));
    drain(writer -> false);
    writers.forEach(this::checkFailure);
    oracle.checkOrder();
  }

  private void drain(Predicate<SimWriter> mayWait) {
    Predicate<SimWriter> isDone =
        writer -> writer.loop.failure != null || writer.isDrained() && !writer.isClosing();
    long end = time.now() + DRAIN_NANOS;
    while (time.now() < end && !writers.stream().allMatch(isDone.or(mayWait))) {
      time.runUntil(time.now() + 500 * Scheduler.MILLI);
    }
    for (SimWriter writer : writers) {
      if (!isDone.or(mayWait).test(writer)) {
        oracle.fail(Failure.STUCK, writer.name + " stays in " + writer.loop.machine.state());
      }
    }
  }

  /**
   * A writer may wait for a login if it must create or verify a table. It may wait for a suspended
   * table whose log has a change that is not known to come from an undisturbed frame of its
   * process.
   */
  private boolean mayWaitForOperator(SimWriter writer) {
    State state = writer.loop.machine.state();
    if (loginExpired && writer.kind == Kind.KEYED && state == State.AWAITING_LOOKUP) {
      return true;
    }
    Predicate<ModelTable.Schema> isOwn =
        change ->
            !oracle.isDisturbed(change.by())
                && change.by() != null
                && !oracle.lacksLogin(change.by(), change.at())
                && writer.loop.socket != null
                && change.by() == writer.loop.socket.server;
    for (ModelTable table : server.tables()) {
      if (table.isSuspended()
          && !table.unapplied().isEmpty()
          && (!table.unapplied().stream().allMatch(isOwn)
              || table.hasLostColumn() // a frame may add what it took to exist
              || writers.stream().anyMatch(SimWriter::hasMixedTypes))) {
        return true;
      }
    }
    return false;
  }

  private boolean mayWaitForNeighbour(SimWriter writer) {
    return history.has(Verb.CORRECT)
        && writers.stream()
            .anyMatch(other ->
                other.process == writer.process && !other.isDrained() && mayWaitForOperator(other));
  }

  /**
   * A writer may end only for a reason that the history has given it. Its rows stay in its slot.
   */
  private void checkFailure(SimWriter writer) {
    TerminalFailure failure = writer.loop.failure;
    if (failure == null) {
      return;
    }
    ErrorCode code = failure.toException(writer.name).code();
    oracle.ended(writer.number);
    oracle.reached.add("ended with " + code);
    boolean replaced = history.has(Verb.DROP, Verb.RENAME);
    boolean hasReason =
        switch (code) {
          // A token that expires before the first lookup looks like blocked SQL.
          case AUTH_FAILED, CONFIG_MISSING -> history.has(Verb.EXPIRE);
          case TABLE_MISSING -> writer.kind == Kind.APPEND;
          case TABLE_MISMATCH ->
              writer.kind == Kind.KEYED
                  && (replaced
                      || history.has(Verb.KEYS, Verb.EXPIRE)
                      || server.tables().stream()
                          .anyMatch(table -> !table.schema().keys().contains("n")));
          default -> false;
        };
    if (!hasReason) {
      oracle.fail(
          Failure.STUCK, writer.name + " ends with " + code + ": " + failure.error().message());
    }
  }

  private void take(Step step) {
    trace(step);
    switch (step.verb()) {
      case WRITE ->
          writer(step).write(prefix + step.word(1), step.number(2), step.word(3), Rows::time);
      case CORRECT -> {
        batch += step.word(3).equals("next") ? 1 : 0;
        writer(step).write(prefix + step.word(1), step.number(2), "-", Rows::correctedTime);
      }
      case BATCH -> beginBatch(writer(step), step.nanos(1));
      case RETIRE_SYMBOLS -> writer(step).retireSymbols();
      case RECALL -> {
        writer(step).loop.recalled = true;
        writer(step).loop.wake();
      }
      case CLOSE -> writer(step).drainAndClose(step.nanos(1));
      case CRASH -> crash(writer(step).process);
      case FAIL_LETTERS -> lettersFailUntil = time.now() + step.nanos(0);
      case FEED -> feed(prefix + step.word(0), step.number(1));
      case BUSY -> server.busyUntil = time.now() + step.nanos(0);
      case COMMIT_EARLY -> server.commitsEarly = true;
      case REFUSE -> server.nextRefusal = step.word(0);
      case SLOW_SQL -> sqlDelay = step.nanos(0);
      case FAIL_SQL -> sqlFailsUntil = time.now() + step.nanos(0);
      case EXPIRE, RENEW -> loginExpired = step.verb() == Verb.EXPIRE;
      case CUT -> sockets(Stream.of(writer(step))).forEach(socket -> socket.cut("cut"));
      case STALL -> sockets(Stream.of(writer(step))).forEach(socket -> socket.stall(step.nanos(1)));
      case DOWN -> {
        Endpoint host = SimWriter.config(history.hosts()).endpoints().get(step.number(0));
        downUntil.put(host, time.now() + step.nanos(1));
        sockets(writers.stream()).filter(it -> it.host.equals(host)).forEach(it -> it.cut("cut"));
      }
      default -> server.administer(step, prefix + step.word(0));
    }
  }

  private SimWriter writer(Step step) {
    return writers.get(step.number(0));
  }

  private static Stream<SimSocket> sockets(Stream<SimWriter> of) {
    return of.map(writer -> writer.loop.socket).filter(Objects::nonNull);
  }

  private void crash(SimProcess process) {
    SimProcess next = new SimProcess(this, 0);
    for (SimWriter writer : writers) {
      if (writer.process == process && writer.loop.failure == null) {
        writer.loop.kill();
        writer.open(next);
      }
    }
  }

  private void beginBatch(SimWriter writer, long delay) {
    SenderConfig config = SimWriter.config(history.hosts());
    Map<String, Boolean> tables = new TreeMap<>();
    writer.tables().forEach(table -> tables.put(table, false));
    if (writer.kind == Kind.PLAIN || tables.isEmpty()) {
      return;
    }
    SimProcess.Blocking lookUp =
        () -> {
          var client = new SqlOverHttp(config.connectSettings(), driver.engine, driver);
          long now = driver.nanoTime();
          try {
            var digests = TableDigests.lookUp(client, config.endpoints().get(0), tables, now, now);
            time.after(
                delay,
                () -> {
                  writer.loop.check.begin(nextRun());
                  writer.loop.check.take(digests);
                });
          } catch (SqlFailure e) {
            oracle.reached.add("batch without digests");
          }
        };
    driver.submit(new SimProcess.Job(lookUp, () -> true));
  }

  /** The rows of another client have negative numbers, and the oracle does not follow them. */
  private void feed(String table, int frames) {
    ModelConnection connection = new ModelConnection(server, reply -> {}, () -> {});
    MessageEncoder encoder = new MessageEncoder(1024);
    SymbolDictionary symbols = new SymbolDictionary();
    String refusal = server.nextRefusal;
    server.nextRefusal = null;
    for (int i = 0; i < frames; i++) {
      TableBlock block = new TableBlock(table, symbols, 127);
      fedRows -= Rows.PER_FRAME;
      Rows.add(block, fedRows, "-", Rows.time(fedRows));
      encoder.encode(block, 0, 1, symbols, 0, symbols.size());
      connection.read(Arrays.copyOf(encoder.array(), encoder.length()));
    }
    server.nextRefusal = refusal;
  }

  long nextRows() {
    rows += Rows.PER_FRAME;
    return rows - Rows.PER_FRAME;
  }

  long nextRun() {
    return ++runs;
  }

  long takeSqlDelay() {
    long delay = sqlDelay;
    sqlDelay = 0;
    return delay;
  }

  boolean isDown(Endpoint host) {
    return time.now() < downUntil.getOrDefault(host, 0L);
  }

  boolean isLoginExpired() {
    return loginExpired;
  }

  boolean isSqlFailing() {
    return time.now() < sqlFailsUntil;
  }

  boolean areLettersFailing() {
    return time.now() < lettersFailUntil;
  }

  /** Runs a step of a machine, in which nothing may wait or run SQL. */
  <T> T inStep(Supplier<T> step) {
    inStep = true;
    try {
      return step.get();
    } finally {
      inStep = false;
    }
  }

  boolean isInStep() {
    return inStep;
  }

  void trace(Object what) {
    if (log != null) {
      print(what);
    }
  }

  void trace(String writer, Event event, State state, List<Action> actions) {
    states.add(state);
    if (log != null) {
      Object what = event instanceof Event.Replied it ? it.reply() : name(event);
      print(
          writer
              + ": "
              + what
              + " -> "
              + state
              + " "
              + actions.stream().map(Simulation::name).toList());
    }
  }

  private static String name(Object record) {
    return record.getClass().getSimpleName();
  }

  private void print(Object what) {
    log.accept("%10.3f %s".formatted((double) time.now() / Scheduler.MILLI, what));
  }
}
