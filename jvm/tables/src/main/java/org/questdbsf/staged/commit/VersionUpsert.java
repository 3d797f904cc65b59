package org.questdbsf.staged.commit;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.questdbsf.error.Reason;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.WalMetadata;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.claim.Claim;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.request.VersionColumn;
import org.questdbsf.staged.rows.KeyCover;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.NewestRows;
import org.questdbsf.staged.rows.RowChecks;
import org.questdbsf.staged.rows.RowCopy;
import org.questdbsf.staged.rows.Staging;

/**
 * Commits an append with a {@link VersionColumn}: upserts its {@link NewestRows}. That is
 * idempotent, so an INSERT whose answer is lost is sent again, and a failure leaves nothing to
 * recover. An instance serves one call.
 *
 * <p>QuestDB cannot make a comparison and a commit atomic. So the append holds the claim of a
 * replacement that never begins, which keeps out other such appends, and the overwrites during
 * which the table lacks rows. Ordinary writers take no lock. Against them, a guard makes the server
 * roll the INSERT back if the table has had a transaction since the comparison. A feed may leave no
 * such pause, so the last attempt goes without the guard, and compares within the INSERT.
 */
public final class VersionUpsert {
  private static final String WAL_HAS_MOVED = "questdb_sf_compares_the_versions_again";
  private static final int GUARDED_ATTEMPTS = 3;
  private static final int MAX_LOST_ANSWERS = 5;

  private final CommitContext context;
  private final StagingSql db;
  private final VersionColumn version;

  private boolean mayHaveChanged;
  private int lostAnswers;

  /** Touches no server yet. */
  public VersionUpsert(CommitContext context, VersionColumn version) {
    this.context = context;
    this.db = context.db();
    this.version = version;
  }

  /**
   * Upserts the rows of the write's own staging table.
   *
   * @param atomic false to cut many rows into several transactions
   */
  Outcome run(Staging staging, NewRows rows, boolean atomic)
      throws SqlFailure, InterruptedException {
    lock(context.lock(), context.target(), staging.span());
    RowChecks checks = staging.checks(rows);
    checks.requireWithinTtl(/* replaced= */ TimeRanges.none());
    checks.requireNoReadOnlyPartition(/* removed= */ TimeRanges.none());
    checks.requireNoValueErased(staging.kept());
    var keys = new KeyCover(db, staging.addMissingColumnsToTarget(), staging.asFilled(), rows);
    checks.requireAllStillStaged();
    List<TimeRanges> parts = atomic ? List.of(staging.span()) : slices(keys, staging.span());
    return upsert(keys, parts, staging.isNumbered());
  }

  /**
   * Makes a table of numbered rows the write's staging table, and upserts the rows of some
   * attempts. The target must have all its columns, with the same types.
   *
   * @param fewestRows how many rows those attempts are known to have staged
   */
  public Outcome adopt(String filled, Set<Long> attempts, long fewestRows)
      throws SqlFailure, InterruptedException {
    String name = context.names().staging();
    db.runUntilDone(() -> db.find(name).isPresent(), StagingTables.rename(filled, name));
    context.startHeartbeat();
    db.requireApplied(name);
    TableDescription staging = db.require(name);
    var staged = NewestRows.OfAttempts.read(db, staging, attempts);
    if (staged.rows().count() < fewestRows) {
      throw Obstacle.of(RowChecks.LOST);
    } else if (staged.rows().count() == 0) {
      return Outcome.NOTHING;
    }
    var keys = new KeyCover(db, lockDespiteNewColumns(staged.span()), staging, staged.rows());
    return upsert(keys, slices(keys, staged.span()), /* isNumbered= */ true);
  }

  private void lock(RangeLock lock, TargetTable target, TimeRanges times)
      throws SqlFailure, InterruptedException {
    if (target.table().dedupKeys().isEmpty() || target.keepsFirstRowPerKey()) {
      throw Obstacle.of("version_column needs DEDUP UPSERT KEYS, which the table lacks")
          .advising("Give the table its deduplication keys again.");
    }
    context.steps().accept("waiting for the lock");
    NewRows none = NewRows.none(context.names().staging());
    lock.take(() -> Claim.toReplace(target.table(), times, none, /* alone= */ false));
    context.otherWrites().requireNoGapIn(times, /* whole= */ TimeRanges.none());
  }

  /** A stream must go on when its table gets a column or another TTL. Returns the table. */
  private TableDescription lockDespiteNewColumns(TimeRanges times)
      throws SqlFailure, InterruptedException {
    TargetTable target = context.target();
    RangeLock lock = context.lock();
    while (true) {
      try {
        lock(lock, target, times);
        return target.table();
      } catch (Obstacle e) {
        if (!e.has(Reason.TABLE_ALTERED)) {
          throw e;
        }
        TargetTable now = TargetTable.existing(db, target.name());
        if (!now.table().columns().entrySet().containsAll(target.table().columns().entrySet())
            || !now.table().dedupKeys().equals(target.table().dedupKeys())) {
          throw e;
        }
        db.drop(context.names().claimTable());
        target = now;
        lock = new RangeLock(db, now, context.names(), context.otherWrites());
      }
    }
  }

  private List<TimeRanges> slices(KeyCover keys, TimeRanges span)
      throws SqlFailure, InterruptedException {
    return db.counts().slices(keys.staging(), span, keys.rows().count(), KeyCover.SLICE_ROWS);
  }

  private Outcome upsert(KeyCover keys, List<TimeRanges> parts, boolean isNumbered)
      throws SqlFailure, InterruptedException {
    Map<String, String> staged = new LinkedHashMap<>(keys.table().columns());
    staged.keySet().removeIf(column -> keys.staging().columnType(column).isEmpty());
    RowCopy copy =
        new RowCopy(
            db, keys.rows(), keys.table().withColumns(staged), context.names().claimTable());
    context.steps().accept("upserting rows");
    try {
      for (TimeRanges part : parts) {
        version.outdated().accept(upsert(copy, new NewestRows(keys, part, version, isNumbered)));
      }
      return Outcome.done(new Change.Versions());
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      return mayHaveChanged
          ? new Outcome(TargetState.INCOMPLETE, new Change.Versions(), e)
          : Outcome.stopped(e);
    }
  }

  /** Stores the rows in one transaction, and returns how many were outdated. */
  private long upsert(RowCopy copy, NewestRows rows) throws SqlFailure, InterruptedException {
    String table = copy.destination().name();
    for (int attempt = 1; ; attempt++) {
      long last = db.transactionCount(table);
      db.requireApplied(table);
      long outdated = rows.countOutdated();
      boolean isGuarded = attempt <= GUARDED_ATTEMPTS;
      String guard =
          isGuarded ? WalMetadata.failsAfterSql(table, last, WAL_HAS_MOVED) + " l CROSS JOIN " : "";
      String selected = isGuarded && outdated == 0 ? rows.all() : rows.exceptOutdated();
      // After a crash, the table may lack its newest versions until the server has replayed them.
      String replayed =
          "(SELECT s.* FROM %s%s) s".formatted(db.joinThatFailsDuringReplay(table), selected);
      if (send(copy, guard + replayed)) {
        // An INSERT without rows logs no transaction.
        if (db.transactionCount(table) <= last
            && db.counts().countFrom(rows.exceptOutdated()) > 0) {
          copy.requireLogged(last);
        }
        return outdated;
      }
    }
  }

  /** Returns false if the rows must be compared and sent again. */
  private boolean send(RowCopy copy, String selected) throws SqlFailure, InterruptedException {
    context.hold().begin();
    boolean hadChanged = mayHaveChanged;
    mayHaveChanged = true;
    try {
      copy.sendFrom(selected);
      return true;
    } catch (SqlFailure e) {
      if (e.mayHaveRun() && ++lostAnswers < MAX_LOST_ANSWERS) {
        db.awaitInsertsFrom(copy.rows().staging());
        return false;
      }
      mayHaveChanged = hadChanged || e.mayHaveRun();
      if (e.describe().contains(WAL_HAS_MOVED)) {
        return false;
      }
      throw e;
    }
  }
}
