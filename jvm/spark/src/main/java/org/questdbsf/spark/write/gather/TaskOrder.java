package org.questdbsf.spark.write.gather;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.runtime.Clock;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.slf4j.Logger;

/**
 * Tells whether a row of one task may replace a row of another in a stream's next batch. A table
 * can gain keys at any time, so only a fresh lookup shows that it has none. An unknown table counts
 * as one with keys. Not thread-safe.
 */
final class TaskOrder {
  private static final Logger LOG = EscapingLogger.of(TaskOrder.class);
  private static final long LOOKUP_TIMEOUT_MILLIS = 2_000;

  /** Assuming keys is always safe, and spares each batch of an outage the lookup's timeout. */
  private static final long ASSUME_KEYS_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final LaneSettings settings;
  private final Clock clock;
  private boolean optionsVary;
  private long nextLookupAt;

  TaskOrder(LaneSettings settings, Clock clock) {
    this.settings = settings;
    this.clock = clock;
    this.nextLookupAt = clock.nanoTime();
  }

  /** Notes a write's options. A {@code foreachBatch} may use one table name on several servers. */
  void wroteWith(SfOptions options) {
    optionsVary |= !options.identity().equals(settings.options().identity());
  }

  /** Whether the tasks' rows must arrive in the order of the tasks. May ask the server. */
  boolean matters() {
    SfOptions options = settings.options();
    if (TinyTasks.shufflesAnyway(options)) {
      return false; // the option's own shuffle has brought equal keys into one task
    }
    if (optionsVary
        || options.isSet(SfOption.TABLE_COLUMN)
        || options.isSet(SfOption.DEDUP_KEYS)
        || clock.nanoTime() - nextLookupAt < 0) {
      return true;
    }
    if (keys().filter(List::isEmpty).isPresent()) {
      return false;
    }
    nextLookupAt = clock.nanoTime() + ASSUME_KEYS_NANOS;
    return true;
  }

  /** Whether the next write of a {@code foreachBatch} will find keys. May ask the server. */
  boolean hasGainedKeys() {
    if (settings.streaming()
        || settings.options().isSet(SfOption.TABLE_COLUMN)
        || clock.nanoTime() - nextLookupAt < 0) {
      return false;
    }
    Optional<List<String>> keys = keys();
    if (keys.isEmpty()) {
      nextLookupAt = clock.nanoTime() + ASSUME_KEYS_NANOS;
    }
    return !keys.orElse(List.of()).isEmpty();
  }

  /** The table's keys; empty if they are unknown. */
  private Optional<List<String>> keys() {
    String table = settings.options().get(SfOption.TABLE);
    try {
      return new ServerTables(settings.config().connectSettings().within(LOOKUP_TIMEOUT_MILLIS))
          .describe(table)
          .map(found -> List.copyOf(found.dedupKeys()));
    } catch (SfException e) {
      LOG.debug("Cannot look up the keys of {}.", table, e);
      return Optional.empty();
    }
  }
}
