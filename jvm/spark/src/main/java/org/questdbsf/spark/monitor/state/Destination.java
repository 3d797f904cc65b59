package org.questdbsf.spark.monitor.state;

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
 * The driver's record of one {@linkplain org.questdbsf.spark.monitor.state query}'s writes that
 * have the same settings. It tracks the health of their connections from each executor and from the
 * driver, and announces outages and recoveries. Only a stream with {@code foreachBatch} has several
 * destinations.
 *
 * <p>An outage can be found in three ways, each with its own field: by a write's checks at its
 * start ({@link #healthAtStart}), by the driver later on ({@link #healthOnDriver}), and by an
 * executor ({@link #linkByExecutor}).
 *
 * <p>Only the driver's event thread uses this class. Other classes read the fields, but change them
 * only through the methods here, except where a field says so.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A write is one {@code save()} or streaming sink. The driver checks the server before the
 *       write's tasks start.
 *   <li>A link is the driver's record of one executor's connection health.
 * </ul>
 */
final class Destination {
  // An announcement names the executor that found the health, and has a suffix that follows the
  // query's id in the log. These constants stand for no executor and no suffix.
  private static final ExecutorId FROM_DRIVER = null;
  private static final String NO_LOG_LINE = null;

  final LaneGroup group;

  /** Each executor's connection health, from its first report until Spark removes it. */
  final Map<ExecutorId, ExecutorLink> linkByExecutor = new TreeMap<>();

  /** The query that is responsible for the rows. A stream's next run takes the destination over. */
  QueryState query;

  /**
   * The write that began last; never null once the first write is registered. After a restart, this
   * may be a write of the stream's previous run.
   */
  WriteState newestWrite;

  /**
   * How many writes of {@link #query} have begun here and not ended. A restart resets the count.
   */
  int runningWrites;

  /**
   * The stream's open micro-batch when the newest write began. The write itself learns its batch
   * only later.
   */
  long batchOfNewestWrite;

  /**
   * Whether a batch's tasks are running. Their rows are counted only when they commit, but lanes
   * may report drops of those rows earlier.
   */
  boolean hasRunningTasks;

  /**
   * Whether a later query of the same kind (stream or batch write) has taken over the lanes. Set by
   * {@link LaneGroup#usedBy}.
   */
  boolean superseded;

  /** Whether an executor has reported since {@link #resetHealth}, or a link has survived it. */
  boolean anyExecutorReported;

  /** The counts of written and dropped rows, which {@link #query} updates. */
  DestinationDrops drops = new DestinationDrops();

  /**
   * The outage that a write's checks found at its start; OK once a server has answered. A new link
   * inherits this health.
   */
  Health healthAtStart = Health.OK;

  /** The driver's last failed attempt, dated from its first failure; OK after an answer. */
  Health healthOnDriver = Health.OK;

  /** Since when the driver holds back a batch to wait for a server; null while it does not. */
  @Nullable Instant batchHeldSince;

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
    newestWrite = write;
    runningWrites++;
    if (runningWrites == 1) {
      boolean rowsMayWaitOnDisk =
          write.spec.kind() == WriteSpec.Kind.FOREACH_BATCH && write.spec.commitsOnDisk();
      resetHealth(rowsMayWaitOnDisk);
    }
  }

  void usedInBatch(long openBatch) {
    batchOfNewestWrite = openBatch;
  }

  void tasksBegan() {
    hasRunningTasks = true;
  }

  void tasksEnded() {
    hasRunningTasks = false;
  }

  void batchReleased() {
    batchHeldSince = null;
  }

  void markReported() {
    anyExecutorReported = true;
  }

  void forgetExecutor(String id) {
    linkByExecutor.keySet().removeIf(executor -> executor.id().equals(id));
  }

  /** Records and announces that a write's checks have reached no server. */
  void outageFoundAtStart(WriteState write, Health outage) {
    healthAtStart = outage;
    boolean isNews = write.query.announcer.recordAndCheckIfNew(write, outage);
    if (!isNews) {
      return;
    }
    boolean wasLoggedByChecks = write.spec.kind() != WriteSpec.Kind.FOREACH_BATCH;
    String logSuffix = wasLoggedByChecks ? NO_LOG_LINE : Advice.outageAtStart(outage, write.spec);
    write.query.announcer.announceHealth(write, FROM_DRIVER, outage, logSuffix);
  }

  /**
   * Forgets earlier troubles when a new write begins, because that write tries the server anew.
   *
   * @param rowsMayWaitOnDisk whether earlier rows may still wait on disk, so that the troubles
   *     which executors have reported stay valid
   */
  private void resetHealth(boolean rowsMayWaitOnDisk) {
    if (rowsMayWaitOnDisk) {
      linkByExecutor.values().removeIf(link -> link.health().isOk() || hasInheritedHealth(link));
    } else {
      linkByExecutor.clear();
    }
    anyExecutorReported = !linkByExecutor.isEmpty();
    healthAtStart = Health.OK;
    healthOnDriver = Health.OK;
    batchHeldSince = null;
  }

  private boolean hasInheritedHealth(ExecutorLink link) {
    return link.health().equals(healthAtStart);
  }

  /** Updates an executor's health from its newest snapshot and its counters' increase. */
  void updateHealth(Snapshot snapshot, MetricValues increase) {
    ExecutorLink link =
        linkByExecutor.computeIfAbsent(snapshot.executor(), key -> new ExecutorLink(healthAtStart));
    long serverAnswers = ExecutorLink.answersIn(increase);
    link.recordReport(snapshot, serverAnswers);
    Health health = snapshot.health();
    if (health.isOk() && isRecoveryUnproven(link, snapshot)) {
      return;
    }
    if (health.kind() != link.health().kind()) {
      announceChange(snapshot.executor(), health);
    }
    link.setHealth(health);
    if (serverAnswers > 0 && health.isOk()) {
      query.announcer.serverAnswered(newestWrite);
      endOutagesOfIdleDestinations();
    }
  }

  /** An executor without lanes says "ok" too, so only a server's answer proves a recovery. */
  private boolean isRecoveryUnproven(ExecutorLink link, Snapshot snapshot) {
    boolean outageAtStartMayLast = !link.hasServerAnswered() && !healthAtStart.isOk();
    return outageAtStartMayLast || link.isSilentSinceOutage(snapshot);
  }

  /**
   * Passes a server's answer on to the query's destinations that have the same address and no
   * running write. Neither the driver nor an idle executor tries the server for those any more.
   */
  private void endOutagesOfIdleDestinations() {
    query.destinations.values().stream()
        .filter(other -> other.runningWrites == 0)
        .filter(this::hasSameAddress)
        .forEach(Destination::endOutageAtStart);
  }

  private boolean hasSameAddress(Destination other) {
    var address = newestWrite.connectSettings.endpoints();
    return other.newestWrite.connectSettings.endpoints().equals(address);
  }

  private void announceChange(ExecutorId from, Health health) {
    boolean isPartialRecovery = health.isOk() && !otherConnectionsAreOk(from);
    if (isPartialRecovery) {
      return;
    }
    boolean isNews = query.announcer.recordAndCheckIfNew(newestWrite, health);
    if (isNews) {
      String logSuffix =
          ", executor %s on %s: health is %s".formatted(from.id(), from.host(), health.text());
      query.announcer.announceHealth(newestWrite, from, health, logSuffix);
    }
  }

  /** A recovery is no news while the driver or the executor's other lanes still have trouble. */
  private boolean otherConnectionsAreOk(ExecutorId executor) {
    return healthOnDriver.isOk()
        && query.health.liveDestinations.stream()
            .filter(other -> other != this && other.linkByExecutor.containsKey(executor))
            .allMatch(other -> other.linkByExecutor.get(executor).health().isOk());
  }

  /**
   * Records the end of a write. After the last running write, an answer to any executor ends the
   * outage that was found at the start, also for executors that have had no rows to send.
   */
  void writeEnded() {
    runningWrites--;
    boolean answered =
        linkByExecutor.values().stream()
            .anyMatch(link -> link.hasServerAnswered() && link.health().isOk());
    if (runningWrites == 0 && answered) {
      endOutageAtStart();
    }
  }

  /** Clears {@link #healthAtStart}, here and in the links that inherited it. */
  private void endOutageAtStart() {
    linkByExecutor.values().stream()
        .filter(this::hasInheritedHealth)
        .forEach(link -> link.setHealth(Health.OK));
    healthAtStart = Health.OK;
  }

  /**
   * Records that the driver has failed to reach a server, and announces the first such failure.
   *
   * @param holdsBatch whether the driver holds back a batch meanwhile; the failure then gets an
   *     event, but no log line from here
   */
  void driverFailedToConnect(Health health, boolean holdsBatch) {
    if (healthOnDriver.isOk()) {
      String logSuffix = holdsBatch ? NO_LOG_LINE : ", driver: health is " + health.text();
      query.announcer.announceHealth(newestWrite, FROM_DRIVER, health, logSuffix);
    }
    if (holdsBatch) {
      batchHeldSince = health.since();
    }
    // The driver may have found the outage long before this batch.
    Instant since = healthOnDriver.isOk() ? health.since() : healthOnDriver.since();
    healthOnDriver = withSince(health, since);
  }

  private static Health withSince(Health health, Instant since) {
    return new Health(
        health.kind(), since, health.cause(), health.causeKind(), health.host(), health.attempts());
  }

  /** Ends the outages that the driver has found, and announces the recovery. */
  void serverAnsweredDriver() {
    countReconnectIfBatchWasHeld();
    final boolean recovered = !healthOnDriver.isOk() || !healthAtStart.isOk();
    endOutageAtStart();
    healthOnDriver = Health.OK;
    batchHeldSince = null;
    if (recovered) {
      announceRecoveryOnDriver();
    }
  }

  private void countReconnectIfBatchWasHeld() {
    // The driver counts its attempts only while it holds back a batch, and its successes likewise.
    boolean heldForOutage = batchHeldSince != null && !healthOnDriver.isOk();
    // A first connection is no reconnect. Earlier writes of foreachBatch may have had other lanes.
    boolean wasConnectedBefore = healthAtStart.isOk() || ExecutorLink.answersIn(query.counters) > 0;
    if (heldForOutage && wasConnectedBefore) {
      query.count(
          newestWrite,
          /* executor= */ null,
          new MetricValues().add(SfMetric.RECONNECTS_SUCCEEDED, 1));
    }
  }

  private void announceRecoveryOnDriver() {
    query.announcer.serverAnswered(newestWrite);
    query.updateHealth();
    String logSuffix = ": QuestDB answers; health is " + query.health.shownVerdict.health();
    query.announcer.announceHealth(newestWrite, FROM_DRIVER, Health.OK, logSuffix);
  }

  /** Whether an executor is reconnecting. Before any report, the checks at the start decide. */
  boolean isReconnecting() {
    if (!anyExecutorReported) {
      return !healthAtStart.isOk();
    }
    return linkByExecutor.values().stream()
        .anyMatch(link -> link.health().kind() == SenderState.Kind.RECONNECTING);
  }

  boolean hasServerAnswered() {
    return linkByExecutor.values().stream().anyMatch(ExecutorLink::hasServerAnswered);
  }
}
