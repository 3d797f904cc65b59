package org.questdbsf.spark.state;

import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import javax.annotation.Nullable;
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
 * <p>An outage can be found in three ways, each with its own field: by a write's checks at its
 * start ({@link #healthAtStart}), by the driver later on ({@link #healthOnDriver}), and by an
 * executor ({@link #links}).
 *
 * <p>Only the driver's event thread uses this class. Other classes read the fields, but change them
 * only through the methods here, except where a field says so.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A lane is a task's buffer of rows on an executor, with the thread that sends them to
 *       QuestDB. Writes with equal settings share their lanes, as a {@link LaneGroup}. A
 *       destination is one query's use of such a group.
 *   <li>A run lasts from one start of a query to its stop.
 * </ul>
 */
final class Destination {

  final LaneGroup group;

  /** The executors that have reported. A removed executor has no link. */
  final Map<ExecutorId, ExecutorLink> links = new TreeMap<>();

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

  /**
   * Whether a later query of the same kind (stream or batch write) has taken over the lanes. Set by
   * {@link LaneGroup#usedBy}.
   */
  boolean superseded;

  /** Whether an executor has reported since the start, even if Spark has removed that executor. */
  boolean reported;

  /** The rows and drops of {@link #query}, which does the counting. */
  DestinationDrops drops = new DestinationDrops();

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

  /** Makes a query responsible for the rows. Writes and drops are counted anew; health stays. */
  void assignTo(QueryState owner) {
    query = owner;
    runningWrites = 0;
    drops = new DestinationDrops();
  }

  void writeBegan(WriteState write) {
    newest = write;
    runningWrites++;
    if (runningWrites == 1) {
      boolean rowsMayWaitOnDisk =
          write.spec.kind() == WriteSpec.Kind.FOREACH_BATCH && write.spec.stores();
      resetHealth(rowsMayWaitOnDisk);
    }
  }

  void usedInBatch(long openBatch) {
    batch = openBatch;
  }

  void tasksBegan() {
    tasksRun = true;
  }

  void tasksEnded() {
    tasksRun = false;
  }

  void batchReleased() {
    heldSince = null;
  }

  void markReported() {
    reported = true;
  }

  void forgetExecutor(String id) {
    links.keySet().removeIf(executor -> executor.id().equals(id));
  }

  /** Records and announces that a write's checks have reached no server. */
  void outageFoundAtStart(WriteState write, Health outage) {
    healthAtStart = outage;
    boolean isNews = write.query.announcer.recordHealth(write, outage);
    if (isNews) {
      String logged = null;
      if (write.spec.kind() == WriteSpec.Kind.FOREACH_BATCH) { // other writes log in their checks
        logged = Advice.outageAtStart(outage, write.spec);
      }
      write.query.announcer.announceLanes(write, /* from= */ null, outage, logged);
    }
  }

  /**
   * Forgets earlier troubles when a new write begins, because that write tries the server anew.
   *
   * @param rowsMayWaitOnDisk whether earlier rows may still wait on disk, so that the troubles
   *     which executors have reported stay valid
   */
  private void resetHealth(boolean rowsMayWaitOnDisk) {
    if (rowsMayWaitOnDisk) {
      links.values().removeIf(link -> link.health().isOk() || link.health().equals(healthAtStart));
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
    ExecutorLink link =
        links.computeIfAbsent(snapshot.executor(), key -> new ExecutorLink(healthAtStart));
    long answers = ExecutorLink.answersIn(gain);
    link.recordReport(snapshot, answers);
    Health health = snapshot.health();
    // An executor without lanes says "ok" too, so a recovery needs an answer of a server.
    boolean silentSinceStart = !link.hasAnswers() && !healthAtStart.isOk();
    if (health.isOk() && (silentSinceStart || link.isSilentSinceOutage(snapshot))) {
      return;
    }
    if (health.kind() != link.health().kind()) {
      announceChange(snapshot.executor(), health);
    }
    link.setHealth(health);
    if (answers > 0 && health.isOk()) {
      endOutagesOfIdleDestinations();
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
        && query.health.liveDestinations.stream()
            .filter(other -> other != this && other.links.containsKey(executor))
            .allMatch(other -> other.links.get(executor).health().isOk());
  }

  /**
   * Records the end of a write. After the last running write, an answer to any executor ends the
   * outage that was found at the start, also for executors that have had no rows to send.
   */
  void writeEnded() {
    runningWrites--;
    boolean answered =
        links.values().stream().anyMatch(link -> link.hasAnswers() && link.health().isOk());
    if (runningWrites == 0 && answered) {
      endOutageAtStart();
    }
  }

  /** Also ends that outage in the links which began with it, and have had no other health since. */
  private void endOutageAtStart() {
    links.values().stream()
        .filter(link -> link.health().equals(healthAtStart))
        .forEach(link -> link.setHealth(Health.OK));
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
      query.updateHealth();
      query.announcer.announceLanes(
          newest,
          /* from= */ null,
          Health.OK,
          ": QuestDB answers; health is " + query.health.verdict.health());
    }
  }

  /** Whether an executor is reconnecting. Before any report, the checks at the start decide. */
  boolean isReconnecting() {
    if (!reported) {
      return !healthAtStart.isOk();
    }
    return links.values().stream()
        .anyMatch(link -> link.health().kind() == SenderState.Kind.RECONNECTING);
  }

  boolean hasAnswers() {
    return links.values().stream().anyMatch(ExecutorLink::hasAnswers);
  }
}
