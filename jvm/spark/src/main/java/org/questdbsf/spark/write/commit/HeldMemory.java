package org.questdbsf.spark.write.commit;

import java.util.Map;
import java.util.OptionalLong;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;

/**
 * The limit that the held rows of all writes share on the driver. Each write reserves its part
 * before its tasks start, and never waits: with a smaller part, its tasks stage their rows sooner.
 * Thread-safe.
 */
final class HeldMemory {
  private static final long MOST_BYTES = 64L << 20;
  private static final long LEAST_WANTED_BYTES = 2L << 20;

  /** The driver has up to three copies of a frame: as a task's result, opened, and in its lane. */
  private static final int HEAP_SHARE = 8;

  /** A write takes at most this part of what is free, so that later writes get some too. */
  private static final int FREE_SHARE = 4;

  private static final int GROWTH = 8;
  private static final int MAX_WRITERS = 1_000;

  private static final PerContext<HeldMemory> SHARED =
      PerContext.of(() -> new HeldMemory(Runtime.getRuntime().maxMemory() / HEAP_SHARE));

  private final Map<String, Long> lastNeeds = new LruMap<>(MAX_WRITERS);
  private final long limit;
  private long free;

  HeldMemory(long limitBytes) {
    this.limit = limitBytes;
    this.free = limitBytes;
  }

  static HeldMemory shared() {
    return SHARED.in(EngineContext.shared());
  }

  /** Returns the reserved bytes. Beside other writes, one whose last batch was small gets less. */
  synchronized long reserve(String writer, long atMost) {
    long needed = free == limit ? MOST_BYTES : lastNeeds.getOrDefault(writer, MOST_BYTES);
    long wanted = Math.max(LEAST_WANTED_BYTES, GROWTH * needed);
    long reserved = Math.min(Math.min(wanted, atMost), Math.min(MOST_BYTES, free / FREE_SHARE));
    free -= reserved;
    return reserved;
  }

  synchronized void release(long bytes) {
    free += bytes;
  }

  /** Records how large a reservation a writer's batch has needed; empty if it did not fit. */
  synchronized void needed(String writer, OptionalLong bytes) {
    lastNeeds.put(writer, bytes.orElse(MOST_BYTES));
  }
}
