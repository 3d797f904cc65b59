package org.questdbsf.staged.rows;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.server.StagingSql.statement;

import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.LostInsert;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * Copies a write's new rows from its temporary staging table into another table by INSERT ...
 * SELECT, and checks that they have arrived. A server's OK does not say how many rows were copied.
 *
 * @param claimTable the name of the table that represents the write's lock, or null if the copy
 *     needs no lock. Another write takes the lock over by renaming that table.
 */
public record RowCopy(
    StagingSql db, NewRows rows, TableDescription destination, String claimTable) {
  /** A copy into one of the write's own temporary tables. */
  static RowCopy withoutLock(StagingSql db, NewRows rows, TableDescription destination) {
    return new RowCopy(db, rows, destination, /* claimTable= */ null);
  }

  /** Copies the rows in these time ranges unchanged, in one transaction. */
  public void send(TimeRanges times) throws SqlFailure, InterruptedException {
    send(times, NewRows::columnSql);
  }

  /**
   * Copies the rows in these time ranges in one transaction.
   *
   * @param values a function from a column's name to the SQL of its new value
   */
  public void send(TimeRanges times, UnaryOperator<String> values)
      throws SqlFailure, InterruptedException {
    insert(exceptKeysIn(times, TimeRanges.none()), values);
  }

  /**
   * Copies the rows in these time ranges in one transaction, except those whose deduplication keys
   * the table has within {@code occupied}. Without keys, it copies all.
   */
  public void sendExceptKeysIn(TimeRanges times, TimeRanges occupied)
      throws SqlFailure, InterruptedException {
    insert(exceptKeysIn(times, occupied), NewRows::columnSql);
  }

  /**
   * Copies some of the rows in one transaction.
   *
   * @param selected the SQL after FROM, with the alias {@code s} and the destination's columns
   */
  public void sendFrom(String selected) throws SqlFailure, InterruptedException {
    insert(selected, NewRows::columnSql);
  }

  /** How many rows {@link #sendExceptKeysIn} would copy. */
  public long countExceptKeysIn(TimeRanges times, TimeRanges occupied)
      throws SqlFailure, InterruptedException {
    return db.counts().countFrom(exceptKeysIn(times, occupied));
  }

  private boolean mayMergeRows() {
    return rows.keysMayRepeat() && !destination.dedupKeys().isEmpty();
  }

  private String exceptKeysIn(TimeRanges times, TimeRanges occupied) {
    String staged = rows.stagingFromClause(destination, times);
    if (destination.dedupKeys().isEmpty() || occupied.isEmpty()) {
      return "(SELECT * FROM %s) s".formatted(staged);
    }
    return ("(SELECT s.* FROM (SELECT s.*, %1$s _staged_key FROM (SELECT * FROM %2$s) s) s LEFT"
            + " JOIN (SELECT DISTINCT %1$s _staged_key FROM %3$s s WHERE %4$s) o ON"
            + " s._staged_key = o._staged_key WHERE o._staged_key IS NULL) s")
        .formatted(
            Checksums.hash(destination, destination.dedupKeys()),
            staged,
            identifier(destination.name()),
            occupied.sql(destination));
  }

  private void insert(String stagedRows, UnaryOperator<String> values)
      throws SqlFailure, InterruptedException {
    String source = guards() + stagedRows;
    String insert =
        "INSERT ATOMIC INTO %s (%s) SELECT %s FROM %s"
            .formatted(
                identifier(destination.name()), columns(Sql::identifier), columns(values), source);
    db.runAfterReplay(insert); // never repeats an insert that may have run
  }

  /**
   * The start of a FROM clause, with guards that make the server refuse an unsafe insert. Each
   * guard yields one row, so the joins do not change the result.
   */
  private String guards() {
    // After a crash, the staging table may lack rows until the server has replayed its log.
    String replayGuard = db.joinThatFailsDuringReplay(rows.staging());
    // Once the lock is lost, no table has this name.
    String lockGuard =
        claimTable == null ? "" : statement("(SELECT 1 FROM %s LIMIT 1) c CROSS JOIN ", claimTable);
    return replayGuard + lockGuard;
  }

  private String columns(UnaryOperator<String> asSql) {
    return destination.columns().keySet().stream().map(asSql).collect(Collectors.joining(","));
  }

  /**
   * Copies the rows of a set of which the table has none. If the answer is lost, a count can
   * therefore tell whether the copy has run.
   */
  public void copyIntoEmptyRange(RowSet part) throws SqlFailure, InterruptedException {
    var lost = new LostInsert(db, rows.staging(), db.nowMicros());
    try {
      send(part.times().shortened()); // no staged row lies between the ranges
    } catch (SqlFailure e) {
      boolean onlyAnswerWasLost =
          e.mayHaveRun()
              && !lost.hasNotBegun()
              && lost.awaitRows(destination.name(), () -> hasArrived(part));
      if (!onlyAnswerWasLost) {
        throw e;
      }
    }
  }

  private boolean hasArrived(RowSet part) throws SqlFailure, InterruptedException {
    long found = db.counts().count(destination, part);
    return found != 0 && found == countStaged(part.times());
  }

  /**
   * Throws unless the table's write-ahead log has more transactions than {@code
   * transactionsBefore}. A row count cannot show an insert whose rows replace other rows.
   */
  public void requireLogged(long transactionsBefore) throws SqlFailure, InterruptedException {
    if (destination.walEnabled() && db.transactionCount(destination.name()) <= transactionsBefore) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH, "the server took the insert, but the table's log lacks it");
    }
  }

  /** Throws unless {@link #copiedAllRows}. */
  public void requireNoneMissing(RowSet region, long found)
      throws SqlFailure, InterruptedException {
    if (!copiedAllRows(region, found)) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "the server has lost rows, or another writer has changed them meanwhile (%s rows were inserted, and %s are there)"
              .formatted(rows.count(), found));
    }
  }

  /**
   * Whether the table has all rows, apart from those that it deduplicates or its TTL removes.
   *
   * @param region includes all new rows
   * @param found the table's row count in that region, less the rows known to be old
   */
  public boolean copiedAllRows(RowSet region, long found) throws SqlFailure, InterruptedException {
    if (found >= rows.count()) {
      return true;
    }
    TimeRanges expired = expired();
    TimeRanges live = region.times().minus(expired);
    // Each transaction is checked by itself, because its fewest rows may be a lower bound.
    List<TimeRanges> parts = mayMergeRows() ? rows.parts(live) : List.of(live);
    boolean isCounted = parts.size() == 1 && !expired.overlaps(region.times());
    for (TimeRanges part : parts) {
      if ((isCounted ? found : db.counts().count(destination, region.within(part)))
          < fewestRows(part)) {
        return false;
      }
    }
    // fewestRows counts in the staging table, so it is right only if that table has lost no row.
    return rows.areAllStillStaged(db, destination);
  }

  /** The times whose partitions the table's TTL removes. */
  public TimeRanges expired() throws SqlFailure, InterruptedException {
    return new Partitions(db, destination).expired();
  }

  /** The fewest rows that the copy leaves in these times. */
  private long fewestRows(TimeRanges times) throws SqlFailure, InterruptedException {
    if (!mayMergeRows()) {
      return rows.countIn(db, destination, times);
    }
    return new KeyCover(db, destination, db.require(rows.staging()), rows).countAllKeys(times);
  }

  /** Counts the distinct keys among the staged rows of some times, or without keys the rows. */
  private long countStaged(TimeRanges times) throws SqlFailure, InterruptedException {
    if (!mayMergeRows()) {
      return rows.countIn(db, destination, times);
    }
    return new KeyCover(db, destination, db.require(rows.staging()), rows)
        .countAllKeysExactly(times);
  }
}
