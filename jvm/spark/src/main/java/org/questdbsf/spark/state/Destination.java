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
    Health health = healthAtStart;
    private long answers;
    private long answersBeforeOutage = -1;
    private Instant outageSince = Instant.MIN;
    private List<Receipt> receiptsBeforeOutage = List.of();
  }

  final LaneGroup group;
  final Map<ExecutorId, Link> links = new TreeMap<>();
  QueryState query;
  WriteState newest;
  int runningWrites;

  /** The stream's open micro-batch at the newest write, which may not know its own batch yet. */
  long batch;

  /** Whether the lanes may report drops of rows that no commit has counted yet. */
  boolean tasksRun;

  /** Whether a later query of the same kind has taken over the lanes. */
  boolean superseded;

  /** Whether an executor has reported since the start, even one that is removed now. */
  boolean reported;

  DropShare drops = new DropShare();
  DropTotals totals = DropTotals.NONE;

  /** The dead letters of the totals for which {@code await_visible} has raised. */
  long raisedLetters;

  /** What the checks at the start found, and what the driver last found while rows waited. */
  Health healthAtStart = Health.OK;

  Health healthOnDriver = Health.OK;

  /** Since when the driver holds a batch back. */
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
    links
        .values()
        .removeIf(link -> !keepsStored || link.health.isOk() || link.health.equals(healthAtStart));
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
    if (health.kind() == SenderState.Kind.RECONNECTING
        && snapshot.metrics().get(SfMetric.UNACKED_FRAMES) > 0
        && health.since().isAfter(link.outageSince)) {
      link.outageSince = health.since();
      link.answersBeforeOutage = link.answers;
      link.receiptsBeforeOutage = snapshot.receipts();
    }
    // An executor without lanes says "ok" too, so a recovery needs an answer of a server.
    // Receipts show an answer even if the report that counted the answer was lost.
    boolean unproven =
        link.answers == link.answersBeforeOutage
                && link.receiptsBeforeOutage.containsAll(snapshot.receipts())
            || link.answers == 0 && !healthAtStart.isOk();
    if (health.isOk() && unproven) {
      return;
    }
    if (health.kind() != link.health.kind()
        && (!health.isOk() || isRestWell(snapshot.executor()))
        && query.isNews(newest, health)) {
      ExecutorId from = snapshot.executor();
      query.announceLanes(
          newest,
          from,
          health.text(),
          ", executor %s on %s: health is %s".formatted(from.id(), from.host(), health.text()));
    }
    link.health = health;
    if (answers > 0 && health.isOk()) {
      // The driver no longer watches for an ended write, and an idle executor never finds out.
      query.destinations.values().stream()
          .filter(to -> to.runningWrites == 0)
          .filter(to -> to.newest.login.endpoints().equals(newest.login.endpoints()))
          .forEach(Destination::endOutageAtStart);
    }
  }

  /** A recovery is no news while the driver or the executor's other lanes still have trouble. */
  private boolean isRestWell(ExecutorId executor) {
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
      query.announceLanes(
          newest, null, health.text(), holdsBatch ? null : ", driver: health is " + health.text());
    }
    heldSince = holdsBatch ? health.since() : heldSince;
    // The driver may have found the outage long before this batch.
    Instant since = healthOnDriver.isOk() ? health.since() : healthOnDriver.since();
    healthOnDriver =
        new Health(health.kind(), since, health.cause(), health.host(), health.attempts());
  }

  void serverAnswered() {
    if (heldSince != null && !healthOnDriver.isOk() && healthAtStart.isOk()) {
      query.count(newest, null, new MetricValues().add(SfMetric.RECONNECTS_SUCCEEDED, 1));
    }
    final boolean recovered = !healthOnDriver.isOk() || !healthAtStart.isOk();
    endOutageAtStart();
    healthOnDriver = Health.OK;
    heldSince = null;
    if (recovered) {
      query.outageEnded(newest);
      query.announceLanes(
          newest,
          null,
          Health.OK.text(),
          ": QuestDB answers; health is " + query.judge().verdict.health());
    }
  }

  /** Whether the newest that is known of some executor, or of the start, is an outage. */
  boolean isReconnecting() {
    return !reported
        ? !healthAtStart.isOk()
        : links.values().stream()
            .anyMatch(link -> link.health.kind() == SenderState.Kind.RECONNECTING);
  }

  boolean hasAnswers() {
    return links.values().stream().anyMatch(link -> link.answers > 0);
  }
}
