package org.questdbsf.spark.monitor.state;

import java.time.Instant;
import java.util.List;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.status.SenderState;

/**
 * What the driver knows of one executor's connections to one target in QuestDB: their health, and
 * whether a server has answered since the last outage. An executor without any connection reports
 * "ok" too, so only an answer proves a recovery.
 */
final class ExecutorLink {
  /** These counters grow only if a server has answered. */
  private static final List<SfMetric> ANSWERS =
      List.of(
          SfMetric.FRAMES_SENT,
          SfMetric.FRAMES_ACKED,
          SfMetric.RECONNECTS_SUCCEEDED,
          SfMetric.DRAINERS_SUCCEEDED);

  /**
   * An outage in which frames waited, with the answers and {@linkplain org.questdbsf.spark
   * receipts} up to its first report.
   */
  private record Outage(Instant since, long answersBefore, List<Receipt> receiptsBefore) {}

  private Health health;

  /** The sum of the executor's {@link #ANSWERS} counters. The sum never falls. */
  private long answers;

  /** Null before the first outage. Stays after a recovery. */
  @Nullable private Outage lastOutage;

  ExecutorLink(Health initial) {
    this.health = initial;
  }

  /** The number of a server's answers in an increase of the counters. */
  static long answersIn(MetricValues increase) {
    return ANSWERS.stream().mapToLong(increase::get).sum();
  }

  Health health() {
    return health;
  }

  void setHealth(Health health) {
    this.health = health;
  }

  /**
   * Counts answers and notes a new outage. The caller decides whether to believe the snapshot's
   * health, and then calls {@link #setHealth}.
   */
  void recordReport(Snapshot snapshot, long newAnswers) {
    answers += newAnswers;
    Health reported = snapshot.health();
    boolean framesWaitForServer =
        reported.kind() == SenderState.Kind.RECONNECTING
            && snapshot.metrics().get(SfMetric.UNACKED_FRAMES) > 0;
    if (framesWaitForServer && (lastOutage == null || reported.since().isAfter(lastOutage.since))) {
      lastOutage = new Outage(reported.since(), answers, snapshot.receipts());
    }
  }

  boolean hasServerAnswered() {
    return answers > 0;
  }

  /** Whether there was an outage, and no server has answered since. */
  boolean isSilentSinceOutage(Snapshot newest) {
    // Receipts show an answer even if the report that counted the answer was lost.
    return lastOutage != null
        && answers == lastOutage.answersBefore
        && lastOutage.receiptsBefore.containsAll(newest.receipts());
  }
}
