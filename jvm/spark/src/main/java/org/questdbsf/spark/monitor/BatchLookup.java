package org.questdbsf.spark.monitor;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.admission.TableDigests;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.ReadOnlyPartitions;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.slf4j.Logger;

/**
 * Looks up a stream's tables once before each micro-batch, so that its tasks need not. The tables
 * are those of the last micro-batch that had rows. A failure only leaves the lookups to the
 * executors, so the driver waits briefly, and after a failure it does not ask for a while.
 * Thread-safe.
 */
public final class BatchLookup {
  private static final Logger LOG = EscapingLogger.of(BatchLookup.class);
  private static final long TIMEOUT_MILLIS = 2000;

  /**
   * The pause after a failure, as a multiple of what it has cost. It doubles with each further one.
   */
  private static final int COST_FACTOR = 10;

  private static final long RECALL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long MAX_SILENCE_NANOS = TimeUnit.MINUTES.toNanos(5);

  private final SqlOverHttp sql;
  private final List<Endpoint> hosts;
  private final Clock clock;
  private final long began;
  private Map<String, Boolean> tables = Map.of();
  private long silence;
  private long silentUntil;

  BatchLookup(ConnectSettings settings) {
    this.sql = new SqlOverHttp(settings).within(TIMEOUT_MILLIS);
    this.hosts = settings.endpoints();
    this.clock = sql.context().clock();
    this.began = this.silentUntil = clock.nanoTime();
  }

  /** Takes the tables of a micro-batch's tasks, with the times of their rows. */
  public synchronized void wrote(List<Map<String, TimeSpan>> tasks) {
    long horizon = ReadOnlyPartitions.horizon(clock);
    Map<String, Boolean> all = new HashMap<>();
    for (Map<String, TimeSpan> task : tasks) {
      task.forEach(
          (name, times) -> all.merge(name, times.oldestMicros() < horizon, Boolean::logicalOr));
    }
    tables = all.isEmpty() ? tables : all;
  }

  /**
   * Returns null if there is nothing to ask, or no answer.
   *
   * @param described takes each table, and may reject it
   */
  @Nullable
  synchronized TableDigests ask(Consumer<TableDescription> described) throws InterruptedException {
    return lookUp(clock.nanoTime(), began, described);
  }

  /** For a write whose start check has just seen its table: repeats that answer if it is recent. */
  @Nullable
  synchronized TableDigests recall(String table) throws InterruptedException {
    tables = Map.of(Names.fold(table), false);
    long since = clock.nanoTime() - RECALL_NANOS;
    return lookUp(since, since, unused -> {});
  }

  private TableDigests lookUp(long since, long runBegan, Consumer<TableDescription> described)
      throws InterruptedException {
    long asked = clock.nanoTime();
    if (tables.isEmpty() || asked - silentUntil < 0) {
      return null;
    }
    Endpoint host = sql.server().byHealth(hosts).get(0);
    try {
      TableDigests digests = TableDigests.lookUp(sql, host, tables, since, runBegan, described);
      silence = 0;
      return digests;
    } catch (SqlFailure e) {
      LOG.debug("The tasks will look up their tables on {}: {}", host, e.describe());
      long now = clock.nanoTime();
      silence = Math.min(Math.max(2 * silence, COST_FACTOR * (now - asked)), MAX_SILENCE_NANOS);
      silentUntil = now + (e.isRefusedLogin() ? MAX_SILENCE_NANOS : silence);
      return null;
    }
  }
}
