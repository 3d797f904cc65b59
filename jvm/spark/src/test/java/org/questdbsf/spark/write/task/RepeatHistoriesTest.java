package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.spark.write.task.ExactWrite.HELD;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.commons.io.FileUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.exact.BatchHistory;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.store.SlotLogs;
import org.questdbsf.spark.write.history.CommitHistory;
import org.questdbsf.spark.write.pool.LanePools;
import org.questdbsf.spark.write.task.ExactWrite.Target;
import org.questdbsf.testserver.TestServer;
import org.questdbsf.testserver.TestServerOptions;

/**
 * Seeded histories of a stream, a scheduled job, an operator and a feed on one table. After each
 * step, the table must equal the model. A write may only ask its user if it has a reason to.
 */
@Timeout(300)
class RepeatHistoriesTest {
  private static final int STEPS = 60;

  private final LanePools pools = new LanePools(EngineContext.shared(), SlotLogs::new);
  private final ScheduledExecutorService feed = Executors.newSingleThreadScheduledExecutor();
  private final List<Load> loads = new ArrayList<>();
  private final List<Load> files = new ArrayList<>(); // by micro-batch
  private final Map<Load, String> applications = new HashMap<>();
  private final Set<Load> disturbed = new HashSet<>();
  private Map<String, Integer> model = new HashMap<>();
  private Map<String, Integer> backup;
  private SplittableRandom random;
  private TestServer server;
  private Checkpoint checkpoint;
  @TempDir Path home;

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("histories", 1));
  }

  @AfterEach
  synchronized void stop() {
    feed.shutdown();
    pools.close();
    server.close();
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theTableEqualsTheModel(long seed) throws Exception {
    random = new SplittableRandom(seed);
    checkpoint = new Checkpoint(home.resolve("checkpoint"));
    server = TestServer.start(TestServerOptions.defaults().withRoot(home.resolve("db")));
    server.sql("CREATE TABLE t " + Load.COLUMNS);
    var fed = feed.scheduleWithFixedDelay(this::feedRow, 0, 20, TimeUnit.MILLISECONDS);
    runJob(newLoad());
    runStream(0, /* isReplanned= */ true);
    for (int step = 1; step <= STEPS; step++) {
      String done = step % (STEPS / 3) == STEPS / 6 ? restart(step / (STEPS / 3)) : act();
      server.awaitApplied("t");
      assertEquals(
          model,
          server.query("SELECT who, count() FROM t WHERE who != 'feed'").stream()
              .collect(
                  Collectors.toMap(row -> row[0].toString(), row -> ((Long) row[1]).intValue())),
          "step %s: %s".formatted(step, done));
    }
    assertTrue(fed.cancel(false), "the feed has failed");
  }

  /** Its rows lie between those of the loads. */
  private synchronized void feedRow() {
    long time = (20_000 + System.nanoTime() % 40) * Load.DAY + 1;
    server.sql("INSERT INTO t VALUES (%sL, 'feed', 0, 0, 0, 0)".formatted(time));
  }

  private String act() throws Exception {
    Load any = loads.get(random.nextInt(loads.size()));
    int kind = random.nextInt(16);
    switch (kind) {
      case 0, 1 -> runJob(newLoad());
      case 2, 3, 4, 5 -> runJob(applications.containsKey(any) ? any : loads.get(0));
      case 6 -> runStream(files.size(), true);
      case 7, 8 -> runStream(files.size() - 1, false);
      case 9 -> runStream(Math.max(0, files.size() - 2), true);
      case 10 -> { // the checkpoint is restored, and other files arrive
        files.subList(Math.max(0, files.size() - 2), files.size()).clear();
        runStream(files.size(), true);
      }
      case 11 -> {
        int rows = 1 + random.nextInt(Load.ROWS);
        server.sql(
            "UPDATE t SET v = v + 7 WHERE who = '%s' AND item < %s".formatted(any.shop(), rows));
        if (rows == Load.ROWS) { // beside a feed, another writer's rows could look the same
          disturbed.add(any);
        }
      }
      case 12, 13 -> {
        server.sql(any.drop("t", 2));
        model.remove(any.shop());
      }
      case 14 -> {
        server.sql(any.drop("t", 1));
        model.computeIfPresent(any.shop(), (shop, rows) -> Load.ROWS / 2);
        disturbed.add(any);
      }
      default -> {
        server.sql("TRUNCATE TABLE t");
        model.clear();
      }
    }
    return kind + " with " + any;
  }

  /** The first restart makes a backup, and the second restores it. */
  private synchronized String restart(int number) throws IOException {
    int port = server.port();
    server.close();
    if (number == 0) {
      FileUtils.copyDirectory(home.resolve("db").toFile(), home.resolve("backup").toFile());
      backup = new HashMap<>(model);
    } else if (number == 1) {
      FileUtils.deleteDirectory(home.resolve("db").toFile());
      FileUtils.moveDirectory(home.resolve("backup").toFile(), home.resolve("db").toFile());
      model = backup;
      disturbed.addAll(files);
    }
    var options = TestServerOptions.defaults().withRoot(home.resolve("db")).withPorts(port);
    server = TestServer.start(options);
    return "restart " + number;
  }

  private Load newLoad() {
    loads.add(new Load("s" + loads.size(), 20_000 + 2L * loads.size(), loads.size() * 10L));
    return loads.get(loads.size() - 1);
  }

  private Target target() {
    return new Target(pools, "127.0.0.1:" + server.port(), HELD, "table", "t");
  }

  private void runJob(Load load) throws Exception {
    String application = applications.computeIfAbsent(load, any -> "job");
    try {
      load.into(target())
          .commit(AppendKey.PLAIN.withVersion(application, load.day()), new BatchHistory());
    } catch (SfException e) { // the user keeps the table as it is
      assertEquals(ErrorCode.OUTCOME_UNKNOWN, e.code(), e::getMessage);
      assertTrue(disturbed.contains(load) && model.containsKey(load.shop()), e::getMessage);
    }
    model.putIfAbsent(load.shop(), Load.ROWS);
  }

  /** Starts the stream at a micro-batch, and runs it to the end of its input. */
  private void runStream(int first, boolean isReplanned) throws Exception {
    boolean isNew = first == files.size();
    if (isNew) {
      files.add(newLoad());
    }
    CommitHistory run = checkpoint.newRun();
    for (int batch = first; batch < files.size(); batch++) {
      Load load = files.get(batch);
      if (isReplanned) {
        checkpoint.plan(batch, "file " + batch);
      }
      try {
        commit(load, run, batch);
      } catch (SfException e) {
        assertEquals(ErrorCode.OUTCOME_UNKNOWN, e.code(), e::getMessage);
        boolean isStored = model.containsKey(load.shop());
        boolean isOfCheckpoint = checkpoint.answer(isStored).contains("checkpoint");
        assertTrue(disturbed.contains(load) || isNew && isOfCheckpoint, e::getMessage);
        if (isOfCheckpoint && !isStored) { // the user has given up the later micro-batches
          files.subList(batch + 1, files.size()).clear();
        }
        run = checkpoint.newRun();
        commit(load, run, batch);
      }
      model.putIfAbsent(load.shop(), Load.ROWS);
    }
  }

  private void commit(Load load, CommitHistory run, long batch) throws Exception {
    CommitHistory.Batch known = run.of(batch);
    load.into(target(), 1).commit(known.key(AppendKey.Kind.SINK, "query", 0), known.history());
  }
}
