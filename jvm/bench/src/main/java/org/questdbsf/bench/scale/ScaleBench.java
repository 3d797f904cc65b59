package org.questdbsf.bench.scale;

import static java.time.temporal.ChronoUnit.MICROS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.ConnectionBudget;
import org.questdbsf.sender.Sender;
import org.questdbsf.sender.SenderBuilder;

/**
 * Measures one curve for each thing that can grow. A lane is a {@link Sender}, and the lanes of a
 * case share an engine context, as those of an executor do. Prints a table, then one JSON line.
 */
public final class ScaleBench {
  private static final int BATCHES = 5;
  private static final int TURNS = 22;
  private static final int LANE_ROWS = 1000;
  private static final int TABLE_ROWS = 10;
  private static final int SYMBOL_ROWS = 200_000;
  private static final long ACK_MILLIS = 120_000;

  @FunctionalInterface
  private interface Case {
    Map<String, Long> measure(int size) throws Exception;
  }

  /** The first case of a curve runs cold, so one of size {@code warmUp} comes before it. */
  private record Curve(String name, Case work, int warmUp, List<Integer> sizes) {}

  /** What each lane writes in each batch: rows that take turns among tables and symbols. */
  private record Load(int lanes, boolean onDisk, List<String> tables, int symbols, int rows) {}

  private final ServerProcess server;
  private final Path directory;
  private final List<String> tables = new ArrayList<>();
  private long time;

  private ScaleBench(ServerProcess server, Path directory) {
    this.server = server;
    this.directory = directory;
  }

  private List<Curve> curves() {
    return List.of(
        new Curve("lanes_ack", n -> lanes(n, false), 16, List.of(1, 8, 64)),
        new Curve("lanes_store", n -> lanes(n, true), 16, List.of(1, 8, 64)),
        new Curve("tables", this::tables, 100, List.of(1, 10, 100, 1000)),
        new Curve("shared_tables", this::sharedTables, 10, List.of(1000)),
        new Curve("turns", this::turns, 10_000, List.of(10, 200_000)),
        new Curve("symbols", this::symbols, 10_000, List.of(10, 1000, 100_000, 1_000_000)),
        new Curve("recovery_mb", this::recovery, 100, List.of(100, 1000)));
  }

  private Map<String, Long> lanes(int count, boolean onDisk) throws Exception {
    return write(new Load(count, onDisk, existing(1), 10, LANE_ROWS));
  }

  private Map<String, Long> tables(int count) throws Exception {
    return write(new Load(1, true, existing(count), 10, count * TABLE_ROWS));
  }

  /**
   * The first batch of eight lanes into the same tables. They take turns on one connection, because
   * a server holds some ten files open for each table of each connection.
   */
  private Map<String, Long> sharedTables(int count) throws Exception {
    Load load = new Load(8, false, existing(count), 10, count);
    List<Sender> lanes = new ArrayList<>();
    try (Meter meter = new Meter(server)) {
      try {
        for (int i = 0; i < load.lanes; i++) {
          lanes.add(takingTurns(meter));
        }
        for (Sender lane : lanes) {
          publish(lane, load, 0);
        }
        for (Sender lane : lanes) {
          drain(lane);
        }
        meter.firstBatchDone();
        return meter.read((long) load.lanes * load.rows);
      } finally {
        lanes.forEach(Sender::discard);
      }
    }
  }

  private Sender takingTurns(Meter meter) throws InterruptedException {
    ConnectionBudget one = new ConnectionBudget(3, 1);
    // At the default limit, 200,000 symbols would begin a new dictionary.
    String keys = "initial_connect_retry=async;max_symbols_per_slot=250000;";
    return builder(meter, keys).connections(() -> one).build();
  }

  /**
   * Two lanes share one connection, so each small batch begins with a new connection and its
   * dictionary. Adds the median time from a flush to its acknowledgement.
   */
  private Map<String, Long> turns(int symbols) throws Exception {
    Load first = new Load(2, false, existing(1), symbols, symbols);
    Load small = new Load(2, false, existing(1), symbols, TABLE_ROWS);
    try (Meter meter = new Meter(server);
        Sender a = takingTurns(meter);
        Sender b = takingTurns(meter)) {
      long[] nanos = new long[TURNS];
      for (int turn = 0; turn < TURNS; turn++) {
        Sender lane = turn % 2 == 0 ? a : b;
        long began = System.nanoTime();
        publish(lane, turn < 2 ? first : small, 0);
        drain(lane);
        nanos[turn] = System.nanoTime() - began;
      }
      Arrays.sort(nanos);
      Map<String, Long> figures = meter.read(2L * symbols + (TURNS - 2L) * TABLE_ROWS);
      figures.put("turn_ms", nanos[TURNS / 2] / 1_000_000);
      return figures;
    }
  }

  private static void drain(Sender lane) throws InterruptedException {
    if (!lane.drain(ACK_MILLIS)) {
      throw new IllegalStateException("no acknowledgement; the lane is " + lane.state());
    }
  }

  private Map<String, Long> symbols(int count) throws Exception {
    return write(new Load(1, true, existing(1), count, SYMBOL_ROWS));
  }

  private List<String> existing(int count) throws IOException {
    while (tables.size() < count) {
      String table = "table_" + tables.size();
      server.run(
          "CREATE TABLE %s (s SYMBOL, n LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
              .formatted(table));
      tables.add(table);
    }
    return List.copyOf(tables.subList(0, count));
  }

  /** Writes batches as a stream does: the next begins when all lanes are acknowledged. */
  private Map<String, Long> write(Load load) throws Exception {
    List<Sender> lanes = new ArrayList<>();
    try (Meter meter = new Meter(server)) {
      try {
        for (int i = 0; i < load.lanes; i++) {
          String slot = load.onDisk ? slot("lane-" + i) : "";
          lanes.add(builder(meter, slot + "initial_connect_retry=on;").build());
        }
        for (int batch = 0; batch < BATCHES; batch++) {
          for (Sender lane : lanes) {
            publish(lane, load, batch * load.rows);
          }
          for (Sender lane : lanes) {
            drain(lane);
          }
          if (batch == 0) {
            meter.firstBatchDone();
          }
        }
        return meter.read((long) BATCHES * load.lanes * load.rows);
      } finally {
        lanes.forEach(Sender::discard);
      }
    }
  }

  private void publish(Sender lane, Load load, int first) throws InterruptedException {
    for (int row = first; row < first + load.rows; row++) {
      lane.table(load.tables.get(row % load.tables.size()))
          .symbol("s", "symbol-" + row % load.symbols)
          .longColumn("n", row)
          .at(time++, MICROS);
    }
    lane.flush();
  }

  /** Measures only the opening of a full slot, which reads and checks all of it. */
  private Map<String, Long> recovery(int megabytes) throws Exception {
    String text = "x".repeat(200);
    long published;
    try (Meter meter = new Meter(server);
        Sender sender = heldBack(meter)) {
      while (sender.counters().unackedBytes() < megabytes * 1_000_000L) {
        for (int row = 0; row < 100; row++) {
          sender.table("held").symbol("s", "a").stringColumn("text", text).at(time++, MICROS);
        }
        sender.flush();
      }
      published = sender.publishedFsn();
    }
    try (Meter meter = new Meter(server);
        Sender sender = heldBack(meter)) {
      if (sender.publishedFsn() != published || sender.ackedFsn() != -1) {
        throw new IllegalStateException("the slot did not keep its frames");
      }
      return meter.read(0);
    } finally {
      delete(directory.resolve("slots"));
    }
  }

  /** A sender whose connection is never admitted, so its frames stay in the slot. */
  private Sender heldBack(Meter meter) throws InterruptedException {
    return builder(meter, slot("full") + "initial_connect_retry=async;")
        .admission((endpoint, lostAt, notices) -> {
          new CountDownLatch(1).await();
          return TableWatch.NONE;
        })
        .build();
  }

  private String slot(String id) {
    return "sf_dir=%s;sender_id=%s;drain_orphans=off;".formatted(directory.resolve("slots"), id);
  }

  private SenderBuilder builder(Meter meter, String keys) {
    String common =
        "ws::addr=" + server.address() + ";auto_flush=off;close_flush_timeout_millis=0;";
    return Sender.builder(SenderConfig.parse(common + keys)).context(meter.context());
  }

  private void measure(List<String> wanted) throws Exception {
    Map<String, Map<String, Long>> all = new LinkedHashMap<>();
    for (Curve curve : curves()) {
      if (wanted.isEmpty() || wanted.stream().anyMatch(curve.name::startsWith)) {
        curve.work.measure(curve.warmUp);
        for (int size : curve.sizes) {
          Map<String, Long> figures = curve.work.measure(size);
          if (size == curve.sizes.get(0)) {
            printRow("", figures.keySet());
          }
          printRow(curve.name + " " + size, figures.values());
          all.put(curve.name + "_" + size, figures);
        }
      }
    }
    if (all.isEmpty()) {
      List<String> names = curves().stream().map(Curve::name).toList();
      throw new IllegalArgumentException("no curve matches " + wanted + "; choose from " + names);
    }
    System.out.println(json(all));
  }

  private static void printRow(String name, Iterable<?> cells) {
    StringJoiner row = new StringJoiner("").add("%-18s".formatted(name));
    cells.forEach(cell -> row.add("%16s".formatted(cell)));
    System.out.println(row);
  }

  private static String json(Object value) {
    return value instanceof Map<?, ?> map
        ? map.entrySet().stream()
            .map(entry -> "\"" + entry.getKey() + "\": " + json(entry.getValue()))
            .collect(Collectors.joining(", ", "{", "}"))
        : value.toString();
  }

  private static void delete(Path directory) throws IOException {
    try (Stream<Path> paths = Files.walk(directory)) {
      for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(path);
      }
    }
  }

  /** Arguments: the test server's jar, a directory on a real disk, and any names of curves. */
  public static void main(String[] args) throws Exception {
    Path directory = Files.createTempDirectory(Files.createDirectories(Path.of(args[1])), "scale");
    try (ServerProcess server = new ServerProcess(Path.of(args[0]), directory)) {
      new ScaleBench(server, directory).measure(List.of(args).subList(2, args.length));
    } finally {
      delete(directory);
    }
  }
}
