package org.questdbsf.staged;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;
import org.slf4j.Logger;

/**
 * Recovers and cleans up after other staged writes to the same target table. A staged write
 * collects its rows in a temporary staging table and then moves them to the target, so a crash
 * leaves tables behind, and perhaps a target that lacks rows.
 *
 * <ul>
 *   <li>A write's <i>claim</i> is a small table that locks the time ranges which the write changes,
 *       and describes the change.
 *   <li>A live write has a <i>heartbeat</i>: it regularly logs an empty transaction in its staging
 *       table. A write is <i>dead</i> once that log has not grown for {@link
 *       Heartbeat#SILENCE_MILLIS}.
 *   <li>To <i>take over</i> is to rename a dead write's claim, which locks that write out, and then
 *       to finish its work.
 *   <li>A claim is <i>kept</i> after a takeover if the user may still need the staged rows. A kept
 *       claim locks nothing.
 * </ul>
 *
 * <p>The tables of a dead write are dropped only when their rows are in the target, have been
 * replaced, or were never complete. Each write is identified by its {@link StagingTables}, the
 * names of its tables. One thread at a time.
 */
final class Leftovers {
  private static final Logger LOG = EscapingLogger.of(Leftovers.class);

  /**
   * When another write's staging table was looked at, and how many transactions its log had then.
   */
  private record Seen(long millis, long logged) {}

  private final StagingSql db;
  private final StagingTables own;

  /** For each other write, the observation from which its silence is measured. */
  private final Map<StagingTables, Seen> seen = new LinkedHashMap<>();

  /** The claims of dead writes whose rows are kept. */
  private final Map<StagingTables, Claim> kept = new LinkedHashMap<>();

  /** The writes whose claims were taken over and dropped. */
  private final Set<StagingTables> dead = new HashSet<>();

  /** Whether any pass has found a table of another write. If not, there is nothing to sweep. */
  private boolean foundAny;

  Leftovers(StagingSql db, StagingTables own) {
    this.db = db;
    this.own = own;
  }

  /**
   * Finishes what dead writes have begun to do to the table, and returns the claims of live writes.
   */
  List<Claim> recoverAndListLiveClaims() throws SqlFailure, InterruptedException {
    while (true) {
      Optional<List<Claim>> live = recoveryPass();
      if (live.isPresent()) {
        return live.get();
      }
    }
  }

  /**
   * Looks once at each other write, and returns the live claims. Empty if the pass must be
   * repeated: the tables have changed meanwhile, or another write is finishing a dead write.
   */
  private Optional<List<Claim>> recoveryPass() throws SqlFailure, InterruptedException {
    Set<String> tables = listOthersTables();
    foundAny |= !tables.isEmpty();
    List<Claim> live = new ArrayList<>();
    for (StagingTables other : StagingTables.owners(own.table(), tables)) {
      if (!seen.containsKey(other)) {
        seen.put(other, observe(other));
      }
      String claimTable = other.claimIn(tables).orElse(null);
      if (claimTable != null) {
        boolean isDead = watchForDeath(other, claimTable);
        if (isDead) {
          takeOver(other, claimTable);
          return Optional.empty();
        }
        seen.put(other, observe(other));
        Optional<Claim> claim = Claim.load(db, other.claimTable(), other.staging());
        if (claim.isEmpty()) { // released, not yet filled, or renamed by a takeover
          return Optional.empty();
        }
        live.add(claim.get());
      } else if (tables.contains(other.kept()) && !kept.containsKey(other)) {
        loadKept(other);
      }
    }
    return Optional.of(live);
  }

  private Set<String> listOthersTables() throws SqlFailure, InterruptedException {
    Set<String> tables = StagingTables.list(db.sql(), db.host(), own.table()).keySet();
    tables.removeIf(name -> name.equalsIgnoreCase(own.table()) || name.startsWith(own.staging()));
    return tables;
  }

  private Seen observe(StagingTables other) throws SqlFailure, InterruptedException {
    return new Seen(db.millis(), db.logged(other.staging()));
  }

  /**
   * Blocks until it is clear whether another write is dead. Returns false as soon as its heartbeat
   * shows or the given table is gone, and true once the silence has lasted too long. An outage
   * silences every write, so a write always gets the time of two more beats.
   */
  private boolean watchForDeath(StagingTables other, String table)
      throws SqlFailure, InterruptedException {
    Seen first = seen.get(other);
    long millisLeft =
        Math.max(
            Heartbeat.SILENCE_MILLIS - (db.millis() - first.millis), 2 * Heartbeat.BEAT_MILLIS);
    while (true) {
      long asked = db.millis();
      boolean hasBeaten = db.logged(other.staging()) != first.logged;
      if (hasBeaten || db.find(table).isEmpty()) {
        return false;
      }
      // A slow answer counts as one poll at most, so a stalled server makes no write look dead.
      millisLeft -= StagingSql.POLL_MILLIS + Math.min(db.millis() - asked, StagingSql.POLL_MILLIS);
      if (millisLeft <= 0) {
        return true;
      }
      db.clock().sleep(StagingSql.POLL_MILLIS);
    }
  }

  /** Remembers a kept claim, unless the user has given up the kept rows by dropping their table. */
  private void loadKept(StagingTables other) throws SqlFailure, InterruptedException {
    Optional<Claim> claim = Claim.load(db, other.kept(), other.staging());
    if (claim.isPresent() && db.find(other.staging()).isPresent()) {
      kept.put(other, claim.get());
    } else {
      drop(other);
    }
  }

  /** Renames a claim's table. Of several writes that try this, only one write gets true. */
  private boolean tryRename(String claim, String to) throws SqlFailure, InterruptedException {
    try {
      db.rows(StagingTables.rename(claim, to));
      return true;
    } catch (SqlFailure e) {
      db.clock().sleep(StagingSql.POLL_MILLIS); // another write's rename may hold the table
      if (db.find(claim).isPresent()) {
        throw e;
      }
      return false;
    }
  }

  /** Takes the claim from a dead write, finishes that write, and then drops or keeps the claim. */
  private void takeOver(StagingTables other, String claimTable)
      throws SqlFailure, InterruptedException {
    String taken = other.nextClaimName(claimTable);
    // Running inserts read the claim's table, which cannot be renamed meanwhile.
    db.awaitInsertsFrom(other.staging());
    boolean wonTakeover = tryRename(claimTable, taken);
    if (!wonTakeover) {
      return;
    }
    boolean hasWoken = db.logged(other.staging()) != seen.get(other).logged;
    // Beat on the dead write's behalf, so that no third write takes the claim from this one.
    Heartbeat heartbeat = new Heartbeat();
    heartbeat.start(db, other.staging());
    try {
      if (hasWoken) {
        // The write had only stalled. Its new beat allows it to drop partitions until a deadline,
        // which passes within this time.
        db.clock().sleep(Heartbeat.SILENCE_MILLIS);
      }
      db.awaitInsertsFrom(other.staging());
      Claim claim = Claim.load(db, taken, other.staging()).orElse(null);
      boolean removes = claim != null && claim.removes();
      if (removes) {
        finish(other, claim, taken);
      }
      // A replacement that never began, or had no new rows, owes the target nothing. An append's
      // claim is always kept, because its outcome is unknown; see requireNotRepeated.
      boolean tableLacksNoRow = removes && (!claim.begun() || claim.rows().count() == 0);
      if (tableLacksNoRow) {
        db.drop(taken);
        dead.add(other);
      } else {
        tryRename(taken, other.kept());
      }
    } finally {
      heartbeat.stop();
    }
  }

  /**
   * Inserts the rows of a dead write into the times which that write has left empty. Nothing is
   * removed, because other writers may have written there since.
   */
  private void finish(StagingTables other, Claim claim, String taken)
      throws SqlFailure, InterruptedException {
    TableDescription table = db.find(own.table()).orElse(null);
    if (table == null) {
      return;
    }
    if (claim.begun()) {
      // After a server's crash, both tables may still be replaying their logs. findAtFloor
      // describes a table only once it has all transactions that this write has seen applied.
      db.awaitApplied(other.staging());
      db.awaitApplied(table.name());
      table = db.findAtFloor(table.name()).orElse(table);
    }
    boolean isSameTable = claim.identity().equals(table.identity());
    if (claim.begun() && isSameTable && canFill(table, claim.rows())) {
      refill(other, claim, table, taken);
    }
    // Refresh the materialized views, as the dead write would have. The target is another table if
    // that write got as far as renaming its staging table into place.
    boolean changed = claim.begun() || !isSameTable;
    if (changed || !claim.views().isEmpty()) {
      new Views(db, table.name(), text -> LOG.warn("{}", text))
          .revive(claim.views(), changed ? claim.times() : TimeRanges.none(), claim.change());
    }
  }

  /** Copies the missing rows, and drops the dead write's rows if all are known to have arrived. */
  private void refill(StagingTables other, Claim claim, TableDescription table, String taken)
      throws SqlFailure, InterruptedException {
    RowCopy copy = new RowCopy(db, claim.rows(), table, taken);
    long present = db.count(table, claim.times());
    boolean removalMayHaveRun = present == 0 || present != claim.before();
    if (removalMayHaveRun) {
      fill(copy, claim.times());
    }
    if (present != 0) {
      return; // a count could not tell the new rows from those that were there
    }
    boolean isApplied = db.awaitApplied(table.name());
    boolean isRefilled =
        isApplied && copy.hasArrived(claim.times(), db.count(table, claim.times()));
    if (isRefilled) {
      db.discard(other.backup());
      db.discard(other.staging());
    }
  }

  private boolean canFill(TableDescription table, NewRows rows)
      throws SqlFailure, InterruptedException {
    boolean hasAllColumns =
        db.findAtFloor(rows.staging()).filter(staging -> staging.keepsColumnsOf(table)).isPresent();
    return hasAllColumns && rows.areStaged(db, table);
  }

  private void fill(RowCopy copy, TimeRanges times) throws SqlFailure, InterruptedException {
    TableDescription table = copy.into();
    for (TimeRanges part : copy.rows().parts(times)) {
      if (db.count(table, part) == 0) {
        LOG.warn(
            "An earlier write left table '{}' without rows {}; its new rows are inserted now.",
            table.name(),
            part);
        copy.fill(part);
      }
    }
  }

  /** Refuses to let a write read times that a dead write has left with a part of their rows. */
  void requireWhole(TargetTable target, TimeRanges read) throws SqlFailure, InterruptedException {
    for (Claim claim : kept.values()) {
      boolean removesReadRows = claim.removes() && claim.times().overlaps(read);
      if (!removesReadRows) {
        continue;
      }
      long present = db.count(target.table(), claim.times());
      boolean isAllOldOrAllNew = present == claim.before() || present == claim.rows().count();
      if (!isAllOldOrAllNew) {
        throw target.unchanged(
            ("this write reads the table, whose rows %s may be incomplete, because an earlier write"
                 + " stopped while it replaced them. Its new rows are in table '%s'. Copy what is"
                 + " missing, and drop that table")
                .formatted(claim.times(), claim.rows().staging()));
      }
    }
  }

  /**
   * Refuses an append that may be the rerun of a dead append, if that one may have been committed
   * and the rows would be doubled. If the rerun is harmless, drops the dead append's tables.
   *
   * @param serverTime whether the server assigns the timestamps, which then differ in a rerun
   */
  void requireNotRepeated(Claim append, TableDescription table, boolean serverTime)
      throws SqlFailure, InterruptedException {
    for (StagingTables other : List.copyOf(kept.keySet())) {
      Claim claim = kept.get(other);
      boolean hasSameCount = claim.rows().count() == append.rows().count();
      boolean timesMayMatch = serverTime || claim.times().equals(append.times());
      boolean looksTheSame = !claim.removes() && hasSameCount && timesMayMatch;
      if (!looksTheSame) {
        continue;
      }
      long present = db.count(table, claim.times());
      boolean mayBeCommitted = present != claim.before();
      boolean wouldDoubleRows = serverTime || table.dedupKeys().isEmpty();
      if (mayBeCommitted && wouldDoubleRows) {
        throw new SfException(
            ErrorCode.OUTCOME_UNKNOWN,
            ("an earlier atomic append of %s rows %s to table '%s' has an unknown outcome, and this"
                    + " one may repeat it, so nothing was written. The table had %s rows in these"
                    + " times, and has %s now. Compare them with table '%s', and drop that table.")
                .formatted(
                    claim.rows().count(),
                    claim.times(),
                    table.name(),
                    claim.before(),
                    present,
                    other.staging()));
      }
      drop(other);
    }
  }

  /**
   * After a write has replaced these times, drops the tables that nobody needs. Returns the tables
   * that remain, except those of writes that were seen running.
   */
  Set<String> sweep(TimeRanges replaced) throws SqlFailure, InterruptedException {
    if (!foundAny) {
      return Set.of();
    }
    Set<String> tables = listOthersTables();
    Set<String> running = new HashSet<>();
    for (StagingTables other : seen.keySet()) {
      if (kept.containsKey(other)) {
        if (replaced.covers(kept.get(other).times())) {
          drop(other);
        }
        continue;
      }
      boolean hasClaim = other.claimIn(tables).isPresent() || tables.contains(other.kept());
      if (hasClaim) {
        continue;
      }
      running.addAll(sweepUnclaimed(other, tables, replaced));
    }
    Set<String> left = listOthersTables();
    left.removeAll(running);
    return left;
  }

  /**
   * Drops the obsolete tables of a write that has no claim, if it is dead. Returns the tables that
   * were spared because it is running.
   */
  private Set<String> sweepUnclaimed(StagingTables other, Set<String> tables, TimeRanges replaced)
      throws SqlFailure, InterruptedException {
    Set<String> running = new HashSet<>();
    for (String name : List.of(other.old(), other.backup(), other.copy(), other.staging())) {
      if (!tables.contains(name) || !isObsolete(name, replaced)) {
        continue;
      }
      boolean isDead = dead.contains(other) || watchForDeath(other, name);
      if (isDead) {
        LOG.warn(
            "Dropping table '{}', which a dead write to table '{}' has left.", name, own.table());
        db.discard(name);
      } else {
        running.add(name);
      }
    }
    return running;
  }

  /**
   * Whether nobody needs the rows of a leftover table. A staging table loses its column {@link
   * Numbering#COLUMN} before it gets the target's name, so a table with that column has only staged
   * rows. Any other table may hold rows of other writers, or detached partitions that a drop would
   * delete.
   */
  private boolean isObsolete(String name, TimeRanges replaced)
      throws SqlFailure, InterruptedException {
    db.awaitApplied(name); // after a crash, a dropped column may show until the log is replayed
    TableDescription table = db.findAtFloor(name).orElse(null);
    if (table == null) {
      return false;
    }
    if (table.columns().containsKey(Numbering.COLUMN)) {
      return true;
    }
    boolean isReplacedOrEmpty =
        replaced.equals(TimeRanges.all()) || db.count(table, TimeRanges.all()) == 0;
    return isReplacedOrEmpty && db.detached(name).isEmpty();
  }

  private void drop(StagingTables other) throws SqlFailure, InterruptedException {
    if (kept.containsKey(other)) {
      db.discard(other.backup());
    }
    db.discard(other.staging());
    db.drop(other.kept());
    kept.remove(other);
  }
}
