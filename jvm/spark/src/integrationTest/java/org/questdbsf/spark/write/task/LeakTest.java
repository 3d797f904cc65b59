package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.Await;
import org.questdbsf.spark.TestSpark;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.RunId;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.store.SlotLogs;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.Planned;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.testserver.CutRule;
import org.questdbsf.testserver.TestServer;

/** Replaced lanes and reconnects leak no threads or descriptors. */
@ExtendWith(TestSpark.class)
class LeakTest {
  private static final TestServer SERVER = TestSpark.SERVER;
  private static final StructType SCHEMA = StructType.fromDDL("id bigint, ts timestamp");

  private final LanePools pools = new LanePools(EngineContext.shared(), SlotLogs::new);

  @AfterEach
  void close() {
    pools.close();
  }

  private static LaneSettings settings(String table) {
    SfOptions options =
        SfOptions.of(
            Map.of(
                "addr", "127.0.0.1:" + SERVER.port(),
                "table", table,
                "timestamp", "ts",
                "reconnect_initial_backoff_millis", "1",
                "reconnect_max_backoff_millis", "5",
                "max_lanes", "2"));
    RowPlan plan = SchemaCheck.plan(options, SCHEMA, null);
    return Planned.settings(options, plan, true, new RunId("leak", 1), "leak");
  }

  private static void write(SfDataWriter writer, long id) throws Exception {
    InternalRow row = new GenericInternalRow(new Object[] {id, 1_600_000_000_000_000L + id});
    writer.write(row);
  }

  @Test
  @Tag("nightly")
  void lanesThatAreReplacedAndReconnectsLeaveNothing() throws Exception {
    SERVER.sql("CREATE TABLE leak_t (id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL");
    LaneSettings settings = settings("leak_t");
    commitOne(settings, 0);
    Held before = Held.now();
    for (int i = 1; i <= 50; i++) {
      SfDataWriter writer = Writers.of(pools, settings, SCHEMA, i, i);
      write(writer, i);
      writer.abort();
      writer.close();
      commitOne(settings, 1000 + i);
    }
    for (int i = 0; i < 200; i++) {
      // Cut before the message is acknowledged: it goes out again on the next connection.
      SERVER.script().drop(new CutRule(0, null, 1, 1));
      commitOne(settings, 2000 + i);
    }
    SERVER.script().reset();
    commitOne(settings, 3000);
    assertTrue(pools.reported().value(SfMetric.RECONNECTS_SUCCEEDED) >= 100, "reconnects");
    before.assertNothingGained();
  }

  private void commitOne(LaneSettings settings, long id) throws Exception {
    SfDataWriter writer = Writers.of(pools, settings, SCHEMA, id, id);
    write(writer, id);
    writer.commit();
    writer.close();
  }

  /** Threads by kind, and open descriptors, of this JVM, server and all. */
  private record Held(Map<String, Integer> threads, long descriptors) {
    static Held now() {
      Map<String, Integer> threads = new TreeMap<>();
      for (Thread thread : Thread.getAllStackTraces().keySet()) {
        if (thread.getName().matches("questdb-sf-(?!testserver).*")) {
          threads.merge(thread.getName().replaceAll("[0-9]+", "N"), 1, Integer::sum);
        }
      }
      return new Held(threads, countDescriptors());
    }

    /**
     * Pollers, and sockets to the server that the near end has not closed. The server is in this
     * JVM, so that its own sockets and files must not be counted.
     */
    private static long countDescriptors() {
      try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"));
          Stream<String> sockets = Stream.concat(sockets("tcp"), sockets("tcp6"))) {
        return descriptors.filter(Held::isPoller).count()
            + sockets.filter(Held::isOpenToServer).count();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    /** If the host has IPv6, Java's sockets are listed in tcp6, also those to 127.0.0.1. */
    private static Stream<String> sockets(String protocol) throws IOException {
      Path table = Path.of("/proc/net", protocol);
      return Files.exists(table) ? Files.lines(table) : Stream.empty();
    }

    private static boolean isPoller(Path descriptor) {
      try {
        return Files.readSymbolicLink(descriptor).toString().startsWith("anon_inode:");
      } catch (IOException e) {
        return false; // closed meanwhile
      }
    }

    /** Of /proc/net/tcp: number, local, remote, state (01 established, 08 close wait). */
    private static boolean isOpenToServer(String line) {
      String[] columns = line.strip().split("\\s+");
      boolean held = columns[3].equals("01") || columns[3].equals("08");
      return held && columns[2].endsWith(String.format(":%04X", SERVER.port()));
    }

    void assertNothingGained() throws InterruptedException {
      List<String> gained = new ArrayList<>();
      Await.until(
          () -> "no thread or descriptor more than before: " + this + ", gained " + gained,
          () -> {
            Held now = now();
            gained.clear();
            now.threads.forEach((name, count) -> {
              if (count > threads.getOrDefault(name, 0)) {
                gained.add(name + " " + count);
              }
            });
            if (now.descriptors > descriptors + 4) {
              gained.add("descriptors " + now.descriptors);
            }
            return gained.isEmpty();
          });
    }
  }
}
