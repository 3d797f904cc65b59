package org.questdbsf.spark.driver;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.SparkContext;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.spark.report.SfMetric;

/**
 * State shared by all sessions and queries of a driver JVM. The class named above each field
 * documents it and is its only user.
 */
final class DriverJvm {
  /** The engine of this JVM. */
  static final EngineContext ENGINE = EngineContext.shared();

  private static final int MAX_STREAMS = 256;
  private static final PerContext<DriverJvm> HERE = PerContext.of(DriverJvm::new);

  // QueryRegistry, all guarded by runs. In order: runs by query id; ids of ended runs, oldest
  // first; counters of evicted runs by SfMetric ordinal; the same for each streaming query that
  // writes in foreachBatch.
  final Map<String, QueryRun> runs = new LinkedHashMap<>();
  final Set<String> ended = new LinkedHashSet<>();
  final long[] countedByEvictedRuns = new long[SfMetric.values().length];
  private final Map<String, long[]> countedByStream = new LinkedHashMap<>(16, 0.75f, true);

  // SfHandlers and SfRegistration
  final List<SfRegistration> handlers = new CopyOnWriteArrayList<>();
  final AtomicLong handlerThreads = new AtomicLong();

  // QueryRegistry
  final Set<SparkContext> listening =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  private DriverJvm() {}

  /** Returns the mutable counters of a stream's evicted runs. Only recent streams are kept. */
  long[] evictedCounters(String streamId) {
    long[] counted =
        countedByStream.computeIfAbsent(streamId, id -> new long[SfMetric.values().length]);
    if (countedByStream.size() > MAX_STREAMS) {
      countedByStream.remove(countedByStream.keySet().iterator().next()); // least recently used
    }
    return counted;
  }

  /** Reads one counter of a stream's evicted runs without creating an entry. */
  long evictedCounter(String streamId, int metric) {
    long[] counted = countedByStream.get(streamId);
    return counted == null ? 0 : counted[metric];
  }

  /** Returns this JVM's instance. */
  static DriverJvm here() {
    return HERE.in(ENGINE);
  }
}
