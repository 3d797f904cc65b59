package org.questdbsf.staged.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Obstacle;

class SlicesTest {
  private static final List<TimeRanges> SECONDS =
      LongStream.rangeClosed(1, 9)
          .mapToObj(n -> TimeRanges.of(Instant.ofEpochSecond(n), Instant.ofEpochSecond(n + 1)))
          .toList();

  /** Leaves a slice to the other thread, and answers true on this one. */
  private static Slices.Query<Boolean> onOtherThread(Slices.Query<Boolean> query) {
    Thread caller = Thread.currentThread();
    CountDownLatch begun = new CountDownLatch(1);
    return slice -> {
      if (Thread.currentThread().equals(caller)) {
        begun.await();
        return true;
      }
      begun.countDown();
      return query.of(slice);
    };
  }

  @Test
  void eachSliceCountsOnce() throws Exception {
    assertEquals(45, Slices.sum(SECONDS, slice -> slice.start().getEpochSecond()));
  }

  @Test
  void theOtherThreadsAnswerCounts() throws Exception {
    assertFalse(Slices.allMatch(SECONDS, onOtherThread(slice -> false)));
  }

  @Test
  void theOtherThreadsFailureIsThrown() {
    Slices.Query<Boolean> failing =
        slice -> {
          throw Obstacle.of("it fails");
        };
    assertThrows(Obstacle.class, () -> Slices.allMatch(SECONDS, onOtherThread(failing)));
  }
}
