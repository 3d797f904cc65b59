package org.questdbsf.spark.driver;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Instant;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;

/**
 * A stream or a batch write at one moment, for display. A stream with {@code foreachBatch} is one
 * view of all its writes.
 *
 * @param id as for {@link QueryRegistry#counters}
 * @param name the stream's name; null if it has none
 * @param target the table, or the column that names it
 * @param servers as {@code host:port}; null for a write that was refused at its start
 * @param end how it ended; null while it runs, and for a stream whose end the sink did not see
 * @param superseded whether a later write has taken over its lanes and their backlog
 * @param counters what {@link QueryRegistry#counters} gives
 */
public record WriteView(
    String id,
    boolean isStream,
    String name,
    String target,
    String servers,
    Instant began,
    boolean running,
    SfEvent end,
    boolean superseded,
    ObjectNode counters) {

  /** A metric's total. */
  public long get(SfMetric metric) {
    return counters.path("total").path(metric.key()).asLong();
  }

  public String health() {
    return counters.path("health").asText();
  }

  /** Whether tasks commit before the server has their rows. */
  public boolean stores() {
    return counters.path("commit_on").asText().equals(CommitOn.STORE.text())
        || get(SfMetric.UNDELIVERED_ROWS) > 0;
  }

  /** Whether rows may still move, as they do from disk after the write has ended. */
  public boolean isActive() {
    return running || !superseded && get(SfMetric.UNDELIVERED_ROWS) > 0;
  }
}
