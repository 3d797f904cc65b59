package org.questdbsf.spark.driver;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;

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
    ObjectNode counters,
    Verdict verdict) {
  /** A batch write that has ended badly is news for so long. */
  private static final Duration NEWS = Duration.ofHours(1);

  /** A metric's total. */
  public long get(SfMetric metric) {
    return counters.path("total").path(metric.key()).asLong();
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

  /** Whether its verdict needs attention. A lost connection does not once no row waits for it. */
  public boolean isIll() {
    return verdict.needsAttention() && (isActive() || !verdict.state().isOfConnection());
  }

  /** When it ended; when its verdict began if Spark has not announced the end yet. */
  public Instant endedAt() {
    return end != null ? end.at() : verdict.since();
  }

  /**
   * Whether it is active, or has ended ill and nothing has taken its place. A stream stays down
   * until somebody restarts it, so its failure does not get old.
   */
  public boolean isCurrent(List<WriteView> all, Instant now) {
    return isActive()
        || isIll()
            && (isStream || endedAt().plus(NEWS).isAfter(now))
            && all.stream().noneMatch(this::isReplacedBy);
  }

  /** A stream with a new checkpoint has a new id, and so has each run of a batch write. */
  private boolean isReplacedBy(WriteView other) {
    return other.began.isAfter(endedAt())
        && other.isStream == isStream
        && other.target.equals(target)
        && Objects.equals(other.name, name);
  }
}
