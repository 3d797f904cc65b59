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
 * The tables that other staged writes to the same table have made. The tables of a dead write are
 * dropped only when their rows are in the target, have been replaced, or were never complete. One
 * thread at a time.
 */
final class Leftovers {
  private static final Logger LOG = EscapingLogger.of(Leftovers.class);

  /**
   * When another write's staging table was looked at, and how many transactions its log had then.
   */
  private record Seen(long millis, long logged) {}

  private final StagingSql db;
  private final StagingTables own;

  /** For each other write, the look from which its silence is measured. */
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
  List<Claim> recover() throws SqlFailure, InterruptedException {
    while (true) {
      Optional<List<Claim>> live = pass();
      if (live.isPresent()) {
        return live.get();
      }
    }
  }

  /**
   * Looks once at each other write, and returns the live claims. Empty if the pass must be
   * repeated: the tables have changed meanwhile, or another write is finishing a dead write.
   */
  private Optional<List<Claim>> pass() throws SqlFailure, InterruptedException {
    Set<String> tables = list();
    foundAny |= !tables.isEmpty();
    List<Claim> live = new ArrayList<>();
    for (StagingTables other : StagingTables.owners(own.table(), tables)) {
      if (!seen.containsKey(other)) {
        seen.put(other, look(other));
      }
      String held = other.claimIn(tables).orElse(null);
      if (held != null) {
        if (isDead(other, held)) {
          takeOver(other, held);
          return Optional.empty();
        }
        seen.put(other, look(other));
        Optional<Claim> claim = Claim.load(db, other.claimTable(), other.staging());
        if (claim.isEmpty()) {
          return Optional.empty();
        }
        live.add(claim.get());
      } else if (tables.contains(other.kept()) && !kept.containsKey(other)) {
        loadKept(other);
      }
    }
    return Optional.of(live);
  }

  private Set<String> list() throws SqlFailure, InterruptedException {
    Set<String> tables = StagingTables.list(db.sql(), db.host(), own.table()).keySet();
    tables.removeIf(name -> name.equalsIgnoreCase(own.table()) || name.startsWith(own.staging()));
    return tables;
  }

  private Seen look(StagingTables other) throws SqlFailure, InterruptedException {
    return new Seen(db.millis(), db.logged(other.staging()));
  }

  /**
   * Watches another write until its heartbeat shows, the given table is gone, or the silence has
   * lasted too long. An outage silences every write, so the watch lasts at least two beats.
   */
  private boolean isDead(StagingTables other, String table)
      throws SqlFailure, InterruptedException {
    Seen first = seen.get(other);
    long left =
        Math.max(
            Heartbeat.SILENCE_MILLIS - (db.millis() - first.millis), 2 * Heartbeat.BEAT_MILLIS);
    while (true) {
      long asked = db.millis();
      boolean hasBeaten = db.logged(other.staging()) != first.logged;
      if (hasBeaten || db.find(table).isEmpty()) {
        return false;
      }
      // A slow answer counts as one poll at most, so a stalled server makes no write look dead.
      left -= StagingSql.POLL_MILLIS + Math.min(db.millis() - asked, StagingSql.POLL_MILLIS);
      if (left <= 0) {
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
  private boolean rename(String claim, String to) throws SqlFailure, InterruptedException {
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
  private void takeOver(StagingTables other, String held) throws SqlFailure, InterruptedException {
    String taken = other.takenFrom(held);
    // Running inserts read the claim's table, which cannot be renamed meanwhile.
    db.awaitInsertsFrom(other.staging());
    if (!rename(held, taken)) {
      return;
    }
    boolean hasWoken = db.logged(other.staging()) != seen.get(other).logged;
    Heartbeat heartbeat = new Heartbeat();
    heartbeat.start(db, other.staging());
    try {
      if (hasWoken) { // the woken write may have a deadline that has not passed
        db.clock().sleep(Heartbeat.SILENCE_MILLIS);
      }
      db.awaitInsertsFrom(other.staging());
      Claim claim = Claim.load(db, taken, other.staging()).orElse(null);
      boolean removes = claim != null && claim.removes();
      if (removes) {
        finish(other, claim, taken);
      }
      boolean tableLacksNoRow = removes && (!claim.begun() || claim.rows().count() == 0);
      if (tableLacksNoRow) {
        db.drop(taken);
        dead.add(other);
      } else {
        rename(taken, other.kept());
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
      // After a server's crash, both tables may still be replaying their logs; see LogFloors.
      db.awaitApplied(other.staging());
      db.awaitApplied(table.name());
      table = db.findAtFloor(table.name()).orElse(table);
    }
    boolean isSameTable = claim.identity().equals(table.identity());
    if (claim.begun() && isSameTable && canFill(table, claim.rows())) {
      RowCopy copy = new RowCopy(db, claim.rows(), table, taken);
      long present = db.count(table, claim.times());
      boolean removalMayHaveRun = present == 0 || present != claim.before();
      if (removalMayHaveRun) {
        fill(copy, claim.times());
      }
      boolean isRefilled =
          present == 0
              && db.awaitApplied(table.name())
              && copy.hasArrived(claim.times(), db.count(table, claim.times()));
      if (isRefilled) {
        db.discard(other.backup());
        db.discard(other.staging());
      }
    }
    boolean changed = claim.begun() || !isSameTable;
    if (changed || !claim.views().isEmpty()) {
      new Views(db, table.name(), text -> LOG.warn("{}", text))
          .revive(claim.views(), changed ? claim.times() : TimeRanges.none(), claim.change());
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

  /** Refuses an append if a dead append looks the same, and may have been committed. */
  void requireFirst(Claim append, TableDescription table, boolean serverTime)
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
    Set<String> tables = list();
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
      for (String name : List.of(other.old(), other.backup(), other.copy(), other.staging())) {
        if (!tables.contains(name) || !isObsolete(name, replaced)) {
          continue;
        }
        if (dead.contains(other) || isDead(other, name)) {
          LOG.warn(
              "Dropping table '{}', which a dead write to table '{}' has left.", name, own.table());
          db.discard(name);
        } else {
          running.add(name);
        }
      }
    }
    Set<String> left = list();
    left.removeAll(running);
    return left;
  }

  /**
   * Whether nobody needs the rows of a leftover table. A table without the hidden column may once
   * have had the target's name, and so may hold rows of other writers.
   */
  private boolean isObsolete(String name, TimeRanges replaced)
      throws SqlFailure, InterruptedException {
    db.awaitApplied(name); // a crash may have brought the hidden column back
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
