package org.questdbsf.staged.rows;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.server.StagingSql.statement;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Obstacle;

/**
 * Selects the rows that a write must copy from its temporary staging table to the user's table:
 * each row of a committed Spark task, once. The staging table may also hold rows of failed task
 * attempts, and rows that were resent. The column {@link Numbering#COLUMN}, which holds each row's
 * attempt and number, tells them apart.
 *
 * @param staging the name of the staging table
 * @param attempts the task attempts whose rows are selected; empty to select those of all attempts
 * @param restamped whether a resent row may be staged twice, because the server gave each copy its
 *     own timestamp
 * @param count the number of selected rows, before deduplication merges rows of different tasks
 * @param cuts the timestamps at which a large copy is split into transactions; empty for one
 *     transaction
 * @param keysMayRepeat false if no two of the rows have the same deduplication keys
 * @param expired the times whose rows the write has removed from the staging table for their age
 * @param window the times to which one batch of a scattered overwrite is limited; usually all
 */
public record NewRows(
    String staging,
    List<Long> attempts,
    boolean restamped,
    long count,
    List<Instant> cuts,
    boolean keysMayRepeat,
    TimeRanges expired,
    TimeRanges window) {
  /** Rows of which no more is known than a {@code Claim} stores. */
  public NewRows(
      String staging, List<Long> attempts, boolean restamped, long count, List<Instant> cuts) {
    this(
        staging,
        attempts,
        restamped,
        count,
        cuts,
        /* keysMayRepeat= */ true,
        TimeRanges.none(),
        TimeRanges.all());
  }

  public static NewRows none(String staging) {
    return new NewRows(staging, List.of(), /* restamped= */ false, /* count= */ 0, List.of())
        .withUniqueKeys();
  }

  /** Selects only the {@code Survivors}. */
  public static NewRows survivors(String staging, long count) {
    return new NewRows(
        staging, List.of(Numbering.SURVIVORS), /* restamped= */ false, count, List.of());
  }

  /** Also selects the rows of another attempt, which are in these times and need these cuts. */
  public NewRows plus(long attempt, long rows, TimeRanges times, List<Instant> moreCuts) {
    List<Long> all =
        attempts.isEmpty()
            ? attempts
            : Stream.concat(attempts.stream(), Stream.of(attempt)).toList();
    // A cut between the two times of a restamped row would let both copies through.
    List<Instant> allCuts =
        restamped ? cuts : Stream.concat(cuts.stream(), moreCuts.stream()).sorted().toList();
    return new NewRows(
        staging,
        all,
        restamped,
        count + rows,
        allCuts,
        keysMayRepeat,
        expired.minus(times),
        window);
  }

  /**
   * Selects only the rows of these tasks, given their number. Unlike an empty list of attempts, no
   * task selects no row.
   */
  public NewRows ofTasks(List<Long> tasks, long rows) {
    List<Long> own =
        tasks.isEmpty()
            ? List.of(Numbering.SURVIVORS)
            : tasks.stream().map(Numbering::attempt).toList();
    return new NewRows(staging, own, restamped, rows, cuts, keysMayRepeat, expired, window);
  }

  NewRows withCount(long newCount, List<Instant> newCuts) {
    return new NewRows(
        staging, attempts, restamped, newCount, newCuts, keysMayRepeat, expired, window);
  }

  NewRows withUniqueKeys() {
    return new NewRows(
        staging, attempts, restamped, count, cuts, /* keysMayRepeat= */ false, expired, window);
  }

  /** The rows that are left once those of some times are removed. */
  NewRows without(TimeRanges removed, long left) {
    return new NewRows(staging, attempts, restamped, left, cuts, keysMayRepeat, removed, window);
  }

  /** Those of these rows that lie in a window, given their number. */
  public NewRows within(TimeRanges times, long rows) {
    List<Instant> ownCuts = cuts.stream().filter(times::contains).toList();
    return new NewRows(staging, attempts, restamped, rows, ownCuts, keysMayRepeat, expired, times);
  }

  /** Those of these rows that lie in a window. */
  public NewRows within(StagingSql db, TableDescription table, TimeRanges times)
      throws SqlFailure, InterruptedException {
    boolean isAll = count == 0 || times.equals(TimeRanges.all());
    return isAll ? this : within(times, countIn(db, table, times));
  }

  /** Counts these rows within some times. */
  public long countIn(StagingSql db, TableDescription table, TimeRanges times)
      throws SqlFailure, InterruptedException {
    long sum = 0;
    for (TimeRanges piece : times.pieces()) {
      sum += db.counts().countFrom(stagingFromClause(table, piece));
    }
    return sum;
  }

  /**
   * Returns the SQL after FROM that selects these rows within some times. The alias of the staging
   * table is {@code s}.
   */
  public String stagingFromClause(TableDescription table, TimeRanges times) {
    return stagingFromClause(table, RowSet.of(times));
  }

  /** As the above, for those of these rows that belong to a set. */
  public String stagingFromClause(TableDescription table, RowSet within) {
    String committed = "";
    if (!attempts.isEmpty()) {
      String list = attempts.stream().map(String::valueOf).collect(Collectors.joining(","));
      committed = " AND %s IN (%s)".formatted(Numbering.ATTEMPT, list);
    }
    String latestCopyOnly = "";
    if (restamped) {
      String time = table.designated().orElseThrow();
      latestCopyOnly = statement(" LATEST ON %s PARTITION BY %s", time, Numbering.COLUMN);
    }
    return within.within(window).from(table.named(staging)) + committed + latestCopyOnly;
  }

  /** A column of {@link #stagingFromClause}, in SQL. */
  public static String columnSql(String column) {
    return "s." + identifier(column);
  }

  /** Splits these times at the cuts, into one part for each transaction. */
  public List<TimeRanges> parts(TimeRanges times) {
    return count == 0 ? List.of() : times.and(window).cutAt(cuts);
  }

  /**
   * Whether the staging table still has all these rows. A crash can bring expired rows back, which
   * must not count in place of lost ones.
   */
  public boolean areAllStillStaged(StagingSql db, TableDescription table)
      throws SqlFailure, InterruptedException {
    return db.counts().countFrom(stagingFromClause(table, expired.not())) >= count;
  }

  /** Whether these rows are known to equal those of another write in some columns. */
  public boolean equalIn(
      Collection<String> columns, NewRows other, StagingSql db, TableDescription table)
      throws SqlFailure, InterruptedException {
    String sum =
        "SELECT sum(cast(concat('0x', %s) AS long256)) FROM "
            .formatted(Checksums.hash(table, columns));
    try {
      return db.readAfterReplay(sum + stagingFromClause(table, TimeRanges.all()))
          .equals(db.readAfterReplay(sum + other.stagingFromClause(table, TimeRanges.all())));
    } catch (SqlFailure e) {
      if (!e.isStatementError()) { // as for a column that only one of them has
        throw e;
      }
      return false;
    }
  }

  /** False only if a table with keys has no key of these rows, which lie in these times. */
  public boolean mayBeStoredIn(StagingSql db, TableDescription table, TimeRanges times)
      throws SqlFailure, InterruptedException {
    try {
      for (TimeRanges slice : slices(db, times)) {
        if (countStored(db, table, slice, table.dedupKeys()) > 0) {
          return true;
        }
      }
      return false;
    } catch (SqlFailure e) {
      if (!e.isStatementError()) {
        throw e;
      }
      return true;
    }
  }

  /** Whether each of these rows within some times equals a row of the table in some columns. */
  public boolean areStoredIn(
      StagingSql db, TableDescription table, TimeRanges times, Collection<String> columns)
      throws SqlFailure, InterruptedException {
    for (TimeRanges slice : slices(db, times)) {
      String different =
          "(SELECT DISTINCT %s h FROM %s)"
              .formatted(Checksums.hash(table, columns), stagingFromClause(table, slice));
      if (countStored(db, table, slice, columns) < db.counts().countFrom(different)) {
        return false;
      }
    }
    return true;
  }

  private List<TimeRanges> slices(StagingSql db, TimeRanges times)
      throws SqlFailure, InterruptedException {
    return db.counts().slices(db.require(staging), times, count, KeyCover.SLICE_ROWS);
  }

  /** How many different values of some columns both these rows and the table have. */
  private long countStored(
      StagingSql db, TableDescription table, TimeRanges slice, Collection<String> columns)
      throws SqlFailure, InterruptedException {
    // The server holds the second query's rows in memory.
    return db.counts()
        .countFrom(
            "(SELECT %1$s h FROM %2$s s WHERE %3$s INTERSECT SELECT %1$s h FROM %4$s)"
                .formatted(
                    Checksums.hash(table, columns),
                    identifier(table.name()),
                    slice.sql(table),
                    stagingFromClause(table, slice)));
  }

  /** Throws unless {@link #areAllStillStaged}. */
  public void requireAllStillStaged(StagingSql db, TableDescription table)
      throws SqlFailure, InterruptedException {
    if (!areAllStillStaged(db, table)) {
      throw Obstacle.of(RowChecks.LOST);
    }
  }
}
