package org.questdbsf.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.table.TableWatch.Query;

/** Tests the load that the table queries of a JVM's lanes put on a server. */
class SharedTableLookupTest {
  private static final int LANES = 64;
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int BURST = 5;

  private final ManualClock clock = new ManualClock();
  private final ExecutorService lanes = Executors.newCachedThreadPool();
  private final AtomicInteger connections = new AtomicInteger();
  private final AtomicInteger queries = new AtomicInteger();
  private final Semaphore arrived = new Semaphore(0);
  private final Semaphore answers = new Semaphore(0);
  private volatile boolean refuses;
  private RawServer server;
  private Endpoint endpoint;

  @BeforeEach
  void serve() throws Exception {
    server = new RawServer(this::serve);
    endpoint = server.endpoint();
  }

  private void serve(RawServer.Peer peer) throws Exception {
    connections.incrementAndGet();
    while (!peer.socket.isClosed()) {
      String line = peer.readRequest().line();
      if (!line.contains("table_columns")) { // the rest of a lookup that was already counted
        queries.incrementAndGet();
        arrived.release();
        answers.acquire();
      }
      String body =
          "{\"columns\":[{\"name\":\"table_name\",\"type\":\"STRING\"},"
              + "{\"name\":\"id\",\"type\":\"INT\"}],\"dataset\":["
              + (line.contains("one") && !line.contains("table_columns") ? "[\"One\",1]" : "")
              + "]}";
      String status = refuses ? "400 Bad Request" : "200 OK";
      peer.write("HTTP/1.1 " + status + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
    }
  }

  @AfterEach
  void end() {
    lanes.shutdownNow();
    // Not closed in order: the client keeps its connection.
    answers.release(1000);
  }

  private SharedTableLookup.Result lookup(long since, String... tables) throws Exception {
    return lookup(EngineContext.shared(), since, tables);
  }

  private SharedTableLookup.Result lookup(EngineContext context, long since, String... tables)
      throws Exception {
    return lookup(context, all(since), tables);
  }

  private static Query all(long since) {
    return new Query(since, true, Set.of());
  }

  private SharedTableLookup.Result lookup(EngineContext context, Query query, String... tables)
      throws Exception {
    // Each lane has settings of its own, with the same in them.
    SqlOverHttp sql =
        new SqlOverHttp(SenderConfig.parse("ws::addr=" + endpoint).connectSettings(), context);
    return SharedTableLookup.lookup(
        sql, endpoint, List.of(tables), query, query.since() - TimeUnit.HOURS.toNanos(1));
  }

  @Test
  void manyLanesCostNoMoreThanOne() throws Exception {
    answers.release(1_000_000);
    CountDownLatch ready = new CountDownLatch(LANES);
    long began = System.nanoTime();
    List<Future<?>> all = new ArrayList<>();
    for (int lane = 0; lane < LANES; lane++) {
      all.add(
          lanes.submit(
              () -> {
                ready.countDown();
                ready.await();
                for (int i = 0; i < 10; i++) {
                  long asked = System.nanoTime();
                  SharedTableLookup.Result result = lookup(asked, "one");
                  assertTrue(result.began() - asked >= 0, "began before it was asked for");
                  assertEquals("One", result.existing().get("one").table());
                }
                return null;
              }));
    }
    for (Future<?> lane : all) {
      lane.get();
    }
    long most = 2 + BURST + (System.nanoTime() - began) / INTERVAL_NANOS;
    assertTrue(queries.get() <= most, queries + " queries where " + most + " are the most");
    assertEquals(1, connections.get());
  }

  @Test
  void aLookupThatBeganBeforeTheRequestDoesNotAnswerIt() throws Exception {
    final Future<SharedTableLookup.Result> first =
        lanes.submit(() -> lookup(System.nanoTime(), "one"));
    arrived.acquire();
    long asked = System.nanoTime();
    final Future<SharedTableLookup.Result> second = lanes.submit(() -> lookup(asked, "one"));
    answers.release();
    assertTrue(first.get().began() - asked < 0);
    arrived.acquire();
    assertFalse(second.isDone());
    answers.release();
    assertTrue(second.get().began() - asked >= 0);
    assertEquals(2, queries.get());
  }

  @Test
  void aRunningLookupAnswersRequestsThatAcceptItsAge() throws Exception {
    final long before = System.nanoTime();
    final Future<SharedTableLookup.Result> first = lanes.submit(() -> lookup(before, "one"));
    arrived.acquire();
    final Future<SharedTableLookup.Result> second = lanes.submit(() -> lookup(before, "one"));
    answers.release(1_000_000);
    assertSame(first.get(), second.get());
    assertEquals(1, queries.get());
  }

  @Test
  void anOlderLookupAnswersIfItIsFreshEnoughAndCoversTheTables() throws Exception {
    answers.release(1_000_000);
    SharedTableLookup.Result first = lookup(System.nanoTime(), "one");
    assertSame(first, lookup(first.began(), "one"));
    assertEquals(1, queries.get());
    SharedTableLookup.Result both = lookup(first.began(), "one", "other");
    assertNotSame(first, both);
    assertFalse(both.existing().containsKey("other"));
    assertSame(both, lookup(first.began(), "one"));
  }

  @Test
  void aFailedLookupFailsAllWaitersAndTheNextOneRuns() throws Exception {
    refuses = true;
    answers.release(1_000_000);
    SqlFailure failure =
        assertThrows(SqlFailure.class, () -> lookup(System.nanoTime(), "one").tables());
    assertEquals(400, failure.httpStatus());
    refuses = false;
    assertEquals(1, lookup(System.nanoTime(), "one").existing().size());
  }

  /** It is asked for its own tables, also where they were asked for long ago. */
  @Test
  void aLongWaitForASlowServerIsStillAnswered() throws Exception {
    try (EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION)) {
      Future<SharedTableLookup.Result> first =
          lanes.submit(() -> lookup(context, clock.nanoTime(), "other"));
      arrived.acquire();
      AtomicReference<Thread> waiting = new AtomicReference<>();
      final Future<SharedTableLookup.Result> second =
          lanes.submit(
              () -> {
                waiting.set(Thread.currentThread());
                return lookup(context, clock.nanoTime(), "one");
              });
      while (waiting.get() == null || waiting.get().getState() != Thread.State.TIMED_WAITING) {
        Thread.onSpinWait();
      }
      clock.pass(TimeUnit.SECONDS.toNanos(11)); // how slow the server is
      answers.release(1_000_000);
      first.get();
      clock.pass(TimeUnit.SECONDS.toNanos(1)); // no lookup waits longer than this
      assertEquals(Set.of("one"), second.get().tables().keySet());
    }
  }

  /** A lane that has ended asks for its tables no more, and they cost nothing. */
  @Test
  void tablesNotRequestedForTenSecondsAreNotLookedUp() throws Exception {
    answers.release(1_000_000);
    try (EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION)) {
      lookup(context, clock.nanoTime(), "one");
      clock.pass(TimeUnit.SECONDS.toNanos(10));
      assertEquals(Set.of("one", "other"), lookup(context, clock.nanoTime(), "other").names());
      clock.pass(1 + TimeUnit.SECONDS.toNanos(10));
      assertEquals(Set.of("third"), lookup(context, clock.nanoTime(), "third").names());
    }
  }

  /** However slow its SQL is, the next request waits for little more than the running lookup. */
  @Test
  void aSlowLookupDelaysTheNextByASecondAtMost() throws Exception {
    try (EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION)) {
      Future<SharedTableLookup.Result> first =
          lanes.submit(() -> lookup(context, clock.nanoTime(), "one"));
      arrived.acquire();
      clock.pass(TimeUnit.SECONDS.toNanos(2)); // how slow the server is
      answers.release(1_000_000);
      assertEquals(TimeUnit.SECONDS.toNanos(2), first.get().nanos());
      Future<SharedTableLookup.Result> second =
          lanes.submit(() -> lookup(context, clock.nanoTime(), "one"));
      clock.pass(TimeUnit.SECONDS.toNanos(1));
      assertEquals(TimeUnit.SECONDS.toNanos(3), second.get().began() - first.get().began());
    }
  }

  /** The clock stands still, so a lookup that had to wait would never start. */
  @Test
  @Timeout(60)
  void theLookupsAroundASmallBatchDoNotWait() throws Exception {
    answers.release(1_000_000);
    try (EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION)) {
      for (int i = 0; i < BURST; i++) {
        clock.pass(1);
        lookup(context, clock.nanoTime(), "one");
      }
      assertEquals(BURST, queries.get());
    }
  }

  @Test
  void columnsAreReadOnlyIfAskedForOrOfSuspects() throws Exception {
    answers.release(1_000_000);
    EngineContext context = EngineContext.shared();
    long since = System.nanoTime();
    assertEquals(Map.of(), lookup(context, new Query(since, false, Set.of()), "one").columns());
    var suspected = lookup(context, new Query(since, false, Set.of("one")), "one");
    assertEquals(Set.of("one"), suspected.columns().keySet());
    var whole = lookup(since, "one");
    assertNotSame(suspected, whole);
    lookup(context, new Query(System.nanoTime(), false, Set.of()), "one");
    assertSame(whole, lookup(since, "one"), "a lookup without columns does not displace it");
  }

  /** The thread that runs the lookup for all may be stopped; another one takes over. */
  @Test
  void anotherWaiterRunsTheLookupIfTheFirstIsInterrupted() throws Exception {
    final Future<SharedTableLookup.Result> first =
        lanes.submit(() -> lookup(System.nanoTime(), "one"));
    arrived.acquire();
    List<Future<SharedTableLookup.Result>> others = new ArrayList<>();
    for (int lane = 0; lane < 3; lane++) {
      others.add(lanes.submit(() -> lookup(System.nanoTime(), "one")));
    }
    first.cancel(true);
    answers.release(1_000_000);
    for (Future<SharedTableLookup.Result> other : others) {
      assertEquals(1, other.get().tables().size());
    }
  }

  /** Behind one address may be one server today and another tomorrow. */
  @Test
  void aConnectionFromBeforeTheTablesWereCheckedIsNotUsed() throws Exception {
    answers.release(1_000_000);
    SqlOverHttp sql = new SqlOverHttp(SenderConfig.parse("ws::addr=" + endpoint).connectSettings());
    SharedTableLookup.Result first = lookup(System.nanoTime(), "one");
    long checked = System.nanoTime();
    List<String> one = List.of("one");
    assertNotSame(first, SharedTableLookup.lookup(sql, endpoint, one, all(first.began()), checked));
    assertEquals(2, connections.get());
    SharedTableLookup.lookup(sql, endpoint, one, all(System.nanoTime()), checked);
    assertEquals(2, connections.get());
  }

  /** A hundred tables of ordinary names are one query. */
  @Test
  void manyTablesAreFewQueries() throws Exception {
    answers.release(1_000_000);
    String[] tables = new String[100];
    for (int i = 0; i < tables.length; i++) {
      tables[i] = "measurements_" + i;
    }
    lookup(System.nanoTime(), tables);
    assertEquals(1, queries.get());
    for (int i = 0; i < tables.length; i++) {
      tables[i] = "é".repeat(60) + i;
    }
    lookup(System.nanoTime(), tables);
    assertTrue(queries.get() > 2, "a URL is not to outgrow what servers take");
  }

  /** A doubt is answered by a check at the next connect, and holds up nobody who goes elsewhere. */
  @Test
  void aDoubtAboutOneServerCausesNoLookupOnAnother() {
    TableChangeDetector detector = new TableChangeDetector(Clock.SYSTEM);
    Endpoint other = new Endpoint("other", 9000);
    TableFacts snapshot =
        new TableFacts(
            "t", "1", null, Map.of(), Optional.of("ts"), List.of(), true, false, null, null);
    detector.checked(endpoint, "t", snapshot);
    detector.checked(other, "t", snapshot);
    long now = System.nanoTime();
    detector.recordLookup(now, 0);
    detector.recordAuditFailure(endpoint, "t");
    assertTrue(detector.failedAudit(endpoint, "t"));
    assertFalse(detector.failedAudit(other, "t"));
    assertFalse(detector.isDue(true, now) || detector.isDue(false, now));
  }
}
