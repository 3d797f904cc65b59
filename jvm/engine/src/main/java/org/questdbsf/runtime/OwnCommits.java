package org.questdbsf.runtime;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * When this application's finished writes and statements may have committed to each table. A WAL
 * does not name its writers, so only the time tells these commits from those of others. Tables are
 * known by name alone, in any letter case. Thread-safe.
 */
public final class OwnCommits {
  /** For how long a period is remembered after its end. */
  public static final long MEMORY_MILLIS = 300_000;

  /** The commits of an evicted table count as those of other writers. */
  private static final int MAX_TABLES = 1024;

  private static final PerContext<OwnCommits> OF_CONTEXT =
      PerContext.with(context -> new OwnCommits(context.clock()));

  /** A period, by how many milliseconds ago it began and ended. */
  public record Period(long beganAgo, long endedAgo) {}

  private record Entry(long beganNanos, long endedNanos) {}

  private final Clock clock;
  private final Map<String, Deque<Entry>> byTable = new LruMap<>(MAX_TABLES);

  private OwnCommits(Clock clock) {
    this.clock = clock;
  }

  public static OwnCommits of(EngineContext context) {
    return OF_CONTEXT.in(context);
  }

  /** Adds a period that ends now, and began at this time of the context's clock. */
  public synchronized void add(String table, long beganNanos) {
    Deque<Entry> entries = byTable.computeIfAbsent(key(table), name -> new ArrayDeque<>());
    while (!entries.isEmpty() && millisSince(entries.getFirst().endedNanos) > MEMORY_MILLIS) {
      entries.removeFirst();
    }
    entries.addLast(new Entry(beganNanos, clock.nanoTime()));
  }

  /** The periods of a table. */
  public synchronized List<Period> to(String table) {
    return byTable.getOrDefault(key(table), new ArrayDeque<>()).stream()
        .map(entry -> new Period(millisSince(entry.beganNanos), millisSince(entry.endedNanos)))
        .toList();
  }

  private long millisSince(long nanos) {
    return TimeUnit.NANOSECONDS.toMillis(clock.nanoTime() - nanos);
  }

  private static String key(String table) {
    return table.toLowerCase(Locale.ROOT);
  }
}
