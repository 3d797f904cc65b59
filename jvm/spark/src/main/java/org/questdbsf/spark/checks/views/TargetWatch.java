package org.questdbsf.spark.checks.views;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.Clock;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.spark.losses.Scheduler;
import org.questdbsf.staged.recovery.UnfinishedRewrite;
import org.questdbsf.views.ViewWatch;
import org.slf4j.Logger;

/**
 * Warns a stream or an append once of each materialized view that does not follow its rows. It
 * looks in the background, and only at tables that have been written since its last look, so an
 * idle stream sends nothing. Thread-safe.
 */
public final class TargetWatch {
  private static final Logger LOG = EscapingLogger.of(TargetWatch.class);

  static final long INTERVAL_MILLIS = 10_000;

  /** How long a write waits for a look. A slower look goes on, and warns later. */
  private static final long WAIT_MILLIS = 2_000;

  private static final int MAX_SEEN = 10_000;

  /** After a denial, since repeated attempts may lock an account. */
  private static final long REST_MILLIS = 600_000;

  private final Scheduler scheduler;
  private final Clock clock;
  private final Consumer<Warning> warnings;
  private final ViewWatch views;
  private final Set<String> seen = Collections.newSetFromMap(new LruMap<>(MAX_SEEN));
  private Set<String> written = new LinkedHashSet<>();
  private ConnectSettings settings;
  private boolean keepsConnection;
  private boolean looksForGaps;
  private long notBefore;
  @Nullable private Future<?> look;
  @Nullable private Future<?> earlierLook;
  @Nullable private Future<?> unawaited; // the first look
  @Nullable private Long lookedUpAt;
  private boolean isQueued;
  private boolean isClosed;

  TargetWatch(Scheduler scheduler, Clock clock, Consumer<Warning> warnings) {
    this.scheduler = scheduler;
    this.clock = clock;
    this.warnings = warnings;
    this.views = new ViewWatch(clock, warnings);
    this.notBefore = clock.nanoTime();
  }

  /** A watch that warns under the id of a stream or a batch write. */
  public static TargetWatch of(Clock clock, Consumer<Warning> warnings) {
    return new TargetWatch(Scheduler.background("questdb-sf-views"), clock, warnings);
  }

  /**
   * Takes tables that are being written, and queues a look at their views.
   *
   * @param keepsConnection whether the driver may hold a connection for SQL afterwards
   * @param looksForGaps whether the rows name these tables, so that no check at the start has seen
   *     whether an unfinished rewrite has left a gap in them
   */
  public synchronized void wrote(
      ConnectSettings settings,
      Collection<String> tables,
      boolean keepsConnection,
      boolean looksForGaps) {
    this.looksForGaps |= looksForGaps;
    this.settings = settings;
    this.keepsConnection = keepsConnection;
    tables.forEach(table -> written.add(Names.fold(table)));
    if (!isQueued && !isClosed && !written.isEmpty()) {
      isQueued = true;
      earlierLook = look;
      look = scheduler.schedule(this::look, millisToNextLook());
      unawaited = earlierLook == null ? look : unawaited;
    }
  }

  /** Lets the first look rely on a lookup of the only table since this time, if it is not null. */
  public synchronized void firstLookAsOf(@Nullable Long time) {
    lookedUpAt = time;
  }

  /** See {@link ViewWatch#wrote}. */
  public void tookRows(Map<String, TimeSpan> times) {
    views.wrote(times);
  }

  private long millisToNextLook() {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(notBefore - clock.nanoTime()));
  }

  /**
   * Waits briefly for the first look, and only once. A late row that reached the server before it
   * would hide which buckets were history.
   */
  public void awaitFirstLook() {
    Future<?> first;
    synchronized (this) {
      first = unawaited;
      unawaited = null;
    }
    await(first);
  }

  /** Ends the watch of an append. Waits briefly for a look that is due, since the job may exit. */
  public void finish() {
    Future<?> last;
    synchronized (this) {
      last = isQueued && millisToNextLook() > 0 ? earlierLook : look;
    }
    await(last);
    close();
  }

  private static void await(@Nullable Future<?> look) {
    try {
      if (look != null) {
        look.get(WAIT_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // Spark is stopping the write
    } catch (CancellationException | ExecutionException | TimeoutException e) {
      LOG.debug("The write goes on without a check of its views.", e);
    }
  }

  /** Cancels a look that has not begun. */
  public synchronized void close() {
    isClosed = true;
    if (look != null) {
      look.cancel(false);
    }
  }

  private void look() {
    Set<String> tables;
    boolean withGaps;
    Long since;
    synchronized (this) {
      since = lookedUpAt;
      lookedUpAt = null;
      tables = written;
      withGaps = looksForGaps;
      written = new LinkedHashSet<>();
      isQueued = false;
      restFor(INTERVAL_MILLIS);
    }
    ask((sql, host) -> {
      if (withGaps) {
        List<String> unseen = tables.stream().filter(table -> !seen.contains(table)).toList();
        UnfinishedRewrite.warningsOfMany(sql, host, unseen).forEach(warnings);
        seen.addAll(unseen);
      }
      if (since != null && tables.size() == 1) {
        views.look(sql, host, tables.iterator().next(), since);
      } else {
        views.look(sql, host, tables);
      }
    });
  }

  private interface Requests {
    void send(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException;
  }

  private void ask(Requests requests) {
    ConnectSettings login;
    boolean disconnects;
    synchronized (this) {
      login = settings;
      disconnects = !keepsConnection;
    }
    SqlOverHttp sql = new SqlOverHttp(login).within(INTERVAL_MILLIS);
    Endpoint host = sql.server().byHealth(login.endpoints()).get(0);
    try {
      requests.send(sql, host);
    } catch (SqlFailure e) {
      LOG.debug("Cannot check the written tables on {}: {}", host, e.describe());
      if (e.isPermanent() || e.isDenied() || e.isRefusedLogin()) {
        restFor(REST_MILLIS);
      }
    } catch (SfException e) {
      LOG.debug("Cannot check the written tables on {}.", host, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    if (disconnects) {
      sql.disconnect(host);
    }
  }

  private synchronized void restFor(long millis) {
    notBefore = clock.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
  }
}
