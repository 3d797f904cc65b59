package org.questdbsf.spark.state;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import javax.annotation.Nullable;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.Verdict;

/** One write of a query. Executors report under the write's id, so their counters arrive here. */
public final class WriteState {
  /** An executor begins a series whenever it has forgotten a query. Only the latest still grow. */
  private static final int MAX_SERIES = 16;

  /** An executor's cumulative counters, as of the snapshot with this number. */
  private record Series(MetricValues counters, long number) {}

  /** The query that made the write. After a restart, the destination belongs to a later query. */
  final QueryState query;

  final Destination destination;
  final MetricValues counters = new MetricValues();

  /** Each executor's series by their ids, which grow. The runs of a sink share this map. */
  private final Map<ExecutorId, NavigableMap<Long, Series>> series;

  final ConnectSettings login;
  WriteSpec spec;

  /** The micro-batch whose tasks began last. */
  long batch = WriteSpec.NO_BATCH;

  /** Whether the write has passed its checks. A stream without input has not. */
  boolean begun;

  Verdict failure = Verdict.OK;

  /** This write as its session's wait sees it; see {@link DriverState#batchWriteBegan}. */
  @Nullable WriteState twin;

  /** An executor continues the series of a stream's previous run until it gets a new task. */
  WriteState(
      WriteSpec spec, QueryState query, Destination destination, @Nullable WriteState previousRun) {
    this.spec = spec;
    this.login = spec.settings().config().connectSettings();
    this.query = query;
    this.destination = destination;
    this.series = previousRun == null ? new HashMap<>() : previousRun.series;
  }

  String id() {
    return spec.run().queryId();
  }

  /** Notes tables and hosts that {@code await_visible} must ask about, also for the twin. */
  void answerFor(Collection<Endpoint> hosts, Collection<String> tables) {
    destination.query.tables.add(login, hosts, tables);
    if (twin != null) {
      twin.answerFor(hosts, tables);
    }
  }

  /** Returns what a snapshot adds to the counters: nothing if it is repeated or overtaken. */
  MetricValues gain(Snapshot snapshot) {
    var known = series.computeIfAbsent(snapshot.executor(), key -> new TreeMap<>());
    Series last = known.get(snapshot.series());
    boolean evicted = known.size() == MAX_SERIES && snapshot.series() < known.firstKey();
    boolean outdated = last != null && snapshot.number() <= last.number;
    if (evicted || outdated) {
      return new MetricValues();
    }
    MetricValues now = snapshot.metrics().counters();
    known.put(snapshot.series(), new Series(now, snapshot.number()));
    if (known.size() > MAX_SERIES) {
      known.pollFirstEntry();
    }
    if (last != null) {
      return now.since(last.counters);
    }
    // An unknown series of another run counts only from this snapshot on.
    boolean isOfThisRun = snapshot.run().equals(spec.run());
    MetricValues baseline = isOfThisRun ? new MetricValues() : now;
    return now.since(baseline);
  }

  void forget(String executorId) {
    series.keySet().removeIf(executor -> executor.id().equals(executorId));
  }

  /** Whether the newest report of some executor has this write's id. */
  boolean isReportedOn() {
    return destination.group.reports.values().stream()
        .anyMatch(last -> last.snapshot().run().queryId().equals(id()));
  }
}
