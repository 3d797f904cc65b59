package org.questdbsf.spark.state;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import javax.annotation.Nullable;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.Verdict;

/** One write of a query. Executors report under the write's id, so their counters arrive here. */
public final class WriteState {
  /** An executor begins a series whenever it has forgotten a query. Only the latest still grow. */
  private static final int MAX_SERIES = 16;

  private record Series(MetricValues counters, long number) {}

  final QueryState query;
  final Destination destination;
  final MetricValues counters = new MetricValues();
  private final Map<ExecutorId, NavigableMap<Long, Series>> series;
  final ConnectSettings login;
  WriteSpec spec;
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

  /** Returns what a snapshot adds to the counters: nothing if it is repeated or overtaken. */
  MetricValues gain(Snapshot snapshot) {
    var known = series.computeIfAbsent(snapshot.executor(), key -> new TreeMap<>());
    Series last = known.get(snapshot.series());
    boolean evicted = known.size() == MAX_SERIES && snapshot.series() < known.firstKey();
    if (evicted || last != null && snapshot.number() <= last.number) {
      return new MetricValues();
    }
    MetricValues now = snapshot.metrics().counters();
    known.put(snapshot.series(), new Series(now, snapshot.number()));
    if (known.size() > MAX_SERIES) {
      known.pollFirstEntry();
    }
    return now.since(
        last != null
            ? last.counters
            : snapshot.run().equals(spec.run()) ? new MetricValues() : now);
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
