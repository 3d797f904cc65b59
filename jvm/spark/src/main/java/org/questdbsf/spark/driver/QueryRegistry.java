package org.questdbsf.spark.driver;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQueryListener;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.MetricSum;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.TelemetryMessage;
import org.questdbsf.spark.report.WriteSummary;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This driver's running and recently ended queries that use the sink. Routes reports that executors
 * send between commits to the right ledger. Thread-safe.
 */
public final class QueryRegistry {
  private static final Logger LOG = LoggerFactory.getLogger(QueryRegistry.class);

  /** The number of ended runs whose metrics are kept. */
  private static final int MAX_ENDED = 256;

  private QueryRegistry() {}

  /** By query id; guarded by itself. */
  private static Map<String, QueryRun> runs() {
    return DriverJvm.here().runs;
  }

  /** Registers a run, replacing any earlier run with the same id. */
  public static void begin(String queryId, QueryRun run) {
    synchronized (runs()) {
      runs().values().stream()
          .filter(run::sharesLanesWith)
          .findAny()
          .or(() -> Optional.ofNullable(runs().get(queryId))) // restarted with other options
          .ifPresent(earlier -> run.ledger().share(earlier.ledger().backlog()));
      evict(queryId);
      runs().put(queryId, run);
    }
    String message = run + ": " + run.options().commitOn().describe();
    SfHandlers.fire(SfEvent.ofQuery(SfEvent.Kind.STARTED, queryId, message));
  }

  private static void evict(String queryId) {
    DriverJvm here = DriverJvm.here();
    here.ended.remove(queryId);
    QueryRun run = here.runs.remove(queryId);
    if (run == null) {
      return;
    }
    add(here.countedByEvictedRuns, run);
    if (run.streamId() != null) {
      add(here.evictedCounters(run.streamId()), run);
    }
  }

  private static void add(long[] counters, QueryRun run) {
    for (SfMetric metric : SfMetric.values()) {
      if (metric.kind() == SfMetric.Kind.COUNTER) {
        counters[metric.ordinal()] += run.ledger().value(metric);
      }
    }
  }

  /** Records that a run ended without failure. */
  public static void end(String queryId, DriverLedger ledger, String cause) {
    end(queryId, ledger, SfEvent.Kind.ENDED, cause, null);
  }

  /**
   * Records the end of a run. Its metrics stay available until newer runs evict it.
   *
   * @param kind ENDED or FAILED
   * @param cause why, in a few words
   * @param write the summary of a batch write; null for a stream
   */
  static void end(
      String queryId, DriverLedger ledger, SfEvent.Kind kind, String cause, WriteSummary write) {
    try (var scope = LogContext.ofQuery(queryId, null).open()) {
      ledger.logEnd(queryId);
    }
    synchronized (runs()) {
      Set<String> ended = DriverJvm.here().ended;
      if (runs().containsKey(queryId) && ended.add(queryId) && ended.size() > MAX_ENDED) {
        evict(ended.iterator().next());
      }
    }
    long rows = ledger.undeliveredRows();
    String backlog = "; " + rows + " rows to be delivered: " + ledger.undeliveredBySlot();
    SfHandlers.fire(SfEvent.ofQuery(kind, queryId, rows == 0 ? cause : cause + backlog, write));
  }

  /** Listens for the end of a query and its cause, which Spark does not pass to the sink. */
  public static void listenForEnd(SparkSession session, String queryId, DriverLedger ledger) {
    class QueryEndListener extends StreamingQueryListener {
      @Override
      public void onQueryStarted(QueryStartedEvent event) {}

      @Override
      public void onQueryProgress(QueryProgressEvent event) {}

      @Override
      public void onQueryTerminated(QueryTerminatedEvent event) {
        if (event.id().toString().equals(queryId)) {
          String trace = FailureCause.trace(event.json());
          if (trace.isEmpty()) {
            end(queryId, ledger, "stopped");
          } else {
            end(queryId, ledger, SfEvent.Kind.FAILED, FailureCause.of(trace), null);
          }
          session.streams().removeListener(this);
        }
      }
    }
    session.streams().addListener(new QueryEndListener());
  }

  /** Listens for removed executors, which send no further reports. Once per application. */
  public static void listenForRemovedExecutors(SparkContext context) {
    if (DriverJvm.here().listening.add(context)) {
      context.addSparkListener(new ExecutorListener());
    }
  }

  private static final class ExecutorListener extends SparkListener {
    @Override
    public void onExecutorRemoved(SparkListenerExecutorRemoved removed) {
      List<QueryRun> runs;
      synchronized (runs()) {
        runs = new ArrayList<>(runs().values());
      }
      runs.forEach(run -> run.ledger().executorRemoved(removed.executorId()));
    }
  }

  /** Hands an executor's report to the ledger of its query. */
  public static void receive(TelemetryMessage message) {
    QueryRun run;
    synchronized (runs()) {
      run = runs().get(message.queryId());
    }
    if (run != null) {
      run.ledger().merge(message.report());
      return;
    }
    LOG.debug("Received a report for unknown query {}.", message.queryId());
    for (SfEvent event : message.report().events()) {
      if (event.error() != null) {
        DriverLedger.log(event.error());
      }
      SfHandlers.fire(event);
    }
  }

  /**
   * Returns a query's current metrics as a JSON object with {@code total}, {@code executors} by id,
   * {@code health}, {@code undelivered_rows_by_slot} and {@code commit_on}; null for an unknown
   * query. For a query that writes in {@code foreachBatch}, the total counters cover all its
   * writes, and everything else comes from the last write.
   */
  public static String counters(String queryId) {
    QueryRun run;
    long[] earlier = new long[SfMetric.values().length];
    synchronized (runs()) {
      run = runs().get(queryId);
      if (run == null) {
        run = lastOf(queryId, earlier);
      }
    }
    return run == null ? null : run.json(earlier);
  }

  /** Returns a stream's last write, or null. Adds the other writes' counters to {@code earlier}. */
  private static QueryRun lastOf(String streamId, long[] earlier) {
    QueryRun last = null;
    for (QueryRun run : runs().values()) {
      if (streamId.equals(run.streamId())) {
        if (last != null) {
          add(earlier, last);
        }
        last = run;
      }
    }
    if (last != null) {
      Arrays.setAll(earlier, i -> earlier[i] + DriverJvm.here().evictedCounter(streamId, i));
    }
    return last;
  }

  /** Returns a metric aggregated over all queries of this driver. */
  public static long value(SfMetric metric) {
    running().forEach(QueryRun::refresh);
    MetricSum sum = new MetricSum(metric);
    List<QueryRun> runs;
    synchronized (runs()) {
      runs = new ArrayList<>(runs().values());
      sum.add("", DriverJvm.here().countedByEvictedRuns[metric.ordinal()]);
    }
    Set<Backlog> counted = new HashSet<>();
    for (QueryRun run : runs) {
      if (metric.kind() == SfMetric.Kind.COUNTER || counted.add(run.ledger().backlog())) {
        sum.add(run.options().text(SfOption.SF_DIR).orElse(""), run.ledger().value(metric));
      }
    }
    return sum.value();
  }

  private static List<QueryRun> running() {
    synchronized (runs()) {
      Set<String> ended = DriverJvm.here().ended;
      return runs().keySet().stream().filter(id -> !ended.contains(id)).map(runs()::get).toList();
    }
  }
}
