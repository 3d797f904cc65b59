package org.questdbsf.testserver;

import io.netty.channel.nio.NioEventLoopGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.questdb.cairo.TableReader;
import io.questdb.cairo.TableToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A test fixture: a QWP endpoint in front of a real, embedded QuestDB.
 *
 * <p>Each port serves QWP at {@code /write/v4} and {@code /read/v1}, and control requests at {@code
 * /qwp/counters} and {@code /qwp/script}. It forwards everything else to the real server. All ports
 * share one database. Thread-safe.
 */
public final class TestServer implements AutoCloseable {
  private static final long AWAIT_SECONDS = 120;
  private static final long POLL_MILLIS = 10;
  private static final int LOOPS = 2;

  /** A session that adds a column can block for QuestDB's spin lock timeout of 30 s. */
  private static final long SESSION_END_SECONDS = 90;

  /** Starts the shared server on first use. */
  private static final class Shared {
    static final TestServer SERVER = start();

    static {
      Runtime.getRuntime().addShutdownHook(new Thread(SERVER::close));
    }
  }

  private final Path root;
  private final boolean temporary;
  private final QuestDb database;
  private final CounterFile counterFile;
  private final NioEventLoopGroup loops =
      new NioEventLoopGroup(LOOPS, new DefaultThreadFactory("questdb-sf-testserver-io", true));
  private final ExecutorService executor =
      Executors.newCachedThreadPool(new DefaultThreadFactory("questdb-sf-testserver", true));
  private final List<Front> fronts = new ArrayList<>();
  private final List<Script> scripts = new ArrayList<>();
  private final List<PortCounters> portCounters = new ArrayList<>();
  private boolean closed;

  private TestServer(TestServerOptions options, Path root) {
    this.root = root;
    this.temporary = options.root() == null;
    this.database = QuestDb.start(root);
    this.counterFile = new CounterFile(root);
  }

  /**
   * Starts the database and the ports; returns when all of them answer.
   *
   * @throws IllegalStateException if the database cannot start or a port cannot be bound
   */
  public static TestServer start(TestServerOptions options) {
    // QuestDB capitalizes the names of its variables in the JVM's locale. In Turkish it would miss
    // each one with an i, and listen on all addresses.
    Locale.setDefault(Locale.ROOT);
    SslContext tls = options.tls() == null ? null : options.tls().context();
    Path root;
    try {
      root =
          options.root() == null
              ? Files.createTempDirectory("questdb-sf-testserver")
              : Files.createDirectories(options.root());
    } catch (IOException e) {
      throw new IllegalStateException("cannot make the database root " + options.root(), e);
    }
    TestServer server = new TestServer(options, root);
    try {
      server.listen(options, tls);
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
    return server;
  }

  /** Starts with {@link TestServerOptions#defaults()}. */
  public static TestServer start() {
    return start(TestServerOptions.defaults());
  }

  /**
   * The one server of this JVM, with default options. It stops when the JVM exits; do not close it.
   * Use table names that no other test has, and reset the script afterwards.
   */
  public static TestServer shared() {
    return Shared.SERVER;
  }

  private void listen(TestServerOptions options, SslContext tls) {
    CredentialCheck credentials = new CredentialCheck(options);
    for (int number : options.ports()) {
      Script script = new Script(options.like());
      PortCounters counters = new PortCounters(counterFile);
      scripts.add(script);
      portCounters.add(counters);
      fronts.add(
          Front.listen(
              options.host(),
              number,
              loops,
              new PortContext(
                  script,
                  counters,
                  () -> countersJson(counters),
                  credentials,
                  tls,
                  database.httpPort(),
                  database.engine(),
                  executor)));
    }
  }

  private Map<String, Object> countersJson(PortCounters port) {
    Map<String, Object> json = counters().toJson();
    json.put("http_connections", httpConnections());
    json.put("http_requests", httpRequests());
    json.putAll(readCounters().toJson());
    Map<String, Object> thisPort = port.snapshot().toJson();
    thisPort.putAll(ReadCounters.total(List.of(port)).toJson());
    json.put("this_port", thisPort);
    Map<String, Object> tables = new LinkedHashMap<>();
    counterFile
        .tables()
        .forEach((table, rows) ->
            tables.put(
                table, Map.of("rows_received", rows.received(), "rows_acked", rows.acked())));
    json.put("tables", tables);
    return json;
  }

  /** The first port. */
  public int port() {
    return port(0);
  }

  /** The n-th port, from 0. */
  public int port(int n) {
    return fronts.get(n).port();
  }

  /** The real server's own HTTP port, on 127.0.0.1, without credentials or TLS. */
  public int httpPort() {
    return database.httpPort();
  }

  /** The real server's PostgreSQL port, on 127.0.0.1 (admin, quest). */
  public int pgPort() {
    return database.pgPort();
  }

  /** The database root. */
  public Path root() {
    return root;
  }

  /** The script of the first port. */
  public Script script() {
    return script(0);
  }

  /** The script of the n-th port, from 0. */
  public Script script(int n) {
    return scripts.get(n);
  }

  /** The counters of all ports combined. */
  public Counters counters() {
    return PortCounters.total(counterFile, portCounters);
  }

  /** The n-th port's counters since process start. None of them is durable. */
  public Counters counters(int n) {
    return portCounters.get(n).snapshot();
  }

  /** What all ports did on {@code /read/v1}. {@link #counters()} has only writing connections. */
  public ReadCounters readCounters() {
    return ReadCounters.total(portCounters);
  }

  /** The requests, such as SQL, that the ports have forwarded to the real server. */
  public long httpRequests() {
    return portCounters.stream().mapToLong(port -> port.httpRequests.get()).sum();
  }

  /** The connections that brought the {@link #httpRequests}. */
  public long httpConnections() {
    return portCounters.stream().mapToLong(port -> port.httpConnections.get()).sum();
  }

  /**
   * Runs one SQL statement and returns the JSON response of {@code /exec}.
   *
   * @throws IllegalArgumentException with the server's error if the statement fails
   */
  public String sql(String statement) {
    return new SqlClient(database.httpPort()).run(statement);
  }

  /**
   * Runs a query and returns its rows as JSON values: String, Long, Double, Boolean, List or null.
   * Timestamps are ISO strings. To read BINARY, use {@code base64(col, n)}.
   *
   * @throws IllegalArgumentException with the server's error if the query fails
   */
  public List<Object[]> query(String statement) {
    return new SqlClient(database.httpPort()).rows(statement);
  }

  /**
   * Waits until at least {@code rows} rows of the table are visible to SQL.
   *
   * @throws IllegalStateException after 30 s, with the last row count
   */
  public void awaitRows(String table, long rows) {
    await(
        () -> count(table) >= rows,
        () -> "table " + table + ": " + count(table) + " of " + rows + " rows");
  }

  /**
   * Waits until every transaction that the table has committed so far is visible to SQL. After an
   * acknowledgement and this wait, a count is exact and includes late duplicates.
   *
   * @throws IllegalStateException after 30 s, as for a table that is missing or suspended
   */
  public void awaitApplied(String table) {
    await(() -> isApplied(table), () -> "table " + table + ": missing or not applied");
  }

  private boolean isApplied(String table) {
    TableToken token = database.engine().getTableTokenIfExists(table);
    if (token == null) {
      return false;
    }
    long committed = database.engine().getTableSequencerAPI().lastTxn(token);
    // The server notes its progress a moment after the rows are visible, and that ends a
    // suspension.
    var tracker = database.engine().getTableSequencerAPI().getTxnTracker(token);
    try (TableReader reader = database.engine().getReader(token)) {
      return reader.getSeqTxn() >= committed
          && (committed == 0 || !tracker.isInitialised() || tracker.getWriterTxn() >= committed);
    }
  }

  private static void await(BooleanSupplier condition, Supplier<String> what) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(AWAIT_SECONDS);
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(what.get() + " after " + AWAIT_SECONDS + " s");
      }
      try {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while waiting for a table", e);
      }
    }
  }

  private long count(String table) {
    if (database.engine().getTableTokenIfExists(table) == null) {
      return 0;
    }
    return (Long) query("SELECT count() FROM \"" + table + "\"").get(0)[0];
  }

  /** Drops all connections, stops the database, and deletes the root if it is temporary. */
  @Override
  public synchronized void close() {
    if (closed) {
      return;
    }
    closed = true;
    counterFile.stopping();
    fronts.forEach(Front::close);
    loops.shutdownGracefully(0, 5, TimeUnit.SECONDS).awaitUninterruptibly();
    try (counterFile;
        database) {
      endSessions();
    }
    if (temporary) {
      deleteRoot();
    }
  }

  /** Sessions must end before QuestDB stops, or it complains about their open writers. */
  private void endSessions() {
    executor.shutdown();
    try {
      if (!executor.awaitTermination(SESSION_END_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException("a session does not end in " + SESSION_END_SECONDS + " s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void deleteRoot() {
    try (Stream<Path> paths = Files.walk(root)) {
      paths.sorted(Comparator.reverseOrder()).forEach(TestServer::delete);
    } catch (IOException e) {
      throw new UncheckedIOException("root " + root, e);
    }
  }

  private static void delete(Path path) {
    try {
      Files.delete(path);
    } catch (IOException e) {
      throw new UncheckedIOException("root", e);
    }
  }
}
