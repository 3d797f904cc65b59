package org.questdbsf.spark.driver;

import java.util.Map;
import org.questdbsf.spark.options.SfOptions;

/** The state of one query run, refreshed before it is shown. */
public final class QueryRun {
  private final SfOptions options;
  private final DriverLedger ledger;
  private final Runnable refresh;
  private volatile String streamId;
  private volatile String lanes;

  /**
   * Creates a run that has not begun.
   *
   * @param refresh updates the ledger from the lanes in this JVM, if any
   */
  public QueryRun(SfOptions options, Runnable refresh) {
    this.options = options;
    this.ledger = new DriverLedger(options.commitOn().onDisk());
    this.refresh = refresh;
  }

  /** The ledger of task and executor reports. */
  public DriverLedger ledger() {
    return ledger;
  }

  /**
   * Names the lanes of this run by {@code LaneSettings.identity()}. Call it before the run begins.
   */
  public void usesLanes(String identity) {
    lanes = identity;
  }

  boolean sharesLanesWith(QueryRun other) {
    return lanes != null && lanes.equals(other.lanes);
  }

  /** In local mode, reads the lanes' current state into the ledger. */
  void refresh() {
    refresh.run();
  }

  /** Returns the metrics for the query's progress report. */
  public Map<String, String> metrics() {
    refresh();
    Map<String, String> metrics = ledger.metrics();
    metrics.put("commit_on", options.commitOn().text());
    return metrics;
  }

  /** Marks this run as a write in the given streaming query's {@code foreachBatch}. */
  void setStreamId(String stream) {
    streamId = stream;
  }

  /** The id of the enclosing streaming query, or null. */
  String streamId() {
    return streamId;
  }

  SfOptions options() {
    return options;
  }

  /** Returns the JSON for {@link QueryRegistry#counters}. */
  String json(long[] earlier) {
    refresh();
    return ledger.json(earlier).put("commit_on", options.commitOn().text()).toString();
  }

  /** The sink's description in the query's progress. */
  @Override
  public String toString() {
    return "questdb-sf[" + options.target() + ", commit_on=" + options.commitOn().text() + "]";
  }
}
