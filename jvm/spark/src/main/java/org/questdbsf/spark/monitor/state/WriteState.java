package org.questdbsf.spark.monitor.state;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import javax.annotation.Nullable;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.net.Endpoint;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.spark.report.Verdict;

/**
 * The driver's record of one write: a batch write, or a {@linkplain org.questdbsf.spark run} of the
 * streaming sink. Its main job is to turn the cumulative counters in executors' snapshots into
 * increases, although snapshots may be lost, repeated or out of order.
 *
 * <p>A series is a sequence of one executor's snapshots whose counters add up from the same zero.
 * An executor that has forgotten an idle write begins a new series, with a higher id, at zero.
 */
public final class WriteState {

  /**
   * How many series are kept for each executor. The oldest goes first, since it no longer grows.
   */
  private static final int MAX_SERIES = 16;

  /** An executor's cumulative counters, as of the snapshot with this number. */
  private record Series(MetricValues counters, long number) {}

  /** The query that made the write. */
  public final QueryState query;

  /**
   * Where the rows go, with the health of the connections. A restarted query takes the destination
   * over, and is then its {@code query}.
   */
  final Destination destination;

  /** The write's totals over all executors. */
  final MetricValues counters = new MetricValues();

  /** Each executor's series by their ids, which grow. The runs of a sink share this map. */
  private final Map<ExecutorId, NavigableMap<Long, Series>> series;

  public final ConnectSettings connectSettings;
  WriteSpec spec;

  /** The micro-batch whose tasks began last. */
  long batch = WriteSpec.NO_BATCH;

  /** False until the table and settings are checked, which a stream does at its first input. */
  boolean passedChecks;

  /** Why the write has failed; OK until then. */
  Verdict failure = Verdict.OK;

  /** The latest errors of lanes that have given up, the newest first; see {@link OutageErrors}. */
  final Deque<SfErrorEvent> heldOutageErrors = new ArrayDeque<>();

  boolean outageErrorSent;

  /**
   * A second record of this write, or null. Only a write that a {@code foreachBatch} makes on
   * another thread has two: this record belongs to the stream, and the twin to the Spark session.
   * Both the stream and the session can then wait for the rows.
   */
  @Nullable WriteState twin;

  /**
   * {@code previousRun} is the same sink's write before a restart, or null. Its series are kept,
   * because an executor continues them until it gets a task of the new run.
   */
  WriteState(
      WriteSpec spec, QueryState query, Destination destination, @Nullable WriteState previousRun) {
    this.spec = spec;
    this.connectSettings = spec.settings().config().connectSettings();
    this.query = query;
    this.destination = destination;
    this.series = previousRun == null ? new HashMap<>() : previousRun.series;
  }

  String id() {
    return spec.writeId();
  }

  boolean hasFailed() {
    return failure.needsAttention();
  }

  /**
   * Notes tables and hosts that {@code await_visible} must ask about. The hosts are those that have
   * acknowledged rows; empty if none is known yet.
   */
  void addTablesToAwait(Collection<Endpoint> hosts, Collection<String> tables) {
    destination.query.tables.add(connectSettings, hosts, tables);
    if (twin != null) {
      twin.addTablesToAwait(hosts, tables);
    }
  }

  /** As {@link #addTablesToAwait}, for the table in the write's options, if they name one. */
  void addOwnTableToAwait() {
    addTablesToAwait(/* hosts= */ List.of(), spec.options().text(SfOption.TABLE).stream().toList());
  }

  /**
   * Stores a snapshot as the newest of its series, and returns by how much the counters have risen.
   * A repeated or outdated snapshot changes nothing, and gives no increase.
   */
  MetricValues advanceCounters(Snapshot snapshot) {
    var known = series.computeIfAbsent(snapshot.executor(), key -> new TreeMap<>());
    Series last = known.get(snapshot.series());
    boolean seriesIsForgotten = known.size() == MAX_SERIES && snapshot.series() < known.firstKey();
    boolean outdated = last != null && snapshot.number() <= last.number;
    if (seriesIsForgotten || outdated) {
      return new MetricValues();
    }
    MetricValues current = snapshot.metrics().counters();
    known.put(snapshot.series(), new Series(current, snapshot.number()));
    if (known.size() > MAX_SERIES) {
      known.pollFirstEntry();
    }
    if (last != null) {
      return current.since(last.counters);
    }
    // This is the first snapshot of its series. If it is of another run, its counts so far are not
    // this write's, and only later increases count.
    boolean isOfThisRun = snapshot.run().equals(spec.run());
    if (!isOfThisRun) {
      return new MetricValues();
    }
    MetricValues zero = new MetricValues();
    return current.since(zero);
  }

  void forgetExecutor(String executorId) {
    series.keySet().removeIf(executor -> executor.id().equals(executorId));
  }

  /** Whether the newest report of some executor has this write's id. */
  boolean isReportedOn() {
    return destination.group.reports.values().stream()
        .map(last -> last.snapshot().run().queryId()) // Spark calls a write's id queryId
        .anyMatch(writeId -> writeId.equals(id()));
  }
}
