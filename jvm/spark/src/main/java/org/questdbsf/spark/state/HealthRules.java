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

/**
 * Computes the health of one query at one moment. The constructor derives the verdicts that users
 * see, and the methods from {@link #ofWait} on say when {@code await_visible}, the user's wait for
 * written rows, must fail. A new instance is made after each change of the query.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A verdict is a health state with its cause and advice. {@code a.or(b)} is the worse of two
 *       verdicts.
 *   <li>A lane is a task's buffer of rows on an executor, with the thread that sends them to
 *       QuestDB. A destination is one query's use of the lanes that writes with equal settings
 *       share. A batch write is superseded once a later one has taken over its lanes.
 *   <li>A slot is a directory below {@code sf_dir} in which an executor keeps rows until QuestDB
 *       acknowledges them. A slot is orphaned once Spark has removed its executor, and stranded if
 *       only an operator can send it. The query's "own" slots are all but the stranded slots of
 *       other writers.
 *   <li>A survey is an executor's report of the slots in which it has found unsent rows. An adopter
 *       is the background sender with which an executor drains slots that were left behind.
 *   <li>The ledger is a record in a stream's checkpoint, by which the sink notices lost rows. Its
 *       {@link Findings} include an alarm for such a loss, and the state of its audits, which
 *       compare the ledger with the server.
 * </ul>
 */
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

  /** What any query has found of the servers that a stream has work for. */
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
    // A new executor may report another stream's slot as stranded, if it has had no task of that
    // stream yet. The filter leaves such a slot out.
    this.slots =
        driver.slots.of(live.stream().map(destination -> destination.group).toList()).stream()
            .filter(slot -> slot.isOwn() || !driver.table.anyStreamSends(slot.slot()))
            .map(slot -> query.stream == null ? slot : query.stream.asOwnIfLeftByEarlierRun(slot))
            .toList();
    this.stranded = slots.stream().filter(slot -> !slot.isUndelivered()).toList();
    this.surveyed = query.stream == null || query.stream.updateSurveys(driver.slots);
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
        || destination.drops.isMostlyDropped()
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

  /**
   * What any query has found of a destination's server since this query began. Earlier findings are
   * outdated, because a query checks its server when it begins.
   */
  private Health knownOfServer(Destination destination) {
    return troubles.of(destination.newest.login, query.began, now);
  }

  /** A server's known trouble, which concerns a stream only while it has rows to send there. */
  private Verdict ofServer(Destination destination, DriverState driver) {
    Health known = knownOfServer(destination);
    if (known.isOk() || query.stream == null) {
      return Verdict.OK;
    }
    boolean hasWork =
        query.hasUnfinishedBatch()
            || driver.slots.of(List.of(destination.group)).stream()
                .anyMatch(WaitingSlot::isUndelivered);
    return hasWork
        ? Advice.of(known, /* where= */ "", destination.newest.spec, /* waitsSince= */ null)
        : Verdict.OK;
  }

  /** Whether a batch cannot end before a server answers. */
  boolean batchWaits() {
    return query.hasUnfinishedBatch()
        && Stream.of(lanes, own, servers).anyMatch(part -> part.state().isOfConnection());
  }

  /**
   * The verdict on a destination's connections. A failed attempt of the driver comes first. Next is
   * an outage at the write's start, until an executor reports. Otherwise the worst executor
   * decides.
   */
  private Verdict ofConnections(Destination destination) {
    if (!destination.healthOnDriver.isOk()) {
      return Advice.of(
          destination.healthOnDriver, " (driver)", destination.newest.spec, destination.heldSince);
    } else if (!destination.reported && !destination.healthAtStart.isOk()) {
      return Advice.of(
          destination.healthAtStart,
          /* where= */ "",
          destination.newest.spec,
          /* waitsSince= */ null);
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
    // An open lane gives up after the reconnect timeout, so the advice names that time. An adopter
    // tries for ever.
    boolean mayTimeOut =
        health.kind() == SenderState.Kind.RECONNECTING
            && !destination.group.openLanes(executor).isEmpty();
    Instant waitsSince = mayTimeOut ? health.since() : null;
    // "Connection lost" says little. Prefer the cause of a failed attempt, if any query has one.
    if (health.isJustDisconnected()) {
      Health known = knownOfServer(destination);
      if (known.compareGravity(health) > 0) {
        return Advice.of(known, /* where= */ "", destination.newest.spec, waitsSince);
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
    // "Unfound" slots are named in the ledger, and no executor has looked for them yet.
    boolean searching = !found.unfound().isEmpty() || sinkAwaitsSurvey;
    boolean serverWasTried =
        query.newest.begun || found.audited() || query.newest.destination.hasAnswers();
    boolean untried = !serverWasTried && slots.stream().noneMatch(WaitingSlot::isUndelivered);
    // A foreachBatch may catch a write's error and go on. After a stop, the open micro-batch is
    // left out, because the stop itself interrupts its writes.
    long firstIgnoredBatch = query.running ? Long.MAX_VALUE : stream.openBatch;
    Verdict caught = stream.lastWrites.failureBefore(firstIgnoredBatch);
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
        live.stream().filter(destination -> destination.drops.isMostlyDropped()).toList();
    Verdict ofSuspended =
        trackTrouble(Verdict.State.SUSPENDED, suspended, since -> Advice.suspended(since, tables));
    Verdict ofDropping =
        trackTrouble(Verdict.State.DROPPING, dropping, since -> dropping(since, dropping.get(0)));
    Verdict ofStranded =
        trackTrouble(Verdict.State.STRANDED, stranded, since -> Advice.stranded(since, stranded));
    return ofSuspended.or(ofDropping).or(ofStranded);
  }

  /**
   * Returns the verdict on a trouble, or OK if it has no causes. Records in the query when the
   * trouble began, and removes that time when it ends.
   */
  private Verdict trackTrouble(
      Verdict.State state, List<?> causes, Function<Instant, Verdict> verdictSince) {
    if (causes.isEmpty()) {
      query.troubleSince.remove(state);
      return Verdict.OK;
    }
    return verdictSince.apply(query.troubleSince.computeIfAbsent(state, key -> now.instant()));
  }

  private Verdict dropping(Instant since, Destination destination) {
    String rows =
        destination.drops.percent() + "% of the latest rows" + query.forTable(destination);
    return Advice.dropping(
        since, rows, destination.drops.lastDrops(), query.lastDropReason, query.lastDropper);
  }

  /**
   * The verdict that {@code await_visible} shows. It leaves out the failure of a batch write, which
   * was already thrown to the write's caller.
   */
  Verdict ofWait() {
    if (query.isSuperseded()) {
      return Verdict.OK;
    }
    boolean isFailedBatchWrite = query.stream == null && query.failure.needsAttention();
    return isFailedBatchWrite ? lanes : verdict;
  }

  /**
   * The trouble that fails {@code await_visible} at once, because waiting cannot cure it: a failed
   * query or slot, lost or stranded rows, or too many drops. OK if there is none.
   */
  Verdict hopeless() {
    Verdict shown = ofWait();
    boolean halted =
        lanes.state() == Verdict.State.HALTED
            && live.stream()
                .anyMatch(destination -> destination.group.gauge(SfMetric.FAILED_SLOTS, now) > 0);
    boolean failed = query.failure.needsAttention() && shown.state() == Verdict.State.FAILED;
    boolean ownsHaltedSlot = halted && !query.isSuperseded();
    if (failed || ownsHaltedSlot) {
      return shown;
    } else if (query.findings().alarm().state() == Verdict.State.LOST) {
      return query.findings().alarm();
    } else if (stranded.stream().anyMatch(WaitingSlot::isOwn)) {
      return shown.or(ofRows());
    }
    return runDropsAtLastCommit();
  }

  /**
   * The verdict on all drops since the query began. The totals may have the drops of running tasks
   * but not yet their rows, so the verdict from before those tasks stands until they commit.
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
