package org.questdbsf.spark.monitor.state;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.annotation.Nullable;
import org.questdbsf.net.ConnectSettings;
import org.questdbsf.spark.losses.SlotUse;
import org.questdbsf.spark.report.QueryLabel;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.spark.report.SfMetric;
import org.questdbsf.spark.report.Verdict;
import org.questdbsf.spark.store.driver.WaitingSlot;

/**
 * The driver's registry of {@linkplain org.questdbsf.spark.monitor.state queries} and their writes.
 * It looks them up for reports, displays and waits, and evicts old ones so that memory stays
 * bounded.
 *
 * <ul>
 *   <li>An active query runs, or has rows waiting on disk.
 *   <li>A current query is active, or has ended with a problem that users should still see. A later
 *       query with the same name and target replaces it. All other queries are history.
 *   <li>An evictable query is not current, and no report or wait needs it.
 * </ul>
 *
 * <p>Only the driver's event thread uses this class. {@link DriverState} adds to {@link #writes}
 * and {@link #groups} when a write begins, and only this class removes entries.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>A batch write is unconfirmed until {@link org.questdbsf.spark await_visible} has seen its
 *       rows. A caller is the application or a Spark Connect client.
 *   <li>A batch write is superseded once a later one has taken over its lanes.
 * </ul>
 */
public final class QueryTable {
  /**
   * A separate limit for each of these: ended streams, their ended writes, and ended batch writes.
   */
  private static final int MAX_HISTORY = 256;

  private static final int MAX_LISTED_HISTORY = 20;

  /**
   * Marks a write that the connector refused at its start. Only the Spark UI and the health gauge
   * show such a write.
   */
  static final String REFUSED_KEY_PREFIX = "refused ";

  /**
   * What {@code await_visible} has yet to see of batch writes.
   *
   * @param table null for all tables
   * @param evicted the tables of writes that have left the history
   * @param evictions the number of such writes when this copy was made, so that later ones are not
   *     confirmed with it
   * @param isKnown whether any batch write went to the table
   */
  public record Unconfirmed(
      Caller caller,
      @Nullable String table,
      List<QueryState> queries,
      List<WrittenTables.OnServer> evicted,
      long evictions,
      boolean isKnown) {}

  /** By query id, the oldest first. A stream has only its newest run here. */
  final Map<String, QueryState> queries = new LinkedHashMap<>();

  /** By the id under which executors report. */
  final Map<String, WriteState> writes = new HashMap<>();

  /** By {@link WriteSpec#lanesKey}. A group leaves with its last user. */
  final Map<String, LaneGroup> groups = new LinkedHashMap<>();

  /** The part of {@link #queries} that has ended, in the order of eviction. */
  private final Set<QueryState> endedQueries = new LinkedHashSet<>();

  /** The ended writes of {@code foreachBatch} streams, the oldest first. */
  private final Set<WriteState> endedWrites = new LinkedHashSet<>();

  private final EvictedTables evictedTables = new EvictedTables();

  private final DriverState driver;

  QueryTable(DriverState driver) {
    this.driver = driver;
  }

  /** Adds a query, and evicts the earlier run or refused start with the same key. */
  QueryState add(String key, QueryState query) {
    evictIfPresent(key);
    evictIfPresent(REFUSED_KEY_PREFIX + key);
    queries.put(key, query);
    return query;
  }

  private void evictIfPresent(String key) {
    QueryState query = queries.get(key);
    if (query != null) {
      evict(query);
    }
  }

  /** Marks the stopped queries with the same name and target as replaced by this one. */
  void markQueriesReplacedBy(QueryState later) {
    for (QueryState earlier : queries.values()) {
      earlier.markIfReplacedBy(later);
    }
  }

  /** Records a query's end, and evicts the oldest history of its kind beyond the limit. */
  void queryEnded(QueryState query, SfEvent end) {
    query.ended(end);
    if (queries.containsValue(query)) {
      endedQueries.add(query);
    } else {
      // The stream has restarted, so add() has already evicted this run. Let the output forget it.
      driver.output.evicted(query);
    }
    List<QueryState> evictable =
        endedQueries.stream()
            .filter(old -> old.isStream() == query.isStream() && isEvictable(old))
            .toList();
    int excess = Math.max(0, evictable.size() - MAX_HISTORY);
    evictable.subList(0, excess).forEach(this::evict);
  }

  void streamWriteEnded(WriteState write) {
    if (endedWrites.add(write) && endedWrites.size() > MAX_HISTORY) {
      forgetOldestUnneededWrite();
    }
  }

  private void forgetOldestUnneededWrite() {
    for (WriteState old : endedWrites) {
      boolean isNewestOfRunningQuery = old.query.running && old.query.newestWrite == old;
      boolean executorsStillUseItsId = old.isReportedOn();
      if (!executorsStillUseItsId && !isNewestOfRunningQuery) {
        endedWrites.remove(old);
        writes.remove(old.id(), old);
        return;
      }
    }
  }

  /** Ends all queries, because this JVM has begun another Spark application. */
  void applicationChanged() {
    evictedTables.clear();
    queries.values().forEach(QueryState::stop);
    endedQueries.addAll(queries.values());
    for (LaneGroup group : groups.values()) {
      group.reports.clear();
      driver.slots.forgetSurveys(group);
    }
  }

  private boolean isOfThisApplication(QueryState query) {
    return Objects.equals(driver.application, query.application);
  }

  /** Whether an ended query may be evicted, because no report, display or wait needs the query. */
  private boolean isEvictable(QueryState query) {
    if (!isOfThisApplication(query)) {
      return !query.hasWaitingRows();
    }

    boolean failsWait = nextWaitMustFail(query);
    return !query.isCurrent() && !isNeededForReports(query) && !failsWait;
  }

  /** Such a write must stay, or {@code await_visible} would not throw its error. */
  private static boolean nextWaitMustFail(QueryState query) {
    return query.isUnconfirmed()
        && !query.hasSuccessor
        && query.health.waitRules().fatalVerdict().needsAttention();
  }

  /**
   * An executor reports on stored rows under the id of the last write that gave it a task. So a
   * superseded write must stay known while rows wait in its lanes.
   */
  private static boolean isNeededForReports(QueryState query) {
    if (!query.isSuperseded() || !query.spec.commitsOnDisk()) {
      return false;
    }
    return query.newestWrite.isReportedOn()
        && ownersOfLanes(query).anyMatch(QueryState::hasWaitingRows);
  }

  /** The queries that are now responsible for the rows in the lanes of a query's newest write. */
  private static Stream<QueryState> ownersOfLanes(QueryState query) {
    LaneGroup lanes = query.newestWrite.destination.group;
    return lanes.responsibleUsers().stream().map(destination -> destination.query);
  }

  private void evict(QueryState query) {
    if (query.isUnconfirmed() && isOfThisApplication(query)) {
      keepTablesOf(query);
    }
    queries.values().remove(query);
    endedQueries.remove(query);
    // A stream's next run takes the destinations over, and leaves this run with none.
    boolean handedToNextRun = query.destinations.isEmpty();
    if (query.newestWrite != null && !handedToNextRun) {
      writes.remove(query.newestWrite.id(), query.newestWrite);
    }
    query.destinations.values().forEach(this::release);
    driver.output.evicted(query);
  }

  /** Keeps an evicted write's tables, about which a later {@code await_visible} must still ask. */
  private void keepTablesOf(QueryState query) {
    evictedTables.add(query.caller, query.refreshWrittenTables());
    if (query.spec.commitsOnDisk()) {
      // The rows may still wait in lanes that the caller's later batch writes have taken over.
      // Those writes get the tables too, so that a wait for one table covers their lanes.
      ownersOfLanes(query)
          .filter(owner -> !owner.isStream() && owner.caller.equals(query.caller))
          .forEach(owner -> owner.tables.addAll(query.refreshWrittenTables()));
    }
  }

  /** Removes a destination from its group of lanes, and forgets a group that nobody uses. */
  void release(Destination destination) {
    LaneGroup group = destination.group;
    if (group.users.remove(destination) && group.users.isEmpty()) {
      groups.remove(group.key);
      group.reports.clear();
      driver.slots.forgetSurveys(group);
    }
  }

  /** Whether a running stream sends the rows that were left in this slot. */
  boolean anyStreamSends(String slot) {
    return queries.values().stream()
        .filter(query -> query.running && query.stream != null)
        .anyMatch(query -> query.stream.isSentByThisRun(slot));
  }

  /** The query with this id, or the query of the write with this id. */
  public Optional<QueryState> find(String id) {
    WriteState write = writes.get(id);
    return Optional.ofNullable(write != null ? write.query : queries.get(id));
  }

  /** Names a query in messages. A write in {@code foreachBatch} has the name of its stream. */
  public String label(String id) {
    return QueryLabel.of(find(id).map(query -> query.name).orElse(null), id);
  }

  /** Executors label their reports with a write's id. Returns those writes for some queries. */
  public List<WriteSpec> reporters(Collection<QueryState> some) {
    return some.stream()
        .flatMap(QueryTable::watchedDestinations)
        .map(QueryTable::reporterOf)
        .distinct()
        .map(write -> write.spec)
        .toList();
  }

  /**
   * The destinations that count for a query's health, and those through which a stream learns of
   * rows on disk.
   */
  private static Stream<Destination> watchedDestinations(QueryState query) {
    if (query.stream == null) {
      return query.health.liveDestinations.stream();
    }
    return Stream.concat(
        query.health.liveDestinations.stream(), query.stream.surveys.destinations().stream());
  }

  /** The lanes of an ended query report under the id of the write that used them last. */
  private static WriteState reporterOf(Destination destination) {
    if (destination.query.running || destination.group.users.isEmpty()) {
      return destination.newestWrite;
    }
    return destination.group.users.getLast().newestWrite;
  }

  /** The application's current queries and some history, the newest first. */
  public List<QueryState> listed(boolean withHistory) {
    List<QueryState> newestFirst = new ArrayList<>(queries.values());
    Collections.reverse(newestFirst);
    Map<String, QueryState> listed = new LinkedHashMap<>();
    int historyLeft = withHistory ? MAX_LISTED_HISTORY : 0;
    for (QueryState query : newestFirst) {
      // A foreachBatch's write on another thread is recorded twice. Its stream stands for both.
      if (!isOfThisApplication(query) || query.duplicatesStreamWrite) {
        continue;
      }
      if (!query.isCurrent()) {
        if (historyLeft == 0) {
          continue;
        }
        historyLeft--;
      }
      listed.merge(query.spec.queryId(), query, QueryTable::refusalOrActiveRun);
    }
    return List.copyOf(listed.values());
  }

  /** Picks which to list. Two entries share an id only if a stream's restart was refused. */
  private static QueryState refusalOrActiveRun(QueryState refusal, QueryState earlierRun) {
    return isActive(earlierRun) ? earlierRun : refusal;
  }

  private static boolean isActive(QueryState query) {
    return query.running || query.hasWaitingRows();
  }

  /** The queries whose rows may still move. */
  public List<QueryState> active() {
    return queries.values().stream().filter(QueryTable::isActive).toList();
  }

  /** A metric over all queries. */
  public long total(SfMetric metric) {
    if (metric.kind() == SfMetric.Kind.COUNTER) {
      return driver.counters.get(metric);
    }
    // Time alone can change health, and with it which queries are current. So refresh, then list.
    listed(/* withHistory= */ false).forEach(QueryState::refreshAndAnnounce);
    List<QueryState> current = listed(/* withHistory= */ false);
    // These slots are named in a stream's checkpoint, and no executor has looked for them yet.
    List<SlotUse> unfound =
        current.stream().flatMap(query -> query.findings().unfound().stream()).toList();
    List<Destination> destinations =
        groups.values().stream().flatMap(group -> group.users.stream()).toList();
    List<WaitingSlot> slots =
        Visibility.plusSlotsOnlyInLedger(driver.slots.waitingSlots(groups.values()), unfound);
    Verdict worstHealth =
        QueryHealth.worst(current.stream().map(query -> query.health.shownVerdict));
    return QueryMetrics.gauge(metric, destinations, slots, worstHealth, driver.now);
  }

  // What await_visible has yet to see, and what it has thrown.

  /** A caller's batch writes to one table, or to all tables. */
  public Unconfirmed unconfirmed(Caller caller, @Nullable String table) {
    List<QueryState> known =
        queries.values().stream()
            .filter(this::isOfThisApplication)
            .filter(query -> !query.isStream() && caller.covers(query.caller))
            .filter(query -> query.tables.includes(table))
            .toList();
    List<WrittenTables.OnServer> evicted = evictedTables.copy(caller, table);
    return new Unconfirmed(
        caller,
        table,
        known.stream().filter(QueryState::isUnconfirmed).toList(),
        evicted,
        evictedTables.evictions(),
        !known.isEmpty() || !evicted.isEmpty());
  }

  /** A caller's unconfirmed batch writes that began during the micro-batches of a stream. */
  public List<QueryState> unconfirmedDuring(String streamId, Caller caller) {
    return unconfirmed(caller, /* table= */ null).queries.stream()
        .filter(query -> query.confirmation.mayBelongTo(streamId))
        .toList();
  }

  /** Records that {@code await_visible} has thrown for the dropped rows of a query. */
  public void dropsWereRaised(QueryState query) {
    query.drops.recordFailedWait();
  }

  /** Records that {@code await_visible} has thrown because a login may not ask about its tables. */
  public void refusalWasRaised(List<QueryState> awaited, ConnectSettings refused) {
    for (QueryState query : awaited) {
      ConnectSettings login = query.newestWrite.connectSettings;
      boolean sameServers = login.endpoints().equals(refused.endpoints());
      if (sameServers && login.credentials().equals(refused.credentials())) {
        query.confirmation.recordRefusedLogin();
      }
    }
  }

  /**
   * Once a caller writes again, the drops and refused logins for which {@code await_visible} has
   * already thrown no longer fail that caller's waits.
   */
  void clearThrownFailures(Caller caller) {
    for (QueryState query : queries.values()) {
      if (!query.isStream() && query.caller.equals(caller)) {
        query.confirmation.giveUpIfLoginWasRefused();
        query.excuseThrownDrops();
      }
    }
  }

  /** Records that {@code await_visible} has seen the rows. */
  public void confirmed(Unconfirmed seen) {
    seen.queries.forEach(query -> query.confirmation.confirm());
    evictedTables.confirm(seen.caller, seen.table, seen.evictions);
  }

  /** The tables of some queries together with further tables, by server and login. */
  public List<WrittenTables.OnServer> tables(
      List<QueryState> some, List<WrittenTables.OnServer> further) {
    WrittenTables all = new WrittenTables();
    all.addAll(further);
    some.forEach(query -> all.addAll(query.refreshWrittenTables()));
    return all.copyAll();
  }
}
