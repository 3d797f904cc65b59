package org.questdbsf.metadata;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.questdbsf.fixture.ManualClock;
import org.questdbsf.metadata.WalMetadata.Status;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.Wait;

class WalWaitTest {
  private final ManualClock time = new ManualClock();
  private final List<Long> pauses = new ArrayList<>();
  private final Clock clock =
      new Clock() {
        @Override
        public long nanoTime() {
          return time.nanoTime();
        }

        @Override
        public long epochMillis() {
          return time.epochMillis();
        }

        @Override
        public Instant now() {
          return time.now();
        }

        @Override
        public void sleep(long millis) {
          pauses.add(millis);
          time.passMillis(millis);
        }
      };

  /** Is over after three pauses. */
  private final Wait limit = Wait.every(clock, 10).atMost(30);

  private long looks;

  private static Status running(long applied, long logged) {
    return new Status("t", false, applied, logged);
  }

  /** Takes the status for each look, counted from 0. */
  private WalWait.Look<Status, RuntimeException> history(LongFunction<Status> statuses) {
    return () -> statuses.apply(looks++);
  }

  private WalState untilStalled(WalGoal goal, LongFunction<Status> statuses) throws Exception {
    return WalWait.untilStalled(limit).await(goal, history(statuses));
  }

  @Test
  void neitherAFeedNorASlowServerKeepsTheGoalOutOfReach() throws Exception {
    assertEquals(WalState.APPLIED, untilStalled(WalGoal.endOfWal(), n -> running(n, 10 + n / 2)));
    assertEquals(11, looks);
  }

  @Test
  void aStallEndsTheWaitAtTheLimit() throws Exception {
    assertEquals(
        WalState.BEHIND, untilStalled(WalGoal.endOfWal(), n -> running(Math.min(n, 2), 9)));
    assertEquals(2 + 3, pauses.size());
  }

  @Test
  void aLimitForTheWholeWaitIgnoresProgress() throws Exception {
    WalState reached = WalWait.within(limit).await(WalGoal.endOfWal(), history(n -> running(n, 9)));
    assertEquals(WalState.BEHIND, reached);
    assertEquals(3, pauses.size());
  }

  @Test
  void aSuspensionEndsTheWaitAndMattersOnlyBeforeTheGoal() throws Exception {
    Status suspended = new Status("t", true, 4L, 9L);
    assertEquals(WalState.SUSPENDED, untilStalled(WalGoal.upTo(5), n -> suspended));
    assertEquals(WalState.APPLIED, untilStalled(WalGoal.upTo(4), n -> suspended));
    assertEquals(List.of(), pauses);
  }

  @Test
  void aDropEndsTheWait() throws Exception {
    assertEquals(
        WalState.NO_WAL, untilStalled(WalGoal.endOfWal(), n -> n == 0 ? running(1, 9) : null));
    assertEquals(2, looks);
  }

  @Test
  void aShorterWalLowersTheGoalUnlessThatIsExact() throws Exception {
    assertEquals(WalState.APPLIED, untilStalled(WalGoal.upTo(9), n -> running(2, 2)));
    assertEquals(WalState.BEHIND, untilStalled(WalGoal.exactly(9), n -> running(2, 2)));
  }

  @Test
  void aReplayIsProgressUnlessItIsIgnored() throws Exception {
    LongFunction<Status> rolledBack = n -> running(n == 0 ? 8 : n, 9);
    WalState reached =
        WalWait.untilStalled(limit).ignoringReplay().await(WalGoal.endOfWal(), history(rolledBack));
    assertEquals(WalState.BEHIND, reached);
    looks = 0;
    assertEquals(WalState.APPLIED, untilStalled(WalGoal.endOfWal(), rolledBack));
  }

  @Test
  void aLookThatOutlastsAnOutageCountsAsOneSecond() throws Exception {
    WalWait.Look<Status, RuntimeException> slow =
        history(n -> {
          time.passMillis(60_000);
          return running(1, 9);
        });
    WalWait wait = WalWait.untilStalled(limit.atMost(5000));
    assertEquals(WalState.BEHIND, wait.awaitThroughOutages(clock, WalGoal.endOfWal(), slow));
    assertEquals(1 + 5, looks);
  }

  @Test
  void aFirstLookOfTheCallerIsNotRepeated() throws Exception {
    assertEquals(7L, WalWait.within(limit).poll(7L, () -> looks++, seen -> seen == 7));
    assertEquals(0, looks);
  }
}
