package org.questdbsf.staged.recovery;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.LruMap;
import org.questdbsf.runtime.PerContext;
import org.questdbsf.runtime.Wait;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.claim.Heartbeat;
import org.questdbsf.staged.claim.HeartbeatWatch;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.swap.SwapNames;
import org.slf4j.Logger;

/**
 * Keeps the queries of one reader out of the gap between a staged write's drop and its insert.
 *
 * <p>A write has a {@link Claim} from well before its drop until its rows and views are complete.
 * So the reader lists the claims just before a query, and again once the query has its snapshot. If
 * neither listing has a claim on its tables, this class sends no request. Otherwise {@link #await}
 * waits for the writes that have begun, and {@link #mayHaveMissedRows} tells whether one has begun
 * since. A claim that has not begun holds up only a repeated query, because most such claims belong
 * to an upsert or to a long copy, which leave no gap.
 *
 * <p>A write goes unnoticed if it takes its claim and drops its partitions between the first
 * listing and the snapshot, and also ends before the second listing. QuestDB keeps no sign by which
 * a reader could tell that from two appends. For one thread.
 */
public final class RewriteWatch {
  private static final Logger LOG = EscapingLogger.of(RewriteWatch.class);

  /** How often a query is repeated because a write has begun beside it. */
  public static final int MAX_REPEATS = 5;

  /** How long a reader waits for the same writes. */
  private static final long WAIT_MILLIS = 600_000;

  /** How long a claim without a heartbeat counts as alive. A swap has none after its renames. */
  private static final long UNPROVEN_MILLIS = 3 * Heartbeat.SILENCE_MILLIS;

  /** The time since this process first saw each such claim, so that a dead one delays it once. */
  private static final PerContext<Map<String, Wait>> UNPROVEN =
      PerContext.of(() -> Collections.synchronizedMap(new LruMap<>(256)));

  private static final String LIST =
      "SELECT table_name FROM tables() WHERE strpos(table_name, %s) > 0"
          .formatted(Sql.literal(SwapNames.STAGING));

  /** What a claim means for the rows that are read. */
  private enum Stage {
    UNRELATED,
    /** Its table is not yet filled, or was just dropped. */
    UNKNOWN,
    NOT_BEGUN,
    BEGUN
  }

  private record Write(StagingTables names, String claimTable) {
    boolean isKept() {
      return claimTable.equals(names.keptClaimTable());
    }
  }

  /** The times that are read, by the table's name in lower case. */
  private final Map<String, TimeRanges> read = new HashMap<>();

  private final Set<String> bases;
  private final Runnable cancellation;

  /** The claims that {@link #await} has found to be unrelated, or dead without a gap. */
  private final Set<Write> harmless = new HashSet<>();

  /** The claims that it has passed because they had not begun. */
  private final Set<Write> pending = new HashSet<>();

  private boolean awaitsPending;
  private boolean hasSeenWrites;

  /**
   * Touches no server yet. All names are in lower case.
   *
   * @param names the tables that are read; other names do no harm
   * @param bases the tables from which the materialized views among them are computed
   * @param cancellation is run often during a wait, and ends it by throwing
   */
  public RewriteWatch(
      Collection<String> names, TimeRanges times, Set<String> bases, Runnable cancellation) {
    names.forEach(name -> read.put(name, times));
    bases.forEach(base -> read.put(base, TimeRanges.all()));
    this.bases = bases;
    this.cancellation = cancellation;
  }

  /** For a statement that cannot be repeated: also waits for the claims that have not begun. */
  public void awaitAllClaims() {
    awaitsPending = true;
    pending.clear();
  }

  /** Whether any of these temporary tables belongs to a write to the tables that are read. */
  public boolean concerns(Collection<String> temporary) {
    return !temporary.isEmpty()
        && read.keySet().stream().anyMatch(table -> !ownedBy(table, temporary).isEmpty());
  }

  /** Whether a query may begin after this listing. If not, call {@link #await} and list again. */
  public boolean isClear(Collection<String> claimTables) {
    Set<Write> listed = writesAmong(claimTables);
    pending.retainAll(listed);
    return listed.stream().allMatch(write -> harmless.contains(write) || pending.contains(write));
  }

  /**
   * Waits until no live write may leave a gap in the rows, and returns whether it had to wait.
   *
   * @throws SfException TABLE_SUSPENDED for the gap of a dead write, or after too long a wait
   */
  public boolean await(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    StagingSql db = new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS);
    Wait wait = Wait.doubling(db.clock(), 20, StagingSql.POLL_MILLIS).atMost(WAIT_MILLIS);
    Set<Write> running = Set.of();
    for (boolean hasWaited = false; ; hasWaited = true) {
      Set<Write> before = running;
      running = findRunning(db, before);
      if (running.isEmpty()) {
        return hasWaited;
      }
      StagingTables first = running.iterator().next().names;
      if (!before.containsAll(running)) {
        LOG.info("Waiting for an overwrite or a DELETE of table '{}'.", first.target());
        wait.extend();
      } else if (wait.isOver()) {
        throw incomplete(
            ("An overwrite or a DELETE has been changing table '%s' for %s minutes. Read again"
                    + " when it has ended.")
                .formatted(first.target(), WAIT_MILLIS / 60_000));
      }
      cancellation.run();
      wait.pause();
    }
  }

  /** As the other {@code mayHaveMissedRows}. Lists the claims only if {@link #await} saw writes. */
  public boolean mayHaveMissedRows(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    return hasSeenWrites && mayHaveMissedRows(sql, host, list(sql, host));
  }

  /**
   * Whether the snapshot of a query may lie in a gap, so that the query must be repeated.
   *
   * @param claimTables a listing from after that snapshot
   */
  public boolean mayHaveMissedRows(SqlOverHttp sql, Endpoint host, Collection<String> claimTables)
      throws SqlFailure, InterruptedException {
    Set<Write> listed = writesAmong(claimTables);
    boolean isInDoubt = !listed.containsAll(pending);
    listed.removeAll(harmless);
    for (Write write : listed) {
      StagingSql db = new StagingSql(sql, host, ServerTables.TIMEOUT_MILLIS);
      Stage stage = stageOf(db, write);
      isInDoubt |=
          stage == Stage.BEGUN || (stage == Stage.UNKNOWN && db.find(write.claimTable).isEmpty());
    }
    if (isInDoubt) {
      awaitAllClaims();
    }
    return isInDoubt;
  }

  /**
   * Sorts the claims, and returns those to wait for.
   *
   * @param awaited their claims are not read again, because a query delays a table's drop
   */
  private Set<Write> findRunning(StagingSql db, Set<Write> awaited)
      throws SqlFailure, InterruptedException {
    Set<String> tables = list(db.sql(), db.host());
    hasSeenWrites |= concerns(tables);
    pending.clear();
    Set<Write> running = new HashSet<>();
    for (Write write : writesAmong(tables)) {
      try {
        if (!harmless.contains(write) && mustAwait(db, write, tables, awaited.contains(write))) {
          running.add(write);
        }
      } catch (SqlFailure | SfException e) {
        if (e instanceof SqlFailure failure && failure.isDenied()) {
          harmless.add(write); // this user cannot tell
        } else if (ownedBy(write, list(db.sql(), db.host())).equals(ownedBy(write, tables))) {
          throw e;
        } else {
          running.add(write); // it has just ended, or was taken over
        }
      }
    }
    return running;
  }

  private boolean mustAwait(StagingSql db, Write write, Set<String> tables, boolean isAwaited)
      throws SqlFailure, InterruptedException {
    boolean hasStaging = tables.contains(write.names.staging());
    Stage stage = Stage.UNRELATED; // a user gives up the staged rows by dropping their table
    if (hasStaging || bases.contains(write.names.target())) {
      stage = isAwaited ? Stage.BEGUN : stageOf(db, write);
    }
    if ((stage == Stage.NOT_BEGUN || stage == Stage.UNKNOWN) && !awaitsPending) {
      pending.add(write);
      return false;
    }
    if (stage != Stage.UNRELATED) {
      if (isAlive(db, write, hasStaging)) {
        return true;
      }
      requireNoGap(db, write);
    }
    harmless.add(write);
    return false;
  }

  private Stage stageOf(StagingSql db, Write write) throws SqlFailure, InterruptedException {
    String name = write.names.target();
    Claim claim;
    try {
      claim = Claim.load(db, write.claimTable, write.names.staging()).orElse(null);
    } catch (SqlFailure e) {
      if (!e.isDenied()) {
        throw e;
      }
      return Stage.UNRELATED; // this user cannot tell
    }
    if (claim == null) {
      return Stage.UNKNOWN;
    }
    if (bases.contains(name) && !claim.views().isEmpty()) {
      return Stage.BEGUN;
    }
    TableDescription table = claim.removesRows() ? db.find(name).orElse(null) : null;
    if (table == null || !table.identity().equals(claim.identity())) {
      return Stage.UNRELATED;
    }
    TimeRanges times = claim.times().or(claim.rewritten());
    if (table.isPartitioned()
        && !times.or(new Partitions(db, table).cutBy(times)).overlaps(read.get(name))) {
      return Stage.UNRELATED;
    }
    return claim.begun() ? Stage.BEGUN : Stage.NOT_BEGUN;
  }

  private static boolean isAlive(StagingSql db, Write write, boolean hasStaging)
      throws SqlFailure, InterruptedException {
    if (write.isKept()) {
      return false;
    }
    if (hasStaging && db.transactionCount(write.names.staging()) > 0) {
      return !new HeartbeatWatch(db).isLongSilent(write.names);
    }
    return !UNPROVEN
        .in(db.sql().context())
        .computeIfAbsent(write.claimTable, name -> db.newWait().atMost(UNPROVEN_MILLIS))
        .isOver();
  }

  private void requireNoGap(StagingSql db, Write write) throws SqlFailure, InterruptedException {
    String staging = Names.fold(write.names.staging());
    if (read.keySet().stream().anyMatch(name -> name.startsWith(staging))) {
      return; // the query compares the table with the staged rows, or restores them
    }
    TimeRanges times = read.get(write.names.target());
    Optional<String> gap = UnfinishedRewrite.missingIn(db, write.names, times);
    if (gap.isPresent()) {
      throw incomplete(gap.get());
    }
  }

  /** The error of a read that would miss rows, for these sentences about the cause and its fix. */
  public static SfException incomplete(String cause) {
    return new SfException(
            ErrorCode.TABLE_SUSPENDED,
            "the result would be incomplete or outdated. To accept that, set wait_for_wal=off. "
                + cause)
        .with(AdvisedSettings.of("wait_for_wal", "off"));
  }

  /** The error of a query that {@link #mayHaveMissedRows}, and is not repeated. */
  public static SfException overtaken() {
    return new SfException(
        ErrorCode.READ_INTERRUPTED,
        "an overwrite or a DELETE began while the query ran, so its result may lack rows. Read"
            + " again when that write has ended.");
  }

  private static Set<String> list(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    return sql.query(host, LIST).rows().stream()
        .map(row -> (String) row.get(0))
        .collect(Collectors.toSet());
  }

  /** The writes to the tables that are read, whose claims are among these tables. */
  private Set<Write> writesAmong(Collection<String> tables) {
    Set<Write> writes = new HashSet<>();
    for (String target : tables.isEmpty() ? Set.<String>of() : read.keySet()) {
      for (StagingTables names : StagingTables.groupByWrite(target, ownedBy(target, tables))) {
        Optional.of(names.keptClaimTable())
            .filter(tables::contains)
            .or(() -> names.claimIn(tables))
            .ifPresent(claim -> writes.add(new Write(names, claim)));
      }
    }
    return writes;
  }

  private static List<String> ownedBy(String target, Collection<String> tables) {
    return withPrefix(SwapNames.prefix(target), tables);
  }

  private static List<String> ownedBy(Write write, Collection<String> tables) {
    return withPrefix(write.names.staging(), tables);
  }

  private static List<String> withPrefix(String prefix, Collection<String> tables) {
    String start = Names.fold(prefix);
    return tables.stream().filter(name -> Names.fold(name).startsWith(start)).sorted().toList();
  }
}
