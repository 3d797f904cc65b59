package org.questdbsf.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Instant;
import java.util.BitSet;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Compares sets of times with sets of bits. */
class TimeRangesTest {
  @Test
  void operationsAgreeWithBits() {
    SplittableRandom random = new SplittableRandom(41);
    TimeRanges times = TimeRanges.none();
    BitSet bits = new BitSet();
    for (int step = 0; step < 2000; step++) {
      int from = random.nextInt(20);
      int to = from + random.nextInt(5);
      TimeRanges range = TimeRanges.of(Instant.ofEpochSecond(from), Instant.ofEpochSecond(to));
      boolean adds = random.nextBoolean();
      times = adds ? times.or(range) : times.and(range.not());
      bits.set(from, to, adds);
      assertEquals(
          IntStream.range(0, 25)
              .filter(i -> bits.get(i) != (i > 0 && bits.get(i - 1)))
              .mapToObj(Instant::ofEpochSecond)
              .toList(),
          times.edges());
    }
  }
}
