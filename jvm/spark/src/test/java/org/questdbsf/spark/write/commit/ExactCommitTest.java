package org.questdbsf.spark.write.commit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.questdbsf.spark.write.task.ExactWrite.HELD;
import static org.questdbsf.spark.write.task.ExactWrite.STAGED;

import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.write.task.CommitRelay.Fault;
import org.questdbsf.spark.write.task.ExactFixture;
import org.questdbsf.spark.write.task.ExactWrite;
import org.questdbsf.testserver.CutRule;
import org.questdbsf.testserver.NackRule;
import org.questdbsf.testserver.Release;

/** One exactly-once append, through the faults of its own process. */
@Timeout(120)
class ExactCommitTest extends ExactFixture {
  private static final List<Long> FIRST = List.of(1L, 1L, 2L, 3L, 3L, 3L);
  private static final List<Long> SECOND = List.of(9L, 3L, 4L);

  @ParameterizedTest
  @ValueSource(longs = {HELD, STAGED})
  void theAcceptedTasksAreOneTransaction(long share) throws Exception {
    ExactWrite write = write(share, "frame_rows", "2").task(FIRST).lostTask(SECOND).task(SECOND);
    assertRows();
    write.commit();
    assertRows(FIRST, SECOND);
    assertEquals(
        1L, server.query("SELECT count() FROM wal_transactions('%s')".formatted(table)).get(0)[0]);
    assertEquals(List.of(), temporaryTables(""));
  }

  @Test
  void aTaskAboveItsShareTakesTheOthersToTheStagingTable() throws Exception {
    write(2000).task(FIRST).task(values(100, 1100)).commit();
    assertRows(FIRST, values(100, 1100));
  }

  static Stream<Arguments> faults() {
    return Stream.of(Fault.values())
        .flatMap(fault -> Stream.of(Arguments.of(fault, HELD), Arguments.of(fault, STAGED)));
  }

  @ParameterizedTest
  @MethodSource("faults")
  void aSpoiledCommitIsStoredOnceBesideIdenticalRows(Fault fault, long share) throws Exception {
    insertCopies(FIRST);
    relay.faults.add(fault);
    relay.meanwhile = () -> insertCopies(share == HELD ? FIRST : SECOND);
    write(share).task(FIRST).commit();
    relay.deliverDelayed();
    assertRows(FIRST, FIRST, share == HELD ? FIRST : SECOND);
    assertEquals(share == HELD && fault != Fault.LOSE_ANSWER ? 1 : 0, temporaryTables("").size());
  }

  @Test
  void aFeedOfTheSameRowsDoesNotPassForALostInsert() throws Exception {
    relay.faults.add(Fault.DROP);
    relay.meanwhile = () -> FIRST.forEach(value -> insertCopies(List.of(value)));
    write(STAGED).task(FIRST).commit();
    assertRows(FIRST, FIRST);
  }

  @Test
  void aLoadOfTheSameRowsDoesNotPassForALostInsert() throws Exception {
    relay.faults.add(Fault.DROP);
    relay.meanwhile = () -> insertCopies(FIRST);
    write(STAGED).task(FIRST).commit();
    assertRows(FIRST, FIRST);
  }

  /** The statement has read its rows, and the table gets them only after the first comparison. */
  @Test
  void aSlowCommitIsAwaitedAndNotRepeated() throws Exception {
    AtomicInteger polls = new AtomicInteger();
    beginButDoNotCommit();
    relay.requests =
        text -> {
          if (text.contains("pg_postmaster_start_time") && polls.incrementAndGet() == 4) {
            insertCopies(FIRST);
          }
          return text;
        };
    write(STAGED).task(FIRST).commit();
    assertTrue(polls.get() >= 4);
    assertRows(FIRST);
  }

  @Test
  void aBegunInsertIsNotRepeatedBecauseItsRowsAreAbsent() throws Exception {
    beginButDoNotCommit();
    ExactWrite write = write(STAGED, "reconnect_max_duration_millis", "1000").task(FIRST);
    String error = assertFails(ErrorCode.OUTCOME_UNKNOWN, write::commit).detail();
    assertTrue(error.contains("may still commit"), error);
    assertRows();
  }

  @Test
  void aBegunInsertIsRepeatedAfterTheServerHasRestarted() throws Exception {
    beginButDoNotCommit();
    relay.requests = text -> text.replace("pg_postmaster_start_time", "systimestamp");
    write(STAGED).task(FIRST).commit();
    assertRows(FIRST);
  }

  private void beginButDoNotCommit() {
    relay.faults.add(Fault.DROP);
    relay.meanwhile = () -> server.query("SELECT * FROM " + temporaryTables("append").get(0));
  }

  /** Without {@code reader_pool()}, nothing shows that a statement has not begun. */
  @ParameterizedTest
  @EnumSource(names = {"LOSE_ANSWER", "DROP"})
  void aLostAnswerNeedsNoListOfReaders(Fault fault) throws Exception {
    relay.requests = text -> text.replace("reader_pool", "hidden_pool");
    relay.faults.add(fault);
    ExactWrite write = write(STAGED, "reconnect_max_duration_millis", "1000").task(FIRST);
    if (fault == Fault.DROP) {
      assertFails(ErrorCode.OUTCOME_UNKNOWN, write::commit);
      assertRows();
    } else {
      write.commit();
      assertRows(FIRST);
    }
  }

  @Test
  void anUnansweredInsertIsStoredOnceBesideALoadOfTheSameRows() throws Exception {
    relay.faults.add(Fault.LOSE_ANSWER);
    relay.meanwhile = () -> insertCopies(FIRST);
    write(STAGED).task(FIRST).commit();
    assertRows(FIRST, FIRST);
  }

  @Test
  void aCutBeforeTheCommitIsReplayedWithoutFence() throws Exception {
    ExactWrite write = write(HELD, "frame_rows", "2").task(FIRST);
    pools.closeLanes();
    server.script().drop(CutRule.drop(3));
    write.commit();
    assertRows(FIRST);
    assertEquals(List.of(), temporaryTables(""));
    assertEquals(1, write.counted(SfMetric.RECONNECTS_SUCCEEDED));
    assertTrue(write.counted(SfMetric.ROWS_REPLAYED) >= 4);
  }

  @Test
  void stagedFramesThatAreSentAgainAreCopiedOnce() throws Exception {
    ExactWrite write = write(STAGED, "frame_rows", "2").task(SECOND);
    pools.closeLanes();
    server.script().drop(CutRule.drop(2));
    write.task(FIRST);
    String staging = temporaryTables("append").get(0);
    server.awaitApplied(staging);
    assertTrue(
        (Long) server.query("SELECT count() FROM " + staging).get(0)[0]
            > FIRST.size() + SECOND.size());
    write.commit();
    assertRows(FIRST, SECOND);
  }

  @Test
  void lostStagedRowsFailTheWrite() throws Exception {
    ExactWrite write = write(STAGED).task(FIRST);
    server.sql("TRUNCATE TABLE " + temporaryTables("append").get(0));
    assertFails(ErrorCode.TABLE_MISSING, write.task(SECOND)::commit);
    assertRows();
  }

  @Test
  void rejectedFrameFailsTheWholeWrite() throws Exception {
    server.script().nack(new NackRule(0x03, "no", table, 1, 1));
    assertFails(ErrorCode.SERVER_REJECTED, write(HELD).task(FIRST).task(SECOND)::commit);
    assertRows();
  }

  @ParameterizedTest
  @ValueSource(longs = {HELD, STAGED})
  void rowsFollowTheTypeThatTheTableHasAtTheCommit(long share) throws Exception {
    ExactWrite write = write(share);
    server.sql("ALTER TABLE %s ALTER COLUMN who TYPE VARCHAR".formatted(table));
    write.task(FIRST).commit();
    assertRows(FIRST);
  }

  @Test
  void droppedFrameLeavesTheOthersInTheTransaction(@TempDir Path letters) throws Exception {
    server.script().nack(new NackRule(0x03, "no", table, 1, 1));
    ExactWrite write =
        write(HELD, "on_schema_error", "drop", "dead_letter_dir", letters.toString());
    write.task(FIRST).task(SECOND).task(FIRST).commit();
    assertRows(FIRST, FIRST);
    assertEquals(SECOND.size(), write.counted(SfMetric.ROWS_DROPPED));
  }

  @ParameterizedTest
  @ValueSource(longs = {HELD, STAGED})
  void rowsNameTheirTables(long share) throws Exception {
    relay.faults.add(Fault.LOSE_ANSWER);
    ExactWrite write =
        new ExactWrite(pools, relay.addr(), share, "table_column", "who", "create_table", "on");
    write.task(List.of(1L, 2L, 8L)).task(List.of(1L)).commit();
    for (Map.Entry<String, Long> rows : Map.of("w1", 3L, "w2", 1L).entrySet()) {
      server.awaitApplied(rows.getKey());
      assertEquals(rows.getValue(), server.query("SELECT count() FROM " + rows.getKey()).get(0)[0]);
      server.sql("DROP TABLE " + rows.getKey());
    }
  }

  /** With four tables, the server rejects a frame at a limit of 3, and the last marker at 5. */
  @ParameterizedTest
  @ValueSource(ints = {3, 5, 6})
  void moreTablesThanAConnectionTakesAreStaged(int limit) throws Exception {
    server.script().maxTables(limit);
    ExactWrite write =
        new ExactWrite(pools, relay.addr(), HELD, "table_column", "who", "create_table", "on");
    write.task(values(0, 4)).task(values(0, 4)).commit();
    for (String name : List.of("w0", "w1", "w2", "w3")) {
      server.awaitApplied(name);
      assertEquals(2L, server.query("SELECT count() FROM " + name).get(0)[0]);
      server.sql("DROP TABLE " + name);
    }
    assertEquals(List.of(), temporaryTables(""));
  }

  @Test
  void anOutageAfterTheCommitNamesTheQueryThatDecides() throws Exception {
    relay.faults.add(Fault.LOSE_ANSWER);
    relay.meanwhile = () -> relay.down(true);
    ExactWrite write = write(HELD, "reconnect_max_duration_millis", "300").task(FIRST);
    String query =
        assertFails(ErrorCode.OUTCOME_UNKNOWN, write::commit)
            .detail()
            .replaceFirst(".*(SELECT .*?)\\. .*", "$1");
    server.awaitApplied("questdb_sf_commits");
    assertFalse(server.query(query).isEmpty());
    assertRows(FIRST);
  }

  @Test
  void aDurableCommitIsOneTransactionAndWaitsForItsAcknowledgement() throws Exception {
    server.script().grantDurableAcks(true).holdDurableAcks(true);
    ExactWrite write = write(HELD, "commit_on", "durable").task(FIRST).lostTask(FIRST).task(SECOND);
    FutureTask<?> commit =
        new FutureTask<>(() -> {
          write.commit();
          return null;
        });
    new Thread(commit).start();
    server.awaitRows(table, FIRST.size() + SECOND.size());
    assertThrows(TimeoutException.class, () -> commit.get(300, TimeUnit.MILLISECONDS));
    server.script().holdDurableAcks(false);
    commit.get();
    assertRows(FIRST, SECOND);
  }

  @Test
  void anInsertCannotHaveAReplicatedAcknowledgement() throws Exception {
    server.script().grantDurableAcks(true);
    assertFails(
        ErrorCode.ATOMIC_UNAVAILABLE, write(STAGED, "commit_on", "durable").task(FIRST)::commit);
    assertRows();
  }

  /** The relay gives the column of QuestDB 10.2 a value. */
  @ParameterizedTest
  @ValueSource(strings = {"sequencerTxn", "0L"})
  void anInsertWaitsForTheServersDisk(String lastDurable) throws Exception {
    server.script().like(Release.V10_2).adaptiveCommits(true);
    relay.requests = text -> text.replace("localDurableSeqTxn", lastDurable);
    ExactWrite write =
        write(STAGED, "request_durable_ack", "local", "reconnect_max_duration_millis", "1000");
    write.task(FIRST);
    if (lastDurable.equals("0L")) {
      assertFails(ErrorCode.OUTCOME_UNKNOWN, write::commit);
    } else {
      write.commit();
    }
    assertRows(FIRST);
  }

  @Test
  void lingerNeedsAtomicOffOrKeys() throws Exception {
    assertFails(ErrorCode.CONFIG_CONFLICT, () -> write(HELD, "linger_millis", "10"));
    write(HELD, "linger_millis", "10", "atomic", "off");
    server.sql("ALTER TABLE %s DEDUP ENABLE UPSERT KEYS(ts)".formatted(table));
    server.awaitApplied(table);
    write(HELD, "linger_millis", "10");
  }

  @Test
  void onlyIdleLeftoversAreDropped() throws Exception {
    String old = "questdb_sf_%s_1700000000_0123456789abcdef_%s";
    String recent =
        old.formatted("append", "a").replace("1700000000", "" + Instant.now().getEpochSecond());
    String inUse = old.formatted("append", "b");
    String fence = old.formatted("fenced", "of");
    String foreign = "questdb_sf_append_1700000000_mine";
    for (String name :
        List.of(recent, inUse, foreign, "to_fence", old.formatted("append", "c"), fence + "_1")) {
      server.sql("CREATE TABLE " + name + " " + ExactWrite.COLUMNS);
    }
    server.sql("INSERT INTO %s VALUES (0, 'a', 1)".formatted(inUse));
    server.sql("RENAME TABLE to_fence TO " + fence);
    write(HELD).task(FIRST).commit();
    assertEquals(Set.of(recent, inUse, fence, foreign), Set.copyOf(temporaryTables("")));
  }

  @Test
  void theWritesShareOneLimit() {
    HeldMemory memory = new HeldMemory(128 << 20);
    long reserved =
        IntStream.range(0, 100).mapToLong(n -> memory.reserve("stream " + n, Long.MAX_VALUE)).sum();
    assertTrue(reserved <= 128 << 20);
    memory.release(reserved);
    memory.needed("small", OptionalLong.of(1000));
    assertEquals(32L << 20, memory.reserve("small", Long.MAX_VALUE)); // alone, it may have a burst
    memory.release(32L << 20);
    assertEquals(
        List.of(32L << 20, 2L << 20),
        List.of(memory.reserve("new", Long.MAX_VALUE), memory.reserve("small", Long.MAX_VALUE)));
  }
}
