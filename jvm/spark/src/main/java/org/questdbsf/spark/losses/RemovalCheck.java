package org.questdbsf.spark.losses;

import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.annotation.Nullable;
import org.questdbsf.audit.StatementCount;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LruMap;
import org.slf4j.Logger;

/**
 * Warns if a repeated micro-batch may bring back rows that were removed after its first attempt.
 * Such a batch must be written whole, because a deleted row looks like one that never arrived.
 *
 * <p>The stream keeps each table's {@link StatementCount} in its checkpoint. It takes the count
 * before a batch's rows and on the stream's thread, so a stored count never includes a statement
 * that came after those rows. An outdated or missing count can only cause a needless warning. So it
 * is renewed at most every ten seconds, and a failure to save it is ignored. Thread-safe.
 */
public final class RemovalCheck {
  private static final Logger LOG = EscapingLogger.of(RemovalCheck.class);

  static final long INTERVAL_MILLIS = 10_000;
  private static final long TIMEOUT_MILLIS = 2_000;

  /** After a failure, since requests delay the batch, and repeated logins may lock an account. */
  private static final long REST_MILLIS = 600_000;

  private static final int MAX_ASKED = 100;
  private static final int MAX_STORED = 1_000;
  private static final int MAX_READINGS = 5;

  private record Look(long batch, long nextNanos) {}

  private final LedgerFiles files;
  private final Clock clock;
  private final Supplier<Optional<Long>> triggerBegan;
  private final Consumer<Warning> warnings;
  private final Map<String, Look> looks = new LruMap<>(MAX_STORED);
  private final Map<String, StatementCount> stored = new LruMap<>(MAX_STORED);
  private boolean isLoaded;

  /**
   * Touches no file.
   *
   * @param triggerBegan gives the time at which Spark began its current trigger, in epoch millis
   */
  public RemovalCheck(
      LedgerFiles files,
      Clock clock,
      Supplier<Optional<Long>> triggerBegan,
      Consumer<Warning> warnings) {
    this.files = files;
    this.clock = clock;
    this.triggerBegan = triggerBegan;
    this.warnings = warnings;
  }

  /**
   * Call this for each write of a batch, as soon as its tables are known.
   *
   * @param target names the write's tables for users
   */
  public synchronized void check(
      long batch, ConnectSettings settings, String target, Collection<String> tables)
      throws InterruptedException {
    Look last = looks.get(target);
    if (last != null && (last.batch == batch || clock.nanoTime() - last.nextNanos < 0)) {
      return;
    }
    List<String> names = tables.stream().map(Names::fold).distinct().toList();
    SqlOverHttp sql = new SqlOverHttp(settings).within(TIMEOUT_MILLIS);
    Endpoint host = sql.server().byHealth(settings.endpoints()).get(0);
    // Only a run's first batch can be a repetition.
    Instant attempted = last == null ? earlierAttempt(batch) : null;
    long pause = INTERVAL_MILLIS;
    try {
      load();
      Map<String, StatementCount> now = read(sql, host, names.stream().limit(MAX_ASKED).toList());
      if (attempted != null && (names.size() > MAX_ASKED || shows(sql, host, now, attempted))) {
        warn(batch, target, attempted);
      }
      save(now);
    } catch (SqlFailure e) {
      LOG.debug("Cannot count the statements on {}: {}", target, e.describe());
      pause = REST_MILLIS;
      boolean mayAsk = !(e.isPermanent() || e.isNoSql() || e.isDenied() || e.isRefusedLogin());
      if (attempted != null && mayAsk) {
        warn(batch, target, attempted);
      }
    }
    looks.put(target, new Look(batch, clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(pause)));
  }

  /** When an earlier run has planned this batch; null if this run has. */
  @Nullable
  private Instant earlierAttempt(long batch) {
    try {
      Long planned = files.planOf(batch).atMillis();
      boolean isRepeated = planned != null && planned < triggerBegan.get().orElse(planned);
      return isRepeated ? Instant.ofEpochMilli(planned) : null;
    } catch (IOException e) {
      LOG.debug("Cannot read when micro-batch {} was planned.", batch, e);
      return null;
    }
  }

  /** A commit that is under way can pass for a statement, so a change is read until it is firm. */
  private Map<String, StatementCount> read(SqlOverHttp sql, Endpoint host, List<String> tables)
      throws SqlFailure, InterruptedException {
    Map<String, StatementCount> before = stored;
    Map<String, StatementCount> now = StatementCount.of(sql, host, tables);
    for (int i = 1; i < MAX_READINGS && differ(before, now); i++) {
      before = now;
      now = StatementCount.of(sql, host, tables);
    }
    return now;
  }

  private static boolean differ(
      Map<String, StatementCount> before, Map<String, StatementCount> now) {
    return now.entrySet().stream()
        .anyMatch(one -> !one.getValue().continues(before.get(one.getKey())));
  }

  private boolean shows(
      SqlOverHttp sql, Endpoint host, Map<String, StatementCount> now, Instant attempted)
      throws SqlFailure, InterruptedException {
    for (Map.Entry<String, StatementCount> one : now.entrySet()) {
      long age = clock.epochMillis() - attempted.toEpochMilli();
      if (one.getValue().mayShowRemoval(sql, host, one.getKey(), stored.get(one.getKey()), age)) {
        return true;
      }
    }
    return false;
  }

  private void warn(long batch, String target, Instant attempted) {
    warnings.accept(
        new Warning(
            WarningCode.DELETED_ROWS_MAY_RETURN,
            "Micro-batch %s is written to %s again, and rows may have been removed since its first attempt at %s. Any of its rows that a DELETE or an overwrite has removed are stored again. If you have run such a statement since then, repeat it when this micro-batch has finished. It then applies to newer rows too."
                .formatted(batch, target, attempted)));
  }

  private void load() {
    try {
      if (!isLoaded) {
        isLoaded = true;
        stored.putAll(files.loadStatementCounts());
      }
    } catch (IOException e) {
      LOG.debug("Cannot read the statement counts in {}.", files, e);
    }
  }

  private void save(Map<String, StatementCount> now) {
    try {
      if (differ(stored, now)) {
        stored.putAll(now);
        files.saveStatementCounts(stored);
      }
    } catch (IOException e) {
      LOG.debug("Cannot save the statement counts in {}.", files, e);
    }
  }
}
