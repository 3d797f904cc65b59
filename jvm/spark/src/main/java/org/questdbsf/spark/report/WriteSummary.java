package org.questdbsf.spark.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.Serializable;
import java.util.Map;
import org.questdbsf.Stable;

/**
 * The outcome of a finished batch write.
 *
 * @param target the table, or the column that names it, for display
 * @param streamId Spark's id of the streaming query whose {@code foreachBatch} made it, or null
 * @param batch the micro-batch of that query, −1 without one
 * @param rows rows of tasks that committed
 * @param bytes bytes of those rows as encoded
 * @param rowsDropped rows in dead letters instead, or discarded by a TTL
 * @param millis from the first task's start to the end
 * @param metrics counters, gauges, health and commit_on, as a query's progress has them
 */
@Stable
public record WriteSummary(
    String target,
    String streamId,
    long batch,
    long rows,
    long bytes,
    long rowsDropped,
    long millis,
    Map<String, String> metrics)
    implements Serializable {
  private static final long MILLIS = 1000;

  public WriteSummary {
    metrics = Map.copyOf(metrics);
  }

  /** An upper bound for the duplicates; see the metric {@code possible_duplicates}. */
  public long possibleDuplicates() {
    return Long.parseLong(metrics.getOrDefault(SfMetric.POSSIBLE_DUPLICATES.key(), "0"));
  }

  /** How many of the rows were skipped for their version; see the metric {@code rows_outdated}. */
  public long rowsOutdated() {
    return Long.parseLong(metrics.getOrDefault(SfMetric.ROWS_OUTDATED.key(), "0"));
  }

  /** Describes the write, as in {@code 1,000 rows, 16.2 KiB in 0.842 s, 1,187 rows/s}. */
  public String describe() {
    String rate = Amounts.count(rows * MILLIS / Math.max(1, millis));
    return "%s rows, %s in %s, %s rows/s"
            .formatted(Amounts.count(rows), Amounts.bytes(bytes), Amounts.seconds(millis), rate)
        + (rowsDropped == 0 ? "" : "; " + Amounts.count(rowsDropped) + " rows dropped")
        + (rowsOutdated() == 0 ? "" : "; " + Amounts.count(rowsOutdated()) + " rows outdated")
        + (possibleDuplicates() == 0
            ? ""
            : "; " + Amounts.count(possibleDuplicates()) + " possible duplicates");
  }

  ObjectNode json() {
    ObjectNode json = Json.object().put("target", target).put("stream_id", streamId);
    json.put("batch", batch).put("rows", rows).put("bytes", bytes);
    json.put("rows_dropped", rowsDropped).put("millis", millis);
    json.put("possible_duplicates", possibleDuplicates());
    json.put("rows_outdated", rowsOutdated());
    ObjectNode all = json.putObject("metrics");
    metrics.forEach(all::put);
    return json;
  }
}
