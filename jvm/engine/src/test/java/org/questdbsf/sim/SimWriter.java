package org.questdbsf.sim;

import java.lang.invoke.VarHandle;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongUnaryOperator;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableSpec.OnMissingTable;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.deliver.core.MachineParts;
import org.questdbsf.deliver.core.State;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.order.SlotOrder;
import org.questdbsf.order.Stamp;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.replay.ReplayPlan;
import org.questdbsf.replay.SymbolEpochs;
import org.questdbsf.replay.Transaction;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.sim.History.Kind;
import org.questdbsf.sim.History.Verb;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;
import org.questdbsf.slot.log.SegmentRing;
import org.questdbsf.status.DeliveryProgress;
import org.questdbsf.status.PublishTimestamps;

/** A producer and its slot, which outlast the closes and crashes of their {@link SimLoop}s. */
final class SimWriter implements AutoCloseable {
  private static final long REOPEN_NANOS = 50 * Scheduler.MILLI;
  private static final Map<String, SenderConfig> CONFIGS = new ConcurrentHashMap<>();

  /** The rows from a number on, with a further column, or "-" for none. */
  record Frame(String table, long first, String extra) {}

  final Kind kind;
  final int number;
  final String name;
  final SegmentRing ring;
  SimProcess process;
  SimLoop loop;
  Runnable onStep = () -> {};

  private final Simulation world;
  private final SenderConfig config;
  private final MessageEncoder encoder = new MessageEncoder(1024);

  /** The further columns that each table has been given, as a slot's target file keeps them. */
  private final Map<String, Set<String>> extras = new TreeMap<>();

  /** The number of the first row of each frame. */
  private final List<Long> frames = new ArrayList<>();

  /** The batches by their first frames, as a slot's order file keeps them. */
  private final NavigableMap<Long, Stamp> stamps = new TreeMap<>();

  private SlotOrder order; // null in a history without corrections
  private Transaction transaction; // the newest one, or null
  private SymbolEpochs symbols;
  private int publishedSymbols;
  private int checked; // how many released frames the oracle has seen
  private long closingSince = -1;
  private boolean stopped;

  SimWriter(Simulation world, int number, SimProcess process) {
    this.world = world;
    this.kind = world.history.writers().get(number);
    this.number = number;
    this.name = "writer " + number;
    this.config = config(world.history.hosts());
    SegmentBudget.Share share = new SegmentBudget(config.totalBytes()).open(config.segmentBytes());
    this.ring =
        SegmentRing.memory(config.ringSettings(), share, SegmentKeeper.of(EngineContext.shared()));
    ring.onPublished(() -> {
      VarHandle.fullFence(); // for the ring's keeper
      loop.wake();
    });
    open(process);
  }

  static SenderConfig config(int hosts) {
    return CONFIGS.computeIfAbsent(
        hosts == 1 ? "first:9000" : "first:9000,second:9000",
        addr ->
            SenderConfig.of(
                ConnectString.parse(
                    ("ws::addr=%s;initial_connect_retry=async;sf_max_segment_bytes=64k;"
                            + "ack_timeout_millis=4000;reconnect_max_duration_millis=0;"
                            + "on_schema_error=drop;")
                        .formatted(addr))));
  }

  /** Opens the slot as a new sender does. */
  void open(SimProcess in) {
    process = in;
    closingSince = -1;
    stopped = false;
    ReplayPlan plan;
    try {
      plan = new ReplayPlan(ring, storedSymbols());
      if (world.history.has(Verb.CORRECT)) {
        order =
            new SlotOrder(
                in.order,
                name,
                ring,
                stamps::put,
                warning -> world.oracle.outOfReach(warning.message()));
        order.recover(stamps);
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    symbols = plan.epochs(true);
    publishedSymbols = symbols.current().size();
    SqlOverHttp sql = new SqlOverHttp(config.connectSettings(), in.engine, in);
    TableCheck check = new TableCheck(sql);
    check.begin(world.nextRun());
    check.trackWatermark(ring::ackedFsn, fsn -> true);
    extras.keySet().forEach(table -> check.require(spec(table)));
    plan.tables().forEach((table, lastFsn) -> check.expect(table, lastFsn, Long.MIN_VALUE));
    MachineParts parts =
        new MachineParts(
            name,
            ring,
            symbols,
            plan,
            () -> transaction,
            order,
            config,
            kind == Kind.PLAIN ? ConfigPreset.ENGINE : ConfigPreset.SINK,
            true,
            DeliveryProgress.newCounters(plan.bytes()),
            new DeliveryProgress(name, in),
            new PublishTimestamps(in.nanoTime()),
            () -> 1 << 15,
            bytes -> false,
            error -> {},
            true,
            in.engine.warnOnce(),
            sql.server(),
            kind != Kind.PLAIN,
            new SplittableRandom(frames.size()));
    loop = new SimLoop(world, number, in, parts, check, this::afterStep);
    if (order != null) {
      in.halted.remove(name);
      order.join(loop::wake);
    }
  }

  /** A slot's dictionary may have a symbol whose frame was never published. */
  private List<byte[]> storedSymbols() {
    List<byte[]> stored = new ArrayList<>();
    if (symbols != null) {
      for (int id = 0; id < publishedSymbols; id++) {
        stored.add(symbols.current().utf8(id));
      }
      stored.add(("unpublished " + publishedSymbols).getBytes(StandardCharsets.UTF_8));
    }
    return stored;
  }

  private TableSpec spec(String table) {
    List<TableSpec.Column> columns = new ArrayList<>();
    TableSpec.Builder sink = TableSpec.builder(table);
    for (Map.Entry<String, QwpType> column : Rows.columns(extras.get(table))) {
      columns.add(TableSpec.Column.of(column.getKey(), column.getValue(), TableSpec.Origin.SPARSE));
      sink.column(column.getKey(), column.getValue());
    }
    sink.designated("ts", QwpType.TIMESTAMP);
    return switch (kind) {
      case PLAIN -> TableSpec.leftToServer(table, columns, QwpType.TIMESTAMP);
      case APPEND -> sink.onMissing(OnMissingTable.FAIL).build();
      case KEYED ->
          sink.onMissing(OnMissingTable.CREATE)
              .dedupKeys(List.of("n"))
              .updateKeys(List.of("ts", "n"))
              .build();
    };
  }

  /** Publishes frames, unless the writer is closing or has failed. */
  void write(String table, int count, String wanted, LongUnaryOperator times) {
    if (closingSince >= 0 || loop.hasEnded()) {
      return;
    }
    String extra = kind == Kind.PLAIN ? wanted : wanted.split(":", -1)[0]; // a query has one schema
    require(table, extra);
    if (order != null) {
      order.begin(new Stamp(1, world.batch, world.batch));
    }
    for (int i = 0; i < count; i++) {
      long first = world.nextRows();
      publish(new Frame(table, first, extra), times.applyAsLong(first), frames.size());
    }
  }

  /** Publishes frames as {@code HeldFrames} does. All earlier ones must be acknowledged. */
  Transaction begin(List<Frame> held) {
    transaction = new Transaction(frames.size(), frames.size() + held.size() - 1, loop::wake);
    symbols.retire(frames.size());
    publishedSymbols = 0;
    held.forEach(frame -> require(frame.table, frame.extra));
    held.forEach(frame -> publish(frame, Rows.time(frame.first), transaction.last()));
    return transaction;
  }

  private void require(String table, String extra) {
    if (extras.computeIfAbsent(table, key -> new TreeSet<>()).add(extra)) {
      loop.check.require(spec(table));
    }
  }

  private void publish(Frame frame, long time, long acknowledgedWith) {
    TableBlock block = new TableBlock(frame.table, symbols.current(), 127);
    for (long n = frame.first; n < frame.first + Rows.PER_FRAME; n++) {
      world.oracle.written(Rows.add(block, n, frame.extra, time), frame.table, number, world.batch);
    }
    int end = symbols.current().size();
    int start = symbols.inEachFrame() ? 0 : publishedSymbols;
    encoder.encode(block, 0, block.rows(), symbols.current(), start, end);
    publishedSymbols = end;
    loop.check.expect(frame.table, acknowledgedWith, time);
    if (order != null) {
      order.add(frames.size(), frame.table, time, time);
    }
    frames.add(frame.first);
    try {
      ring.append(encoder.array(), 0, encoder.length(), -1, () -> "");
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  /** A slot is opened again with one dictionary, so only a writer that never is gets a second. */
  void retireSymbols() {
    if (!world.history.has(Verb.CLOSE, Verb.CRASH) && publishedSymbols > 0) {
      symbols.retire(frames.size());
      publishedSymbols = 0;
    }
  }

  Set<String> tables() {
    return extras.keySet();
  }

  /** Whether it has given a column two types, so that the second must wait for the first. */
  boolean hasMixedTypes() {
    return extras.values().stream().anyMatch(columns -> columns.contains("w:float"));
  }

  boolean isDrained() {
    return ring.ackedFsn() >= ring.publishedFsn();
  }

  boolean isClosing() {
    return closingSince >= 0;
  }

  /** Waits for the acknowledgements for at most so long, and then stops the loop. */
  void drainAndClose(long nanos) {
    if (closingSince < 0 && !loop.hasEnded()) {
      closingSince = world.time.now();
      SimLoop closing = loop;
      world.time.after(isDrained() ? 0 : nanos, () -> stop(closing));
    }
  }

  private void stop(SimLoop closing) {
    if (loop == closing && !stopped) {
      stopped = true;
      loop.stop();
    }
  }

  private void afterStep() {
    for (; checked <= ring.ackedFsn(); checked++) {
      for (int row = 0; row < Rows.PER_FRAME; row++) {
        world.oracle.released(frames.get(checked) + row);
      }
    }
    SimLoop current = loop;
    if (order != null && current.machine.state().isFinal()) {
      leaveOrder();
    }
    if (current.machine.state() == State.STOPPED) {
      world.time.after(
          REOPEN_NANOS,
          () -> {
            if (loop == current) {
              open(process);
            }
          });
    } else if (closingSince >= 0 && isDrained()) {
      stop(current);
    }
    onStep.run();
  }

  /** A slot that has stopped is soon opened again. One that has failed is out of reach. */
  private void leaveOrder() {
    order.leave();
    if (loop.failure != null) {
      process.halted.add(name);
    }
    process.reportSlots();
  }

  @Override
  public void close() {
    ring.close();
  }
}
