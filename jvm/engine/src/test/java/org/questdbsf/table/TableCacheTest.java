package org.questdbsf.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.fixture.RawServer;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableCache.Lookup;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.io.DiskIo;
import org.questdbsf.table.TableWatch.Query;

/** Tests the load that the table queries of a JVM's lanes put on a server. */
class TableCacheTest {
  private static final int LANES = 64;
  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int BURST = 5;

  private final ManualClock clock = new ManualClock();
  private final ExecutorService lanes = Executors.newCachedThreadPool();
  private final AtomicInteger connections = new AtomicInteger();
  private final AtomicInteger queries = new AtomicInteger();
  private final Semaphore arrived = new Semaphore(0);
  private final Semaphore answers = new Semaphore(0);
  private final AtomicInteger columnQueries = new AtomicInteger();
  private volatile String lastListing;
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
      if (line.contains("table_columns")) {
        columnQueries.incrementAndGet();
      } else {
        lastListing = line;
        queries.incrementAndGet();
        arrived.release();
        answers.acquire();
      }
      String body =
          "{\"columns\":[{\"name\":\"table_name\",\"type\":\"STRING\"},"
              + "{\"name\":\"table_suspended\",\"type\":\"BOOLEAN\"},"
              + "{\"name\":\"id\",\"type\":\"INT\"}],\"dataset\":["
              + (line.contains("table_columns") ? "" : listed(line))
              + "]}";
      String status = refuses ? "400 Bad Request" : "200 OK";
      peer.write("HTTP/1.1 " + status + "\r\nContent-Length: " + body.length() + "\r\n\r\n" + body);
    }
  }

  /** The server has the table One, and a hundred more. */
  private static String listed(String request) {
    return Stream.concat(Stream.of("One"), Stream.of(many()))
        .filter(
            name ->
                !request.contains("WHERE")
                    || request.contains(Names.fold(name) + "'")
                    || request.contains(Names.fold(name) + "%27"))
        .map(name -> "[\"" + name + "\",false,1]")
        .collect(Collectors.joining(","));
  }

  private static String[] many() {
    return IntStream.range(0, 100).mapToObj(i -> "measurements_" + i).toArray(String[]::new);
  }

  @AfterEach
  void end() {
    lanes.shutdownNow();
    // Not closed in order: the client keeps its connection.
    answers.release(1000);
  }

  private Lookup lookup(long since, String... tables) throws Exception {
    return lookup(EngineContext.shared(), since, tables);
  }

  private Lookup lookup(EngineContext context, long since, String... tables) throws Exception {
    return lookup(context, all(since), tables);
  }

  private Lookup listing(long since) throws Exception {
    return lookup(EngineContext.shared(), new Query(since, false, Set.of()), "one");
  }

  private static Query all(long since) {
    return new Query(since, true, Set.of());
  }

  private Lookup lookup(EngineContext context, Query query, String... tables) throws Exception {
    return cache(context).lookUp(List.of(tables), query.since(), query.columns(), query.suspects());
  }

  /** Each lane has settings of its own, with the same in them. */
  private TableCache cache(EngineContext context) throws SqlFailure {
    var settings = SenderConfig.parse("ws::addr=" + endpoint).connectSettings();
    return TableCache.of(new SqlOverHttp(settings, context), endpoint);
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
                  Lookup result = lookup(asked, "one");
                  assertTrue(result.began() - asked >= 0, "began before it was asked for");
                  assertEquals("One", result.existing().get("one").name());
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
    final Future<Lookup> first = lanes.submit(() -> listing(System.nanoTime()));
    arrived.acquire();
    long asked = System.nanoTime();
    final Future<Lookup> second = lanes.submit(() -> listing(asked));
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
    final Future<Lookup> first = lanes.submit(() -> lookup(before, "one"));
    arrived.acquire();
    final Future<Lookup> second = lanes.submit(() -> lookup(before, "one"));
    answers.release(1_000_000);
    assertEquals(first.get().began(), second.get().began());
    assertEquals(1, queries.get());
  }

  @Test
  void anOlderLookupAnswersIfItIsFreshEnoughAndCoversTheTables() throws Exception {
    answers.release(1_000_000);
    Lookup first = lookup(System.nanoTime(), "one");
    assertEquals(first.began(), lookup(first.began(), "one").began());
    assertEquals(1, queries.get());
    Lookup both = lookup(first.began(), "one", "other");
    assertEquals(2, queries.get());
    assertFalse(both.existing().containsKey("other"));
    assertEquals(both.began(), lookup(first.began(), "one").began());
  }

  @Test
  void aFailureIsNotKept() throws Exception {
    refuses = true;
    answers.release(1_000_000);
    SqlFailure failure = assertThrows(SqlFailure.class, () -> lookup(System.nanoTime(), "one"));
    assertEquals(400, failure.httpStatus());
    refuses = false;
    assertEquals(1, lookup(System.nanoTime(), "one").existing().size());
  }

  /** It is asked for its own tables, also where they were asked for long ago. */
  @Test
  void aLongWaitForASlowServerIsStillAnswered() throws Exception {
    try (EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION)) {
      Future<Lookup> first = lanes.submit(() -> lookup(context, clock.nanoTime(), "other"));
      arrived.acquire();
      AtomicReference<Thread> waiting = new AtomicReference<>();
      final Future<Lookup> second =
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
      assertEquals(Set.of("one"), second.get().existing().keySet());
    }
  }

  /** A lane that has ended asks for its tables no more, and they cost nothing. */
  @Test
  void tablesNotRequestedForTenSecondsAreNotLookedUp() throws Exception {
    answers.release(1_000_000);
    try (EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION)) {
      lookup(context, clock.nanoTime(), "one");
      clock.pass(TimeUnit.SECONDS.toNanos(10));
      lookup(context, clock.nanoTime(), "other");
      assertTrue(lastListing.contains("one"));
      clock.pass(1 + TimeUnit.SECONDS.toNanos(10));
      lookup(context, clock.nanoTime(), "third");
      assertFalse(lastListing.contains("one") || lastListing.contains("other"));
    }
  }

  /** However slow its SQL is, the next request waits for little more than the running lookup. */
  @Test
  void aSlowLookupDelaysTheNextByASecondAtMost() throws Exception {
    try (EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION)) {
      Future<Lookup> first = lanes.submit(() -> lookup(context, clock.nanoTime(), "one"));
      arrived.acquire();
      clock.pass(TimeUnit.SECONDS.toNanos(2)); // how slow the server is
      answers.release(1_000_000);
      assertEquals(TimeUnit.SECONDS.toNanos(2), first.get().nanos());
      Future<Lookup> second = lanes.submit(() -> lookup(context, clock.nanoTime(), "one"));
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
    lookup(context, new Query(System.nanoTime(), false, Set.of()), "one");
    assertEquals(Set.of("one"), lookup(since, "one").columns().keySet());
    assertEquals(1, columnQueries.get());
    lookup(context, new Query(since, false, Set.of("one")), "one");
    assertEquals(2, columnQueries.get(), "a suspect is read after its newest listing");
  }

  /** The thread that runs the lookup for all may be stopped; another one takes over. */
  @Test
  void anotherWaiterRunsTheLookupIfTheFirstIsInterrupted() throws Exception {
    final Future<Lookup> first = lanes.submit(() -> lookup(System.nanoTime(), "one"));
    arrived.acquire();
    List<Future<Lookup>> others = new ArrayList<>();
    for (int lane = 0; lane < 3; lane++) {
      others.add(lanes.submit(() -> lookup(System.nanoTime(), "one")));
    }
    first.cancel(true);
    answers.release(1_000_000);
    for (Future<Lookup> other : others) {
      assertEquals(1, other.get().existing().size());
    }
  }

  /** Behind one address may be one server today and another tomorrow. */
  @Test
  void whatCameThroughAConnectionFromBeforeAnOutageIsNotUsed() throws Exception {
    answers.release(1_000_000);
    Lookup first = lookup(System.nanoTime(), "one");
    long lostAt = System.nanoTime();
    for (int lane = 0; lane < 2; lane++) {
      cache(EngineContext.shared()).reconnectIfDialedBy(lostAt);
      assertTrue(lookup(first.began(), "one").began() - lostAt > 0);
      assertEquals(2, connections.get());
    }
  }

  @Test
  void manyTablesAreOneListing() throws Exception {
    answers.release(1_000_000);
    String[] tables = many();
    assertEquals(100, lookup(System.nanoTime(), tables).existing().size());
    assertEquals(1, queries.get());
    Arrays.setAll(tables, i -> "é".repeat(60) + i);
    lookup(System.nanoTime(), tables);
    assertEquals(2, queries.get());
    assertTrue(lastListing.length() < 1000, "a URL must not outgrow what servers take");
  }

  @Test
  void lanesShareTheColumnsOfManyTablesUntilTheseAreTooOld() throws Exception {
    answers.release(1_000_000);
    try (EngineContext context = new EngineContext(clock, DiskIo.PRODUCTION)) {
      long run = clock.nanoTime();
      for (int lane = 0; lane < 3; lane++) {
        for (String table : many()) {
          assertEquals(table, cache(context).recent(table, run).table().name());
        }
        clock.pass(TimeUnit.SECONDS.toNanos(lane == 0 ? 2 : 0));
      }
      assertEquals(100, columnQueries.get());
      assertTrue(queries.get() < 40, queries + " listings");
      clock.pass(TimeUnit.SECONDS.toNanos(2));
      lookup(context, clock.nanoTime(), many());
      assertEquals(200, columnQueries.get());
      clock.pass(1);
      cache(context).recent(many()[0], clock.nanoTime());
      assertEquals(201, columnQueries.get(), "a new run takes nothing from before it");
    }
  }
}
