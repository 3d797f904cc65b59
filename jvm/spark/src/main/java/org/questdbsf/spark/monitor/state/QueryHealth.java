package org.questdbsf.spark.monitor.state;

import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.questdbsf.spark.losses.Findings;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.store.driver.WaitingSlot;

/**
 * The health of one {@linkplain org.questdbsf.spark.monitor.state query} at one moment. The
 * constructor derives the verdicts that users see, and a new instance is made after each change of
 * the query. Making one also updates two things in the query: which {@linkplain org.questdbsf.spark
 * surveys} are done, and since when each trouble has lasted.
 *
 * <p>Each verdict is the worst of its parts:
 *
 * <pre>
 * laneVerdict  = connections, orphanVerdict
 * queryVerdict = laneVerdict, failures, the ledger's findings, ofRows()
 * shownVerdict = queryVerdict, and sharedServerVerdict unless the query has its own trouble
 * </pre>
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>{@code a.or(b)} is the worse of two verdicts.
 *   <li>The ledger's {@link Findings} include an alarm for lost rows, and the state of its audits,
 *       which compare the ledger with the server.
 * </ul>
 */
final class QueryHealth {
  private static final Verdict RESTARTED = Verdict.unknown("until the restarted stream writes");
  private static final Verdict NOT_SURVEYED =
      Verdict.unknown("until the executors have looked at sf_dir");

  /**
   * The destinations whose lanes count: the newest, those with running writes, waiting rows or
   * suspended tables, and recently used ones that still have trouble.
   */
  final List<Destination> liveDestinations;

  /**
   * The slots with unsent rows in the live destinations' lanes. A slot of another writer is left
   * out while some stream sends that slot.
   */
  final List<WaitingSlot> slots;

  /** The part of {@link #slots} that nothing sends. */
  final List<WaitingSlot> stranded;

  /**
   * Whether the rows that earlier runs have left on disk are known; always true for a batch write.
   */
  final boolean surveyed;

  /** The verdict on the slots of removed executors. */
  final Verdict orphanVerdict;

  /** The verdict on connections and slots alone. */
  final Verdict laneVerdict;

  /** The verdict without what other writes have found. */
  final Verdict queryVerdict;

  /** The connection state of this stream's servers, as any query last saw it. */
  final Verdict sharedServerVerdict;

  /** What users see. */
  final Verdict shownVerdict;

  /** Judges the rows that were dropped. */
  final DropRules drops;

  private final QueryState query;
  private final Moment now;

  QueryHealth(QueryState query, DriverState driver) {
    this.query = query;
    this.now = driver.now;
    this.liveDestinations = destinationsThat(destination -> isLive(destination, driver.slots));
    this.slots = waitingSlots(liveDestinations, driver);
    this.stranded = slots.stream().filter(WaitingSlot::isStranded).toList();
    if (query.stream != null) {
      query.stream.surveys.update(driver.slots);
    }
    this.surveyed = query.stream == null || query.stream.surveys.areDone();

    var connections = new ConnectionRules(query, driver);
    this.orphanVerdict = Advice.orphaned(slots, query.spec.options());
    this.laneVerdict =
        worst(liveDestinations.stream().map(connections::ofConnections)).or(orphanVerdict);
    Verdict failuresAndFindings = query.stream == null ? query.failure : ofStream(query.stream);
    this.queryVerdict = laneVerdict.or(failuresAndFindings).or(ofRows());
    List<Destination> liveOrRecent = destinationsThat(this::isLiveOrRecent);
    this.drops = new DropRules(query, liveOrRecent);
    this.sharedServerVerdict = worst(liveOrRecent.stream().map(connections::ofServer));
    this.shownVerdict =
        queryVerdict.needsAttention() ? queryVerdict : queryVerdict.or(sharedServerVerdict);
  }

  static Verdict worst(Stream<Verdict> verdicts) {
    return verdicts.reduce(Verdict.OK, Verdict::or);
  }

  /** The rules for {@code await_visible} at the same moment. */
  WaitRules waitRules() {
    return new WaitRules(query, this, now);
  }

  private List<WaitingSlot> waitingSlots(List<Destination> live, DriverState driver) {
    List<LaneGroup> groups = live.stream().map(destination -> destination.group).toList();
    // A new executor may report another stream's slot as stranded, if it has had no task of that
    // stream yet. The filter leaves such a slot out.
    return driver.slots.waitingSlots(groups).stream()
        .filter(slot -> slot.isOwn() || !driver.queryTable.anyStreamSends(slot.slot()))
        .map(slot -> query.stream == null ? slot : query.stream.asOwnIfLeftByEarlierRun(slot))
        .toList();
  }

  private List<Destination> destinationsThat(Predicate<Destination> test) {
    return query.destinations.values().stream().filter(test).toList();
  }

  private boolean isLiveOrRecent(Destination destination) {
    return isRecent(destination) || liveDestinations.contains(destination);
  }

  private boolean hasSuspendedTables(Destination destination) {
    return destination.group.gauge(SfMetric.SUSPENDED_TABLES, now) > 0;
  }

  private static boolean dropsMostRows(Destination destination) {
    return destination.drops.recentShare.isMostlyDropped();
  }

  private boolean isLive(Destination destination, SlotTable slotTable) {
    if (destination.newestWrite == query.newestWrite || destination.runningWrites > 0) {
      return true;
    }
    LaneGroup group = destination.group;
    List<WaitingSlot> waiting = slotTable.waitingSlots(List.of(group));
    boolean ownRowsWait = waiting.stream().anyMatch(WaitingSlot::isOwn);
    if (ownRowsWait || hasSuspendedTables(destination)) {
      return true;
    }
    // The remaining troubles count only while the stream still writes there.
    if (!isRecent(destination)) {
      return false;
    }
    return !waiting.isEmpty()
        || dropsMostRows(destination)
        || group.gauge(SfMetric.UNACKED_FRAMES, now) > 0;
  }

  /** Whether this run wrote to the destination in its newest write's batch or the one before. */
  boolean isRecent(Destination destination) {
    boolean wasWrittenByThisRun = destination.newestWrite.query == query;
    if (!wasWrittenByThisRun || query.stream == null) {
      return false;
    }
    long newestBatch = query.newestWrite.destination.batchOfNewestWrite;
    return destination.batchOfNewestWrite >= newestBatch - 1;
  }

  /** Whether an unfinished batch is blocked by a connection problem. */
  boolean batchWaits() {
    // Each verdict is tested, because a worse trouble can hide that problem in a combined one.
    return query.hasUnfinishedBatch()
        && Stream.of(laneVerdict, queryVerdict, sharedServerVerdict)
            .anyMatch(part -> part.state().isOfConnection());
  }

  private Verdict ofStream(StreamState stream) {
    Findings found = stream.findings;
    if (stream.nextRunHasStarted) {
      return RESTARTED.or(found.alarm());
    }
    boolean searching = isSearchingForSlots(found);
    boolean untried = hasNothingToJudgeYet(found);
    Verdict caught = ofCaughtWriteErrors(stream);
    return query
        .failure
        .or(caught)
        .or(found.alarm())
        .or(ofSources(stream))
        .or(ofSuspensionsInFindings(found))
        .or(found.audit())
        .or(searching ? NOT_SURVEYED : Verdict.OK)
        .or(untried ? Verdict.NO_ROWS_YET : Verdict.OK);
  }

  private boolean isSearchingForSlots(Findings found) {
    boolean sinkAwaitsSurvey = !surveyed && query.spec.kind() == WriteSpec.Kind.SINK;
    boolean ledgerNamesUnseenSlots = !found.unfound().isEmpty();
    return ledgerNamesUnseenSlots || sinkAwaitsSurvey;
  }

  /** A {@code foreachBatch} may catch a write's error and go on. */
  private Verdict ofCaughtWriteErrors(StreamState stream) {
    // After a stop, the open micro-batch is left out, because the stop interrupts its writes.
    // But a write that may have left its table without some rows always counts.
    long firstIgnoredBatch = query.running ? Long.MAX_VALUE : stream.openBatch;
    return stream.lastWrites.doubt().or(stream.lastWrites.failureBefore(firstIgnoredBatch));
  }

  private boolean hasNothingToJudgeYet(Findings found) {
    boolean serverWasTried =
        query.newestWrite.passedChecks
            || found.audited()
            || query.newestWrite.destination.hasServerAnswered();
    return !serverWasTried && slots.stream().allMatch(WaitingSlot::isStranded);
  }

  /** The verdict on a stream's reads, if QuestDB is also its source. */
  private static Verdict ofSources(StreamState stream) {
    return worst(stream.blockedReads.values().stream().map(Advice::of));
  }

  private static Verdict ofSuspensionsInFindings(Findings found) {
    if (found.suspended().isEmpty()) {
      return Verdict.OK;
    }
    return Advice.suspended(found.suspendedSince(), found.suspended());
  }

  /** The troubles that no single lane sees: suspended tables, dropped rows and stranded slots. */
  Verdict ofRows() {
    return ofSuspensionsInMetrics().or(ofDroppedRows()).or(ofStrandedSlots());
  }

  private Verdict ofSuspensionsInMetrics() {
    List<Destination> suspended =
        liveDestinations.stream().filter(this::hasSuspendedTables).toList();
    List<String> tables =
        suspended.stream()
            .flatMap(
                destination -> destination.newestWrite.spec.options().text(SfOption.TABLE).stream())
            .distinct()
            .toList();
    return trackTrouble(
        Verdict.State.SUSPENDED, suspended, since -> Advice.suspended(since, tables));
  }

  private Verdict ofDroppedRows() {
    List<Destination> dropping =
        liveDestinations.stream().filter(QueryHealth::dropsMostRows).toList();
    return trackTrouble(
        Verdict.State.DROPPING, dropping, since -> droppingVerdict(since, dropping.get(0)));
  }

  private Verdict ofStrandedSlots() {
    return trackTrouble(
        Verdict.State.STRANDED, stranded, since -> Advice.stranded(since, stranded));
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

  private Verdict droppingVerdict(Instant since, Destination destination) {
    String rows =
        destination.drops.recentShare.percent()
            + "% of the latest rows"
            + query.tableSuffix(destination);
    return query.drops.droppingVerdict(since, rows, destination.drops.recentShare.lastDrops());
  }
}
