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
 * The driver's record of one place that a query writes to. It tracks the health of the connections
 * from each executor and from the driver, announces outages and recoveries, and counts dropped
 * rows. Only a stream with {@code foreachBatch} has several destinations.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A lane is a task's buffer of rows on an executor, with the thread that sends them to
 *       QuestDB. Writes with equal settings share their lanes, as a {@link LaneGroup}. A
 *       destination is one query's use of such a group.
 *   <li>A frame is a group of rows that is sent and acknowledged as a whole. A receipt names the
 *       host, table and transaction of rows that QuestDB has acknowledged.
 *   <li>A run lasts from one start of a query to its stop.
 *   <li>{@code await_visible} is the user's call that waits until written rows can be queried. It
 *       throws if most rows were dropped. Drops are excused, which means no longer counted, some
 *       time after the user has had such an error.
 * </ul>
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

    /**
     * The last accepted health. See {@link Destination#lacksProofOfRecovery} for what is ignored.
     */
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

  /** The query that is responsible for the rows. A stream's next run takes the destination over. */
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

  /**
   * Whether a batch's tasks are running. Their rows are counted only when they commit, but lanes
   * may report drops of those rows earlier.
   */
  boolean tasksRun;

  /** Whether a later query of the same kind (stream or batch write) has taken over the lanes. */
  boolean superseded;

  /** Whether an executor has reported since the start, even if Spark has removed that executor. */
  boolean reported;

  /** The dropped share of the latest rows. Each run of a stream begins anew. */
  DropShare drops = new DropShare();

  /** The rows of this run with the backlog that the run took over, less the excused drops. */
  DropTotals totals = DropTotals.NONE;

  /**
   * How many rows of {@link #totals} had been dropped, other than for their age, when {@code
   * await_visible} last threw; 0 once those are excused.
   */
  long badRowsAtLastThrow;

  /** The outage that a write's checks found at its start; OK once a server has answered. */
  Health healthAtStart = Health.OK;

  /** The driver's last failed attempt, dated from its first failure; OK after an answer. */
  Health healthOnDriver = Health.OK;

  /** Since when the driver delays a batch's tasks to wait for a server; null while it does not. */
  @Nullable Instant heldSince;

  Destination(LaneGroup group, QueryState query) {
    this.group = group;
    this.query = query;
  }

  /**
   * Counts rows and drops from the counters' increase, and {@code inherited} rows of earlier runs.
   */
  void count(MetricValues gain, long inherited) {
    drops.count(gain, inherited);
    totals = totals.plus(gain, inherited);
  }

  /**
   * Forgets earlier troubles when a new write begins, because that write tries the server anew.
   *
   * @param rowsMayWaitOnDisk whether earlier rows may still wait on disk, so that the troubles
   *     which executors have reported stay valid
   */
  void resetHealth(boolean rowsMayWaitOnDisk) {
    if (rowsMayWaitOnDisk) {
      links.values().removeIf(link -> link.health.isOk() || link.health.equals(healthAtStart));
    } else {
      links.clear();
    }
    reported = !links.isEmpty();
    healthAtStart = Health.OK;
    healthOnDriver = Health.OK;
    heldSince = null;
  }

  /** Updates an executor's health from its newest snapshot and its counters' increase. */
  void report(Snapshot snapshot, MetricValues gain) {
    Link link = links.computeIfAbsent(snapshot.executor(), key -> new Link());
    long answers = ANSWERS.stream().mapToLong(gain::get).sum();
    link.answers += answers;
    Health health = snapshot.health();
    noteNewOutage(link, snapshot);
    if (health.isOk() && lacksProofOfRecovery(link, snapshot)) {
      return;
    }
    if (health.kind() != link.health.kind()) {
      announceChange(snapshot.executor(), health);
    }
    link.health = health;
    if (answers > 0 && health.isOk()) {
      endOutagesOfIdleDestinations();
    }
  }

  /** Remembers the answers up to the start of an outage, so that a later answer can be told. */
  private static void noteNewOutage(Link link, Snapshot snapshot) {
    Health health = snapshot.health();
    boolean framesWaitForServer =
        health.kind() == SenderState.Kind.RECONNECTING
            && snapshot.metrics().get(SfMetric.UNACKED_FRAMES) > 0;
    if (framesWaitForServer && health.since().isAfter(link.outageSince)) {
      link.outageSince = health.since();
      link.answersBeforeOutage = link.answers;
      link.receiptsBeforeOutage = snapshot.receipts();
    }
  }

  /**
   * Passes a server's answer on to the query's destinations that have the same address and no
   * running write. Neither the driver nor an idle executor tries the server for those any more.
   */
  private void endOutagesOfIdleDestinations() {
    query.destinations.values().stream()
        .filter(other -> other.runningWrites == 0)
        .filter(other -> other.newest.login.endpoints().equals(newest.login.endpoints()))
        .forEach(Destination::endOutageAtStart);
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
    if (isPartialRecovery) {
      return;
    }
    boolean isNews = query.announcer.recordHealth(newest, health);
    if (isNews) {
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

  /**
   * Records the end of a write. After the last running write, an answer to any executor ends the
   * outage that was found at the start, also for executors that have had no rows to send.
   */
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

  /**
   * Records that the driver has failed to reach a server, and announces the first such failure.
   *
   * @param holdsBatch whether the driver delays a batch meanwhile; the failure then gets an event,
   *     but no log line from here
   */
  void driverFailed(Health health, boolean holdsBatch) {
    if (healthOnDriver.isOk()) {
      String logged = holdsBatch ? null : ", driver: health is " + health.text();
      query.announcer.announceLanes(newest, /* from= */ null, health, logged);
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
      query.count(
          newest, /* executor= */ null, new MetricValues().add(SfMetric.RECONNECTS_SUCCEEDED, 1));
    }
    final boolean recovered = !healthOnDriver.isOk() || !healthAtStart.isOk();
    endOutageAtStart();
    healthOnDriver = Health.OK;
    heldSince = null;
    if (recovered) {
      query.announcer.outageEnded(newest);
      query.announcer.announceLanes(
          newest,
          /* from= */ null,
          Health.OK,
          ": QuestDB answers; health is " + query.updateHealth().verdict.health());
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
