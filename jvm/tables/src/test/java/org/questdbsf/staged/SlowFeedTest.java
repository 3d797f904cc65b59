package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A rewrite waits for the next commit of a feed that pauses for longer than two seconds. */
class SlowFeedTest extends WithMeters {
  /** More requests for the WAL's position than a rewrite sends in a row unless it waits. */
  private static final int POLLS = 12;

  private final AtomicInteger pollsInARow = new AtomicInteger();
  private final AtomicInteger mostPolls = new AtomicInteger();
  private volatile String nextRowOfFeed; // null if it sends none

  /** The server's own query finds the last commit, and two earlier ones are added to its result. */
  @BeforeEach
  void createFeed() {
    createMeters("");
    gateway.restate =
        query ->
            query.contains("/ 100000 * 100")
                ? query + " UNION ALL SELECT 10000L * x FROM long_sequence(2)"
                : query;
    gateway.rule =
        query -> {
          if (query.contains("_staging_")) {
            return null; // the heartbeat runs beside the wait
          }
          boolean isPoll = query.contains("SELECT suspended, writerTxn");
          int polls = pollsInARow.updateAndGet(before -> isPoll ? before + 1 : 0);
          mostPolls.accumulateAndGet(polls, Math::max);
          if (polls == POLLS && nextRowOfFeed != null) {
            sql("INSERT INTO {} VALUES ('%s', 'c', 5, '')".formatted(nextRowOfFeed));
            nextRowOfFeed = null;
          }
          return null;
        };
  }

  @Test
  void itsRowInAPartitionToRewriteRejectsTheStatement() {
    nextRowOfFeed = "2026-01-12T05:30";
    assertRefused("another writer is writing", () -> delete(meter("a", THIRD)));
    assertSum(ALL + 5);
  }

  @Test
  void itsRowElsewhereEndsTheWait() throws Exception {
    nextRowOfFeed = "2026-01-14T05:30";
    delete(meter("a", THIRD));
    assertSum(ALL + 5 - 24);
    assertEquals(POLLS, mostPolls.get());
  }

  @Test
  void theApplicationsOwnChangeIsNoSignOfAFeed() throws Exception {
    delete(meter("a", THIRD));
    assertTrue(mostPolls.getAndSet(0) > POLLS);
    delete(meter("a", LOCAL_DAY));
    assertTrue(mostPolls.get() < POLLS, mostPolls::toString);
  }
}
