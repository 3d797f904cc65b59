package org.questdbsf.testserver;

import io.questdb.Bootstrap;
import io.questdb.BootstrapConfiguration;
import io.questdb.PropBootstrapConfiguration;
import io.questdb.ServerMain;
import io.questdb.cairo.CairoEngine;
import io.questdb.log.LogFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The embedded QuestDB. Serves only HTTP and PostgreSQL, on 127.0.0.1. */
final class QuestDb implements AutoCloseable {
  /**
   * Every listener that QuestDB has. These replace inherited variables, and a variable outranks
   * server.conf. HTTP's address has two names, of which this one wins.
   */
  private static final Map<String, String> LISTENERS =
      Map.ofEntries(
          Map.entry("QDB_HTTP_ENABLED", "true"),
          Map.entry("QDB_HTTP_NET_BIND_TO", "127.0.0.1:0"),
          Map.entry("QDB_PG_ENABLED", "true"),
          Map.entry(
              "QDB_PG_NET_BIND_TO",
              "127.0.0.1:" + Integer.getInteger("questdbsf.testserver.pgPort", 0)),
          Map.entry("QDB_HTTP_MIN_ENABLED", "false"),
          Map.entry("QDB_LINE_TCP_ENABLED", "false"),
          Map.entry("QDB_LINE_UDP_ENABLED", "false"),
          Map.entry("QDB_QWP_UDP_ENABLED", "false"));

  /** Cuts startup from five seconds to one and keeps stdout free for the ready line. */
  private static final Map<String, String> SETTINGS =
      Map.ofEntries(
          Map.entry("QDB_TELEMETRY_ENABLED", "false"),
          // Without this, QuestDB still creates sys.telemetry_wal and keeps its writer open.
          Map.entry("QDB_TELEMETRY_DISABLE_COMPLETELY", "true"),
          Map.entry("QDB_METRICS_ENABLED", "false"),
          // Allows ALTER TABLE .. SUSPEND WAL, which tests of suspended tables need.
          Map.entry("QDB_DEV_MODE_ENABLED", "true"),
          Map.entry("QDB_SHARED_NETWORK_WORKER_COUNT", "1"),
          Map.entry("QDB_SHARED_QUERY_WORKER_COUNT", "1"),
          Map.entry("QDB_SHARED_WRITE_WORKER_COUNT", "1"),
          Map.entry("QDB_MAT_VIEW_REFRESH_WORKER_COUNT", "1"),
          // Each wake-up of an idle worker costs CPU. Only HTTP and WAL apply must react quickly.
          Map.entry("QDB_HTTP_WORKER_COUNT", "1"),
          Map.entry("QDB_SHARED_WORKER_SLEEP_TIMEOUT", "100"),
          Map.entry("QDB_MAT_VIEW_REFRESH_WORKER_SLEEP_TIMEOUT", "100"),
          Map.entry("QDB_EXPORT_WORKER_COUNT", "0"),
          Map.entry("QDB_VIEW_COMPILER_WORKER_COUNT", "0"),
          Map.entry("QDB_WAL_APPLY_WORKER_COUNT", "1"),
          // An idle WalWriter holds about 15 descriptors.
          Map.entry("QDB_CAIRO_WAL_INACTIVE_WRITER_TTL", "10000"),
          // Cached metadata that outlasts a renamed table's log reopens it under its old name.
          Map.entry("QDB_CAIRO_INACTIVE_READER_TTL", "10000"),
          Map.entry("QDB_CAIRO_IDLE_CHECK_INTERVAL", "5000"),
          // After a kill during ADD COLUMN, queries must wait until the table is repaired.
          Map.entry("QDB_CAIRO_SPIN_LOCK_TIMEOUT", "30000"));

  private static final String LOG_CONF =
      """
      writers=file
      w.file.class=io.questdb.log.LogFileWriter
      w.file.location=${log.dir}/questdb.log
      w.file.level=ERROR,CRITICAL,ADVISORY
      """;

  private final ServerMain server;

  private QuestDb(ServerMain server) {
    this.server = server;
  }

  /** Starts QuestDB on this root. Throws {@link IllegalStateException} if that fails. */
  static QuestDb start(Path root) {
    try {
      Files.createDirectories(root.resolve("conf"));
      Path logConf = root.resolve("conf").resolve("log.conf");
      if (!Files.exists(logConf)) {
        Files.writeString(logConf, LOG_CONF);
      }
    } catch (IOException e) {
      throw new IllegalStateException("cannot write in the database root " + root, e);
    }
    // QuestDB has one logger per JVM, configured from the first root that it sees.
    LogFactory.configureRootDir(root.toString());
    Map<String, String> env = new HashMap<>(System.getenv());
    env.putAll(LISTENERS);
    env.putAll(SETTINGS);
    // By default QuestDB allocates up to 16 MiB for each column file.
    for (String file : List.of("WRITER_DATA", "WRITER_DATA_INDEX_VALUE", "WAL_WRITER_DATA")) {
      env.putIfAbsent("QDB_CAIRO_" + file + "_APPEND_PAGE_SIZE", "65536");
    }
    // By default an idle worker spins after each job, which starves the tests of CPU.
    for (String pool : List.of("HTTP", "SHARED", "WAL_APPLY", "MAT_VIEW_REFRESH")) {
      env.put("QDB_" + pool + "_WORKER_YIELD_THRESHOLD", "1");
      env.put("QDB_" + pool + "_WORKER_NAP_THRESHOLD", "2");
      env.put("QDB_" + pool + "_WORKER_SLEEP_THRESHOLD", "10");
    }
    String[] arguments = Bootstrap.getServerMainArgs(root.toString());
    ServerMain server = new ServerMain(new Bootstrap(configuration(env), arguments));
    try {
      server.start();
    } catch (RuntimeException e) {
      server.close();
      throw new IllegalStateException("QuestDB does not start on root " + root, e);
    }
    return new QuestDb(server);
  }

  private static BootstrapConfiguration configuration(Map<String, String> env) {
    return new PropBootstrapConfiguration() {
      @Override
      public Map<String, String> getEnv() {
        return env;
      }

      // Unpacking the web console writes 12 MB into each new root, and few tests need it.
      @Override
      public boolean useSite() {
        return !Boolean.getBoolean("questdbsf.testserver.noConsole");
      }
    };
  }

  CairoEngine engine() {
    return server.getEngine();
  }

  int httpPort() {
    return server.getHttpServerPort();
  }

  int pgPort() {
    return server.getPgWireServerPort();
  }

  @Override
  public void close() {
    server.close();
  }
}
