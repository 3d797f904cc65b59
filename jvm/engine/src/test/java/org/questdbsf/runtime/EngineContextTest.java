package org.questdbsf.runtime;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.questdbsf.slot.io.DiskIo;

class EngineContextTest {
  private static EngineContext context() {
    return new EngineContext(Clock.SYSTEM, DiskIo.PRODUCTION);
  }

  @Test
  void eachContextHasItsOwnAndKeepsIt() {
    PerContext<AtomicLong> numbers = PerContext.of(AtomicLong::new);
    EngineContext one = context();
    EngineContext other = context();
    numbers.in(one).set(7);
    assertEquals(7, numbers.in(one).get());
    assertEquals(0, numbers.in(other).get());
    assertNotSame(numbers.in(one), PerContext.of(AtomicLong::new).in(one), "by what asks for it");
  }

  @Test
  void whatSeveralThreadsAskForAtOnceIsMadeOnce() throws Exception {
    AtomicInteger made = new AtomicInteger();
    PerContext<Integer> part = PerContext.of(made::incrementAndGet);
    EngineContext context = context();
    CountDownLatch together = new CountDownLatch(8);
    ExecutorService threads = Executors.newFixedThreadPool(8);
    List<Future<Integer>> found = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      found.add(
          threads.submit(() -> {
            together.countDown();
            together.await();
            return part.in(context);
          }));
    }
    for (Future<Integer> one : found) {
      assertEquals(1, one.get());
    }
    threads.shutdown();
  }

  /** What was made of another part ends before that one. */
  @Test
  void closingEndsWhatWasMadeTheNewestFirst() throws Exception {
    List<String> closed = new ArrayList<>();
    PerContext<AutoCloseable> low = PerContext.of(() -> () -> closed.add("low"));
    PerContext<AutoCloseable> high =
        PerContext.with(context -> {
          low.in(context);
          return () -> closed.add("high");
        });
    try (EngineContext context = context()) {
      assertSame(high.in(context), high.in(context));
    }
    assertEquals(List.of("high", "low"), closed);
    assertThrows(IllegalStateException.class, EngineContext.shared()::close);
  }

  @Test
  void aWarningIsTheFirstOfItsKindOnceInAContext() {
    WarnOnce warnings = context().warnOnce();
    assertTrue(warnings.isFirst(String.class, List.of("host")));
    assertFalse(warnings.isFirst(String.class, List.of("host")));
    assertTrue(warnings.isFirst(Integer.class, List.of("host")));
    assertTrue(context().warnOnce().isFirst(String.class, List.of("host")));
  }

  @Test
  void aWarningThatNoLongerComesUpIsForgotten() {
    WarnOnce warnings = context().warnOnce();
    warnings.isFirst(String.class, "lasting");
    for (int table = 0; table < WarnOnce.MAX_KEPT; table++) {
      warnings.isFirst(String.class, table);
      assertFalse(warnings.isFirst(String.class, "lasting"));
    }
    assertTrue(warnings.isFirst(String.class, 0));
  }
}
