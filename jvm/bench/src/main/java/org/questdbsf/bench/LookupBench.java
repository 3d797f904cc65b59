package org.questdbsf.bench;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.questdbsf.admission.TableCheck;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.admission.TableWatch;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.QwpType;

/**
 * Measures how many queries per second a JVM's lanes send to detect table changes. Compares one
 * lane with 64 against a stub server and prints one JSON line.
 */
public final class LookupBench {
  private static final int LANES = 64;
  private static final int TABLES = 10;
  private static final long NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long SETTLING_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long FRAME_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

  /** The traffic pattern that triggers a lane's table queries. */
  private enum Load {
    /** Frames are always in flight. */
    BUSY,
    /** Each frame is acknowledged before the next is sent. */
    QUIET,
    /** Every ack is inconclusive and needs a query to confirm it. */
    OPEN
  }

  private final AtomicLong queries = new AtomicLong();
  private final ExecutorService serving = Executors.newCachedThreadPool();
  private final HttpServer server;
  private final Endpoint endpoint;

  private LookupBench() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/exec", this::answer);
    server.setExecutor(serving);
    server.start();
    endpoint = new Endpoint("127.0.0.1", server.getAddress().getPort());
  }

  private void answer(HttpExchange exchange) throws IOException {
    queries.incrementAndGet();
    String sql = exchange.getRequestURI().getQuery().replace('+', ' ');
    StringJoiner rows = new StringJoiner(",", "],\"dataset\":[", "]}");
    String[] questions = sql.split(" UNION ALL ");
    for (int n = 0; n < questions.length; n++) {
      if (questions[n].contains("table_columns")) {
        rows.add("[" + n + ",\"ts\",\"TIMESTAMP\",false]");
      }
      for (int i = 0; questions[n].contains("FROM tables()") && i < TABLES; i++) {
        rows.add("[%s,\"%s\",\"%s/d/T/DAY/true/0/HOUR/ts/false\",false]".formatted(n, table(i), i));
      }
    }
    String columns = columns("question", "name", "value", "flag");
    byte[] body = ("{\"columns\":[" + columns + rows).getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(200, body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  private static String columns(String... names) {
    StringJoiner all = new StringJoiner(",");
    for (String name : names) {
      all.add("{\"name\":\"" + name + "\",\"type\":\"STRING\"}");
    }
    return all.toString();
  }

  private static String table(int i) {
    return "table_" + i + "_";
  }

  private TableWatch admitted() throws Exception {
    SenderConfig config = SenderConfig.parse("ws::addr=" + endpoint);
    TableCheck check = new TableCheck(new SqlOverHttp(config.connectSettings()));
    for (int i = 0; i < TABLES; i++) {
      check.require(TableSpec.builder(table(i)).designated("ts", QwpType.TIMESTAMP).build());
      check.expect(table(i), 0, Long.MAX_VALUE);
    }
    return check.admit(endpoint);
  }

  /** Returns the total queries per second for the given number of lanes. */
  private double run(int lanes, Load load) throws Exception {
    List<TableWatch> checks = new ArrayList<>();
    for (int i = 0; i < lanes; i++) {
      checks.add(admitted());
    }
    final long end = System.nanoTime() + SETTLING_NANOS + NANOS;
    ExecutorService threads = Executors.newFixedThreadPool(lanes);
    List<Callable<Void>> all = new ArrayList<>();
    for (TableWatch check : checks) {
      all.add(() -> {
        while (System.nanoTime() - end < 0) {
          lookUp(check, load);
          LockSupport.parkNanos(FRAME_NANOS);
        }
        return null;
      });
    }
    List<Future<Void>> running = new ArrayList<>();
    all.forEach(lane -> running.add(threads.submit(lane)));
    TimeUnit.NANOSECONDS.sleep(SETTLING_NANOS);
    final long before = queries.get();
    for (Future<Void> lane : running) {
      lane.get();
    }
    threads.shutdown();
    return (queries.get() - before) * 1e9 / NANOS;
  }

  private void lookUp(TableWatch watch, Load load) throws Exception {
    long now = System.nanoTime();
    boolean quiet = load == Load.QUIET;
    OptionalLong since =
        load == Load.OPEN ? OptionalLong.of(now) : watch.dueSince(null, quiet, now);
    if (since.isPresent()) {
      var query = new TableWatch.Query(since.getAsLong(), true, Set.of());
      watch.request(query, now).perform().apply(System.nanoTime());
    }
  }

  private void measure(PrintStream out) throws Exception {
    StringJoiner loads = new StringJoiner(", ", "{", "}");
    for (Load load : Load.values()) {
      double one = run(1, load);
      double many = run(LANES, load);
      loads.add(
          String.format(
              "\"%s\": {\"lanes_1\": %.1f, \"lanes_%d\": %.1f, \"ratio\": %.2f}",
              load.name().toLowerCase(Locale.ROOT), one, LANES, many, many / one));
    }
    out.println("{\"looks_per_second\": " + loads + "}");
    server.stop(0);
    serving.shutdown();
  }

  /** Runs the benchmark. */
  public static void main(String[] args) throws Exception {
    new LookupBench().measure(System.out);
  }
}
