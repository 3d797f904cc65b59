package org.questdbsf.spark.write.task;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.exact.AppendKey.Kind.SINK;
import static org.questdbsf.spark.write.task.ExactWrite.HELD;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.exact.BatchHistory;
import org.questdbsf.fixture.Database;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.write.history.CommitHistory;
import org.questdbsf.spark.write.task.CommitRelay.Fault;
import org.questdbsf.testserver.NackRule;

/** Appends of three groups, on a server that lets a connection hold 99 uncommitted rows. */
@Timeout(120)
class GroupedAppendTest extends ExactFixture {
  private static final int GROUP = 80;
  private static final List<Long> ROWS = values(0, 3 * GROUP);
  private static final long SPILLED = 0;

  @TempDir Path folder;

  @BeforeEach
  void lowerTheLimit() {
    server.script().maxUncommittedRows(100);
  }

  @AfterEach
  void dropOldTable() {
    server.sql("DROP TABLE IF EXISTS %s_old".formatted(table));
  }

  private ExactWrite grouped(long share, int connections, String... options) throws Exception {
    String[] all =
        Stream.concat(Stream.of("frame_rows", "20"), Stream.of(options)).toArray(String[]::new);
    return write(share, all).inGroups(folder, connections);
  }

  private ExactWrite append(String... options) throws Exception {
    return grouped(SPILLED, 10, options).task(values(0, 100)).task(values(100, ROWS.size()));
  }

  private long transactions() {
    String query = "SELECT count() FROM wal_transactions('%s') WHERE walId > 0";
    return (Long) server.query(query.formatted(table)).get(0)[0];
  }

  /** Runs an action each time that all groups are open, before the driver's last check. */
  private void beforeCommit(int times, Runnable action) {
    AtomicInteger left = new AtomicInteger(times);
    relay.requests =
        text -> {
          if (text.contains("%27grouped+") && left.getAndDecrement() > 0) {
            action.run();
          }
          return text;
        };
  }

  private CommitHistory firstRun() throws Exception {
    CommitHistory run = checkpoint.newRun();
    checkpoint.plan(0, "a");
    return run;
  }

  private long sink(CommitHistory run) throws Exception {
    return commit(append(), run, 0, SINK, 0);
  }

  @ParameterizedTest
  @ValueSource(longs = {HELD, SPILLED})
  void theAcceptedTasksAreStoredOnceWithoutStaging(long share) throws Exception {
    ExactWrite write =
        grouped(share, 10).task(values(0, 100)).lostTask(ROWS).task(values(100, ROWS.size()));
    write.commit();
    assertRows(ROWS);
    assertEquals(3, transactions());
    assertEquals(List.of(), temporaryTables(""));
    assertEquals(List.of(), List.of(folder.toFile().list()));
    assertTrue(write.counted(SfMetric.FRAMES_SENT) >= ROWS.size() / 20);
  }

  @ParameterizedTest
  @EnumSource
  void aSpoiledCommitOfTwoGroupsIsStoredOnceBesideIdenticalRows(Fault fault) throws Exception {
    insertCopies(ROWS);
    relay.faults.addAll(List.of(fault, fault));
    append().commit();
    relay.deliverDelayed();
    assertRows(ROWS, ROWS);
    assertEquals(4, transactions());
    assertEquals(fault == Fault.LOSE_ANSWER ? 0 : 1, temporaryTables("").size());
  }

  @Test
  void theLastTwoGroupsShareTheirRows() throws Exception {
    relay.faults.add(Fault.DROP);
    relay.meanwhile = () -> server.awaitRows(table, 60);
    grouped(SPILLED, 10).task(values(0, 120)).commit();
    assertRows(values(0, 120));
    assertEquals(2, transactions());
  }

  /** Its frames are too many for a task's result, but fit the driver's memory. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMediumAppendIsOneTransaction(boolean hasDisk) throws Exception {
    server.script().maxUncommittedRows(1_000_000);
    ExactWrite write = write(HELD).inGroups(hasDisk ? folder : folder.resolve("missing"), 10);
    write.task(values(0, 40_000));
    assertEquals(hasDisk, write.hasSpilled());
    assertEquals(List.of(), temporaryTables(""));
    write.commit();
    assertRows(values(0, 40_000));
    assertEquals(1, transactions());
  }

  @Test
  void anInterruptBetweenTheCommitsLetsTheOthersFollow() throws Exception {
    Thread writer = Thread.currentThread();
    relay.faults.add(Fault.DROP);
    relay.meanwhile = writer::interrupt;
    append().commit();
    assertTrue(Thread.interrupted());
    assertRows(ROWS);
  }

  @Test
  void aRejectedFrameLeavesNoGroup() throws Exception {
    server.script().nack(new NackRule(0x03, "no", table, 6, 1));
    assertFails(ErrorCode.SERVER_REJECTED, append()::commit);
    assertRows();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void groupsLeaveWhileTasksRunAndStayInvisible(boolean succeeds) throws Exception {
    server.script().maxUncommittedRows(1_000_000);
    String directory =
        server
            .query("SELECT directoryName FROM tables() WHERE table_name = '" + table + "'")
            .get(0)[0]
            .toString();
    ExactWrite write = write(SPILLED).inGroups(folder, 10).early().task(values(0, 1_000_001));
    Path wal = server.root().resolve("db/" + directory + "/wal1");
    Database.assertTrueEventually(() -> Files.exists(wal), "the first group's rows");
    write.task(List.of(1L));
    assertEquals(0, transactions());
    if (succeeds) {
      write.commit();
      server.awaitRows(table, 1_000_002);
    } else {
      write.abort();
    }
    assertEquals(succeeds ? 2 : 0, transactions());
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void fencedGroupsAreSentAgainAndThenStaged(int fences) throws Exception {
    AtomicInteger number = new AtomicInteger();
    beforeCommit(
        fences,
        () ->
            server.sql(
                "RENAME TABLE questdb_sf_begun TO questdb_sf_fenced_%s_of"
                    .formatted(number.incrementAndGet())));
    sink(firstRun());
    assertRows(ROWS);
    assertEquals(fences == 1 ? 3 : 1, transactions());
    assertEquals(ROWS.size(), sink(checkpoint.newRun()));
    assertRows(ROWS);
  }

  @Test
  void aColumnThatIsAddedAgainGetsItsValues() throws Exception {
    beforeCommit(
        1,
        () -> {
          server.sql("ALTER TABLE %s DROP COLUMN v".formatted(table));
          server.sql("ALTER TABLE %s ADD COLUMN v LONG".formatted(table));
        });
    sink(firstRun());
    assertRows(ROWS);
  }

  private void swap() {
    server.sql("RENAME TABLE %1$s TO %1$s_old".formatted(table));
    server.sql("CREATE TABLE " + table + " " + ExactWrite.COLUMNS);
  }

  @Test
  void aTableThatTakesTheNameGetsAllGroups() throws Exception {
    beforeCommit(1, this::swap);
    sink(firstRun());
    assertRows(ROWS);
    assertEquals(0L, server.query("SELECT count() FROM %s_old".formatted(table)).get(0)[0]);
  }

  @Test
  void aSwapBetweenTheCommitsFailsTheWrite() throws Exception {
    relay.faults.add(Fault.DROP);
    relay.meanwhile =
        () -> {
          server.awaitRows(table, 2 * GROUP);
          swap();
        };
    String error = assertFails(ErrorCode.OUTCOME_UNKNOWN, append()::commit).detail();
    assertTrue(error.contains("old table got 160 of the 240 rows"), error);
    assertRows();
    append().commit();
    assertRows(ROWS);
  }

  @Test
  void tooFewConnectionsStageTheWrite() throws Exception {
    grouped(SPILLED, 2).task(ROWS).commit();
    assertRows(ROWS);
    assertEquals(1, transactions());
    grouped(SPILLED, 3).task(ROWS).commit(); // the first write has returned its connections
    assertEquals(4, transactions());
    assertEquals(List.of(), temporaryTables(""));
  }

  @Test
  void aFullDiskStagesTheEarlierFramesToo() throws Exception {
    ExactWrite write = grouped(SPILLED, 10).task(values(0, 100));
    File full = folder.toFile();
    assertTrue(full.delete()); // a missing folder has no space
    write.task(values(100, ROWS.size())).commit();
    assertTrue(full.mkdir());
    assertRows(ROWS);
    assertEquals(1, transactions());
  }

  /** Returns the error of a driver that loses the server when so many rows are stored. */
  private String die(int storedRows, AppendKey.Kind kind, Fault fault) throws Exception {
    relay.faults.add(fault);
    relay.meanwhile =
        () -> {
          server.awaitRows(table, storedRows);
          relay.down(true);
        };
    ExactWrite dying = append("reconnect_max_duration_millis", "500");
    String error =
        assertFails(
                ErrorCode.OUTCOME_UNKNOWN,
                kind == SINK ? () -> commit(dying, firstRun(), 0, SINK, 0) : () -> version(dying))
            .detail();
    relay.down(false);
    return error;
  }

  private long version(ExactWrite write) throws InterruptedException {
    return write.commit(AppendKey.PLAIN.withVersion(stream, 1), new BatchHistory());
  }

  @Test
  void aRestartSkipsABatchWhoseLastAnswerWasLost() throws Exception {
    die(ROWS.size(), SINK, Fault.LOSE_ANSWER);
    assertEquals(ROWS.size(), sink(checkpoint.newRun()));
    assertRows(ROWS);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRestartAfterAPartOffersNoSkip(boolean removesThePart) throws Exception {
    String first = die(2 * GROUP, SINK, Fault.DELAY);
    assertTrue(first.contains("160 of the write's 240 rows, with timestamps from 2026"), first);
    assertTrue(first.contains("may have 80 more"), first);
    String second =
        assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(checkpoint.newRun())).detail();
    assertTrue(second.contains("160 of the write's 240 rows, with timestamps from 2026"), second);
    assertFalse(second.contains("skip") || second.contains("may have 80"), second);
    relay.deliverDelayed();
    checkpoint.answer(/* skips= */ true);
    assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> sink(checkpoint.newRun()));
    if (removesThePart) {
      delete("true");
    } else {
      checkpoint.answer(/* skips= */ false);
    }
    sink(checkpoint.newRun());
    assertEquals(ROWS.size(), sink(checkpoint.newRun()));
    server.awaitApplied(table);
    assertEquals(
        List.of((long) ROWS.size(), ROWS.size() + (removesThePart ? 0L : 2 * GROUP)),
        List.of(server.query("SELECT count_distinct(v), count() FROM " + table).get(0)));
  }

  @Test
  void aVersionIsNeitherSkippedNorRepeatedAfterAPart() throws Exception {
    die(2 * GROUP, AppendKey.Kind.VERSION, Fault.DROP);
    String error = assertFails(ErrorCode.OUTCOME_UNKNOWN, () -> version(append())).detail();
    assertTrue(error.contains("160 of the write's 240 rows"), error);
    delete("true");
    assertEquals(0, version(append()));
    assertEquals(ROWS.size(), version(append()));
    assertRows(ROWS);
  }

  /** The second run comes when the first has its marker, and has not sent its commits. */
  @Test
  void twoRunsOfOneVersionStoreItOnce() throws Exception {
    ExactWrite second =
        new ExactWrite(
                pools, "127.0.0.1:" + server.port(), SPILLED, "table", table, "frame_rows", "20")
            .inGroups(folder, 10)
            .task(ROWS);
    AtomicInteger checks = new AtomicInteger();
    relay.requests =
        text -> {
          if (text.contains("coalesce%28max%28sequencerTxn") && checks.incrementAndGet() == 1) {
            try {
              version(second);
            } catch (InterruptedException e) {
              throw new AssertionError(e);
            }
          }
          return text;
        };
    assertEquals(ROWS.size(), version(append()));
    assertRows(ROWS);
  }
}
