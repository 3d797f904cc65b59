package org.questdbsf.spark.state;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.annotation.Nullable;
import org.questdbsf.admission.Receipts.Receipt;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.MetricValues;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Snapshot;
import org.questdbsf.status.SenderState;

/**
 * A query's use of one {@link LaneGroup}: the health of its connections, and its dropped rows. Only
 * a stream with {@code foreachBatch} has several destinations.
 */
final class Destination {
  /** These counters grow only if a server has answered. */
  private static final List<SfMetric> ANSWERS =
      List.of(
          SfMetric.FRAMES_SENT,
          SfMetric.FRAMES_ACKED,
          SfMetric.RECONNECTS_SUCCEEDED,
          SfMetric.DRAINERS_SUCCEEDED);

  /** The state of one executor's lanes. */
  final class Link {
    /** The last health that was believed. An "ok" without proof does not replace an outage. */
    Health health = healthAtStart;

    /** The sum of the executor's {@link #ANSWERS} counters. The sum never falls. */
    private long answers;

    /** The value of {@link #answers} when the last outage was reported; -1 before any outage. */
    private long answersBeforeOutage = -1;

    /** When the last outage with unacknowledged frames began. The time only moves forward. */
    private Instant outageSince = Instant.MIN;

    /** The executor's receipts when that outage was reported. */
    private List<Receipt> receiptsBeforeOutage = List.of();
  }

  final LaneGroup group;

  /** The executors that have reported. A removed executor has no link. */
  final Map<ExecutorId, Link> links = new TreeMap<>();

  /** The query that answers for the rows. A stream's next run takes the destination over. */
  QueryState query;

  /**
   * The write that began last; never null once the first write is registered. After a restart, this
   * may be a write of the stream's previous run.
   */
  WriteState newest;

  /**
   * How many writes of {@link #query} have begun here and not ended. A restart resets the count.
   */
  int runningWrites;

  /**
   * The stream's open micro-batch when the newest write began. The write itself learns its batch
   * only later.
   */
  long batch;

  /** Whether the lanes may report drops of rows that no commit has counted yet. */
  boolean tasksRun;

  /** Whether a later query of the same kind has taken over the lanes. */
  boolean superseded;

  /** Whether an executor has reported since the start, even if Spark has removed that executor. */
  boolean reported;

  /** The dropped share of the latest rows. Each run of a stream begins anew. */
  DropShare drops = new DropShare();

  /** The rows of this run with the backlog that the run took over, less the excused drops. */
  DropTotals totals = DropTotals.NONE;

  /**
   * How many dead letters {@link #totals} had when {@code await_visible} last threw; 0 once those
   * are excused.
   */
  long raisedLetters;

  /** The outage that a write's checks found at its start; OK once a server has answered. */
  Health healthAtStart = Health.OK;

  /** The driver's last failed attempt, dated from its first failure; OK after an answer. */
  Health healthOnDriver = Health.OK;

  /** Since when the driver holds a batch back; null while no batch is held. */
  @Nullable Instant heldSince;

  Destination(LaneGroup group, QueryState query) {
    this.group = group;
    this.query = query;
  }

  void count(MetricValues gain, long inherited) {
    drops.count(gain, inherited);
    totals = totals.plus(gain, inherited);
  }

  /** A new write tries the server anew. Only the trouble of stored rows outlasts their write. */
  void resetHealth(boolean keepsStored) {
    if (keepsStored) {
      links.values().removeIf(link -> link.health.isOk() || link.health.equals(healthAtStart));
    } else {
      links.clear();
    }
    reported = !links.isEmpty();
    healthAtStart = Health.OK;
    healthOnDriver = Health.OK;
    heldSince = null;
  }

  /** Takes an executor's newest snapshot, and what its counters have gained. */
  void report(Snapshot snapshot, MetricValues gain) {
    Link link = links.computeIfAbsent(snapshot.executor(), key -> new Link());
    long answers = ANSWERS.stream().mapToLong(gain::get).sum();
    link.answers += answers;
    Health health = snapshot.health();
    boolean framesWaitForServer =
        health.kind() == SenderState.Kind.RECONNECTING
            && snapshot.metrics().get(SfMetric.UNACKED_FRAMES) > 0;
    if (framesWaitForServer && health.since().isAfter(link.outageSince)) {
      link.outageSince = health.since();
      link.answersBeforeOutage = link.answers;
      link.receiptsBeforeOutage = snapshot.receipts();
    }
    if (health.isOk() && lacksProofOfRecovery(link, snapshot)) {
      return;
    }
    if (health.kind() != link.health.kind()) {
      announceChange(snapshot.executor(), health);
    }
    link.health = health;
    if (answers > 0 && health.isOk()) {
      // The driver no longer watches for an ended write, and an idle executor never finds out.
      query.destinations.values().stream()
          .filter(other -> other.runningWrites == 0)
          .filter(other -> other.newest.login.endpoints().equals(newest.login.endpoints()))
          .forEach(Destination::endOutageAtStart);
    }
  }

  /** An executor without lanes says "ok" too, so a recovery needs an answer of a server. */
  private boolean lacksProofOfRecovery(Link link, Snapshot snapshot) {
    // Receipts show an answer even if the report that counted the answer was lost.
    boolean silentSinceOutage =
        link.answers == link.answersBeforeOutage
            && link.receiptsBeforeOutage.containsAll(snapshot.receipts());
    boolean silentSinceStart = link.answers == 0 && !healthAtStart.isOk();
    return silentSinceOutage || silentSinceStart;
  }

  private void announceChange(ExecutorId from, Health health) {
    boolean isPartialRecovery = health.isOk() && !otherConnectionsAreOk(from);
    if (!isPartialRecovery && query.announcer.isNews(newest, health)) {
      String logged =
          ", executor %s on %s: health is %s".formatted(from.id(), from.host(), health.text());
      query.announcer.announceLanes(newest, from, health, logged);
    }
  }

  /** A recovery is no news while the driver or the executor's other lanes still have trouble. */
  private boolean otherConnectionsAreOk(ExecutorId executor) {
    return healthOnDriver.isOk()
        && query.health.live.stream()
            .filter(other -> other != this && other.links.containsKey(executor))
            .allMatch(other -> other.links.get(executor).health.isOk());
  }

  /** An answer during the write outdates the outage at its start, also for idle executors. */
  void writeEnded() {
    runningWrites--;
    boolean answered =
        links.values().stream().anyMatch(link -> link.answers > 0 && link.health.isOk());
    if (runningWrites == 0 && answered) {
      endOutageAtStart();
    }
  }

  private void endOutageAtStart() {
    links.values().stream()
        .filter(link -> link.health.equals(healthAtStart))
        .forEach(link -> link.health = Health.OK);
    healthAtStart = Health.OK;
  }

  /** Takes a failed attempt of the driver. */
  void driverFailed(Health health, boolean holdsBatch) {
    if (healthOnDriver.isOk()) {
      String logged = holdsBatch ? null : ", driver: health is " + health.text();
      query.announcer.announceLanes(newest, null, health, logged);
    }
    if (holdsBatch) {
      heldSince = health.since();
    }
    // The driver may have found the outage long before this batch.
    Instant since = healthOnDriver.isOk() ? health.since() : healthOnDriver.since();
    healthOnDriver =
        new Health(
            health.kind(),
            since,
            health.cause(),
            health.causeKind(),
            health.host(),
            health.attempts());
  }

  /** Ends the outages that the driver has found, and announces the recovery. */
  void serverAnswered() {
    boolean heldForOutage = heldSince != null && !healthOnDriver.isOk();
    boolean wasConnectedBefore = healthAtStart.isOk(); // a first connection is no reconnect
    if (heldForOutage && wasConnectedBefore) {
      query.count(newest, null, new MetricValues().add(SfMetric.RECONNECTS_SUCCEEDED, 1));
    }
    final boolean recovered = !healthOnDriver.isOk() || !healthAtStart.isOk();
    endOutageAtStart();
    healthOnDriver = Health.OK;
    heldSince = null;
    if (recovered) {
      query.announcer.outageEnded(newest);
      query.announcer.announceLanes(
          newest,
          null,
          Health.OK,
          ": QuestDB answers; health is " + query.judge().verdict.health());
    }
  }

  /** Whether an executor is reconnecting. Before any report, the checks at the start decide. */
  boolean isReconnecting() {
    if (!reported) {
      return !healthAtStart.isOk();
    }
    return links.values().stream()
        .anyMatch(link -> link.health.kind() == SenderState.Kind.RECONNECTING);
  }

  boolean hasAnswers() {
    return links.values().stream().anyMatch(link -> link.answers > 0);
  }
}
