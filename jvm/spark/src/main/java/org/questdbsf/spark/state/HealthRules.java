package org.questdbsf.spark.state;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.questdbsf.spark.ledger.Findings;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.ExecutorId;
import org.questdbsf.spark.report.Health;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.status.SenderState;

/** Judges a query at one moment. No other class combines verdicts. */
final class HealthRules {
  private static final Verdict RESTARTED = Verdict.unknown("until the restarted stream writes");
  private static final Verdict NOT_SURVEYED =
      Verdict.unknown("until the executors have looked at sf_dir");

  /**
   * The destinations whose lanes count: the newest, and those with running writes or waiting rows.
   */
  final List<Destination> live;

  /**
   * The slots with rows that the live destinations know. A slot of another writer is left out while
   * some stream sends that slot.
   */
  final List<WaitingSlot> slots;

  /** The part of {@link #slots} that nothing sends. */
  final List<WaitingSlot> stranded;

  /**
   * Whether the rows that earlier runs have left on disk are known; always true for a batch write.
   */
  final boolean surveyed;

  /** The verdict on the slots of removed executors. */
  final Verdict orphans;

  /** The verdict on connections and slots alone. */
  final Verdict lanes;

  /** The verdict without what other writes have found. */
  final Verdict own;

  /** What any write or watch has found of the servers that a stream has work for. */
  final Verdict servers;

  /**
   * What users see: {@link #own}, joined by {@link #servers} unless the query has its own trouble.
   */
  final Verdict verdict;

  final DropRules drops;

  private final QueryState query;
  private final Moment now;
  private final ServerTroubles troubles;

  HealthRules(QueryState query, DriverState driver) {
    this.query = query;
    this.now = driver.now;
    this.troubles = driver.servers;
    this.live =
        query.destinations.values().stream()
            .filter(destination -> isLive(destination, driver.slots))
            .toList();
    // A new executor may meet this query before the stream that sends a slot.
    this.slots =
        driver.slots.of(live.stream().map(destination -> destination.group).toList()).stream()
            .filter(slot -> slot.isOwn() || !driver.table.anyStreamSends(slot.slot()))
            .map(slot -> query.stream == null ? slot : query.stream.claim(slot))
            .toList();
    this.stranded = slots.stream().filter(slot -> !slot.isUndelivered()).toList();
    this.surveyed = query.stream == null || query.stream.unsurveyed(driver.slots).isEmpty();
    this.orphans = Advice.orphaned(slots, query.spec.options());
    this.lanes = worst(live.stream().map(this::ofConnections)).or(orphans);
    Verdict ofQuery = query.stream == null ? query.failure : ofStream(query.stream);
    this.own = lanes.or(ofQuery).or(ofRows());
    List<Destination> inUse =
        query.destinations.values().stream()
            .filter(destination -> isRecent(destination) || live.contains(destination))
            .toList();
    this.drops = new DropRules(query, inUse);
    this.servers = worst(inUse.stream().map(destination -> ofServer(destination, driver)));
    this.verdict = own.needsAttention() ? own : own.or(servers);
  }

  static Verdict worst(Stream<Verdict> verdicts) {
    return verdicts.reduce(Verdict.OK, Verdict::or);
  }

  private boolean isLive(Destination destination, SlotTable table) {
    if (destination.newest == query.newest || destination.runningWrites > 0) {
      return true;
    }
    LaneGroup group = destination.group;
    List<WaitingSlot> waiting = table.of(List.of(group));
    boolean ownRowsWait = waiting.stream().anyMatch(WaitingSlot::isOwn);
    if (ownRowsWait || group.gauge(SfMetric.SUSPENDED_TABLES, now) > 0) {
      return true;
    }
    if (!isRecent(destination)) {
      return false;
    }
    return !waiting.isEmpty()
        || destination.drops.isMost()
        || group.gauge(SfMetric.UNACKED_FRAMES, now) > 0;
  }

  /**
   * Whether this run of a stream wrote there in its newest write's micro-batch or the batch before.
   */
  boolean isRecent(Destination destination) {
    return destination.newest.query == query
        && query.stream != null
        && destination.batch >= query.newest.destination.batch - 1;
  }

  /** A run checks its server when it begins, which outdates earlier findings. */
  private Health knownOfServer(Destination destination) {
    return troubles.of(destination.newest.login, query.began, now);
  }

  private Verdict ofServer(Destination destination, DriverState driver) {
    Health known = knownOfServer(destination);
    if (known.isOk() || query.stream == null) {
      return Verdict.OK;
    }
    boolean hasWork =
        query.hasUnfinishedBatch()
            || driver.slots.of(List.of(destination.group)).stream()
                .anyMatch(WaitingSlot::isUndelivered);
    return hasWork ? Advice.of(known, "", destination.newest.spec, null) : Verdict.OK;
  }

  /** Whether a batch cannot end before a server answers. */
  boolean batchWaits() {
    return query.hasUnfinishedBatch()
        && Stream.of(lanes, own, servers).anyMatch(part -> part.state().isOfConnection());
  }

  /** The driver's own attempts count before the first report, and while a batch is held back. */
  private Verdict ofConnections(Destination destination) {
    if (!destination.healthOnDriver.isOk()) {
      return Advice.of(
          destination.healthOnDriver, " (driver)", destination.newest.spec, destination.heldSince);
    } else if (!destination.reported && !destination.healthAtStart.isOk()) {
      return Advice.of(destination.healthAtStart, "", destination.newest.spec, null);
    }
    return destination.links.keySet().stream()
        .filter(executor -> !destination.links.get(executor).health.isOk())
        .max(
            Comparator.comparing(
                executor -> destination.links.get(executor).health, Health::compareGravity))
        .map(executor -> ofExecutor(destination, executor))
        .orElse(Verdict.OK);
  }

  private Verdict ofExecutor(Destination destination, ExecutorId executor) {
    Health health = destination.links.get(executor).health;
    // Only a lane gives up after its limit. An adopter has no limit.
    boolean limited =
        health.kind() == SenderState.Kind.RECONNECTING
            && !destination.group.openLanes(executor).isEmpty();
    Instant waitsSince = limited ? health.since() : null;
    if (health.isJustDisconnected()) {
      Health known = knownOfServer(destination);
      if (known.compareGravity(health) > 0) {
        return Advice.of(known, "", destination.newest.spec, waitsSince);
      }
    }
    return Advice.of(
        health, " (executor " + executor.id() + ")", destination.newest.spec, waitsSince);
  }

  private Verdict ofStream(StreamState stream) {
    Findings found = stream.findings;
    if (stream.restarted) {
      return RESTARTED.or(found.alarm());
    }
    boolean sinkAwaitsSurvey = !surveyed && query.spec.kind() == WriteSpec.Kind.SINK;
    boolean searching = !found.unfound().isEmpty() || sinkAwaitsSurvey;
    boolean serverWasTried =
        query.newest.begun || found.audited() || query.newest.destination.hasAnswers();
    boolean untried = !serverWasTried && slots.stream().noneMatch(WaitingSlot::isUndelivered);
    // A stop interrupts the writes of the open micro-batch, which is no failure.
    Verdict caught =
        stream.lastWrites.failureBefore(query.running ? Long.MAX_VALUE : stream.openBatch);
    return query
        .failure
        .or(caught)
        .or(found.alarm())
        .or(worst(stream.reads.values().stream().map(Advice::of)))
        .or(ofSuspendedTables(found))
        .or(found.audit())
        .or(searching ? NOT_SURVEYED : Verdict.OK)
        .or(untried ? Verdict.NO_ROWS_YET : Verdict.OK);
  }

  private static Verdict ofSuspendedTables(Findings found) {
    if (found.suspended().isEmpty()) {
      return Verdict.OK;
    }
    return Advice.suspended(found.suspendedSince(), found.suspended());
  }

  /** The troubles that no single lane sees: suspended tables, dropped rows and stranded slots. */
  private Verdict ofRows() {
    List<Destination> suspended =
        live.stream()
            .filter(destination -> destination.group.gauge(SfMetric.SUSPENDED_TABLES, now) > 0)
            .toList();
    List<String> tables =
        suspended.stream()
            .flatMap(destination -> destination.newest.spec.options().text(SfOption.TABLE).stream())
            .distinct()
            .toList();
    List<Destination> dropping =
        live.stream().filter(destination -> destination.drops.isMost()).toList();
    return lasting(Verdict.State.SUSPENDED, suspended, since -> Advice.suspended(since, tables))
        .or(lasting(Verdict.State.DROPPING, dropping, since -> dropping(since, dropping.get(0))))
        .or(lasting(Verdict.State.STRANDED, stranded, since -> Advice.stranded(since, stranded)));
  }

  /** Dates a trouble from when it first had causes, and forgets that date when none is left. */
  private Verdict lasting(Verdict.State state, List<?> causes, Function<Instant, Verdict> words) {
    if (causes.isEmpty()) {
      query.troubleSince.remove(state);
      return Verdict.OK;
    }
    return words.apply(query.troubleSince.computeIfAbsent(state, key -> now.instant()));
  }

  private Verdict dropping(Instant since, Destination destination) {
    String rows =
        destination.drops.percent() + "% of the latest rows" + query.forTable(destination);
    return Advice.dropping(
        since, rows, destination.drops.lastDrops(), query.lastDropReason, query.lastDropper);
  }

  /**
   * The verdict that a wait for rows shows. The caller of a failed batch write has had its error.
   */
  Verdict ofWait() {
    if (query.isSuperseded()) {
      return Verdict.OK;
    }
    boolean isFailedBatchWrite = query.stream == null && query.failure.needsAttention();
    return isFailedBatchWrite ? lanes : verdict;
  }

  /** The trouble that no wait can end without an operator; OK if there is none. */
  Verdict hopeless() {
    Verdict shown = ofWait();
    boolean halted =
        lanes.state() == Verdict.State.HALTED
            && live.stream()
                .anyMatch(destination -> destination.group.gauge(SfMetric.FAILED_SLOTS, now) > 0);
    boolean failed = query.failure.needsAttention() && shown.state() == Verdict.State.FAILED;
    boolean answersForHalt = halted && !query.isSuperseded();
    if (failed || answersForHalt) {
      return shown;
    } else if (query.findings().alarm().state() == Verdict.State.LOST) {
      return query.findings().alarm();
    } else if (stranded.stream().anyMatch(WaitingSlot::isOwn)) {
      return shown.or(ofRows());
    }
    return runDropsAtLastCommit();
  }

  /**
   * While tasks run, the totals may have their drops but not yet their rows, so the verdict from
   * before those tasks stands.
   */
  Verdict runDropsAtLastCommit() {
    boolean tasksRun = live.stream().anyMatch(destination -> destination.tasksRun);
    return tasksRun ? query.droppedBeforeTasks : runDropsNow();
  }

  Verdict runDropsNow() {
    return mayJudgeDrops() ? drops.ofRun() : Verdict.OK;
  }

  Verdict latestRowDrops() {
    return mayJudgeDrops() ? drops.ofLatestRows() : Verdict.OK;
  }

  /** The totals are complete once the rows of earlier runs are sent. */
  private boolean mayJudgeDrops() {
    if (isClosed() || !surveyed) {
      return false;
    }
    return slots.stream().noneMatch(slot -> slot.isOwn() && !slot.isCommitted());
  }

  /** Whether a later query has taken over, or the caller of a batch write has had its error. */
  private boolean isClosed() {
    if (query.stream != null) {
      return query.stream.restarted;
    }
    return query.isSuperseded() || query.failure.needsAttention();
  }
}
