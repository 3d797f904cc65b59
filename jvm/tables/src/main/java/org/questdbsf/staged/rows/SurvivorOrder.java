package org.questdbsf.staged.rows;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;

/**
 * Keeps the order of survivors with equal timestamps, a <i>tie</i>, in a table with deduplication
 * keys. {@code first}, {@code last} and LATEST ON depend on that order.
 *
 * <p>QuestDB sorts a tie of one transaction by its keys, and puts the rows of a later transaction
 * after those of an earlier one. The staging table has sorted the survivors in the same way, and
 * their numbers give the original order. Where the two disagree, the survivors are inserted in
 * <i>rounds</i>: each round is a transaction with some positions of every tie.
 *
 * <p>SYMBOL keys are sorted by internal numbers, which may differ between the two tables. So the
 * rounds are no proof, and the caller must check the result.
 *
 * @param hasTies false if no order is at stake
 * @param cuts the position in a tie at which each round but the first begins; empty for one insert
 */
public record SurvivorOrder(
    StagingSql db, TableDescription staging, boolean hasTies, List<Long> cuts) {
  /** Each round rewrites the partitions, during which they lack rows. */
  private static final int MAX_ROUNDS = 16;

  private static final long MAX_REWRITTEN_ROWS = 32_000_000;

  /** Rewriting a tiny partition costs about as much as so many rows. */
  private static final long PARTITION_ROWS = 50_000;

  /** A server sorts so many rows for one query. */
  private static final long SORTED_ROWS = 100_000;

  /** One transaction, with the SQL after FROM that selects its rows. */
  public record Round(String from, long rows) {}

  /** Examines the staged survivors of some times, which are to be inserted into {@code table}. */
  public static SurvivorOrder of(
      StagingSql db, TableDescription table, TableDescription staging, TimeRanges times)
      throws SqlFailure, InterruptedException {
    SurvivorOrder probe = new SurvivorOrder(db, staging, /* hasTies= */ false, List.of());
    TimeRanges range = times.hull();
    boolean hasTies =
        table.dedupKeys().size() > 1
            && !HiddenTime.isConstantIn(table) // its rows have no order
            && staging.columns().containsKey(Numbering.COLUMN)
            && probe.anyRow(range, "this_time = last_time");
    boolean isAtRisk =
        hasTies && probe.anyRow(range, "this_time = last_time AND this_number < last_number");
    List<Long> cuts = isAtRisk ? probe.findCuts(range) : List.of();
    return new SurvivorOrder(db, staging, hasTies, cuts);
  }

  /** The warning for survivors whose order has changed, or may have. */
  public static Warning warning(TableDescription table, TimeRanges times) {
    return new Warning(
        WarningCode.ROW_ORDER_CHANGED,
        ("Surviving rows with equal timestamps may be in another order in the partitions %s of"
                + " table '%s', because QuestDB sorts such rows by the deduplication keys. No value"
                + " has changed, but first(), last() and LATEST ON can give other results, also in"
                + " materialized views. If the order matters, sort by a column such as a sequence"
                + " number.")
            .formatted(times, table.name()));
  }

  /** Whether a survivor and the one before it, in the staging table's order, meet a condition. */
  private boolean anyRow(TimeRanges times, String condition)
      throws SqlFailure, InterruptedException {
    String query =
        ("SELECT this_number FROM (SELECT %1$s this_time, lag(%1$s) OVER () last_time, %2$s"
                + " this_number, lag(%2$s) OVER () last_number FROM %3$s) WHERE %4$s LIMIT 1")
            .formatted(time(), Numbering.COLUMN, survivors(times), condition);
    return !db.readAfterReplay(query).isEmpty();
  }

  /** Empty if the rounds would cost too much. */
  private List<Long> findCuts(TimeRanges times) throws SqlFailure, InterruptedException {
    long rows = db.counts().count(staging, times);
    long partitions = new Partitions(db, staging).withRows(Numbering.survivorsIn(times)).size();
    long most = Math.min(MAX_ROUNDS - 1, MAX_REWRITTEN_ROWS / (rows + partitions * PARTITION_ROWS));
    Set<Long> found = new TreeSet<>();
    for (TimeRanges slice : db.counts().slices(staging, times, rows, SORTED_ROWS)) {
      Optional<List<Long>> more = descents(slice);
      more.ifPresent(found::addAll);
      if (more.isEmpty() || found.size() > most) {
        return List.of();
      }
    }
    return List.copyOf(found);
  }

  /**
   * The positions of the rows that the keys put before their predecessors. Absent if the server
   * rejects the sort, as for a tie that exceeds its memory limit.
   */
  private Optional<List<Long>> descents(TimeRanges slice) throws SqlFailure, InterruptedException {
    String query =
        ("SELECT DISTINCT _staged_position FROM (SELECT _staged_position, place, lag(place) OVER"
                + " (ORDER BY %1$s) last_place FROM (SELECT %1$s, _staged_position, row_number()"
                + " OVER () place FROM %2$s)) WHERE place < last_place LIMIT %3$s")
            .formatted(Numbering.COLUMN, positioned(slice), MAX_ROUNDS);
    try {
      return Optional.of(db.readAfterReplay(query).stream().map(row -> (Long) row.get(0)).toList());
    } catch (SqlFailure e) {
      if (e.serverMessage() == null || e.isTableMissing()) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /**
   * The transactions that insert these rows within some times, the new rows last; none if one
   * transaction will do.
   */
  public List<Round> rounds(NewRows rows, TimeRanges times)
      throws SqlFailure, InterruptedException {
    if (cuts.isEmpty()) {
      return List.of();
    }
    List<String> selections = new ArrayList<>();
    String all = positioned(times.hull());
    for (int i = 0; i <= cuts.size(); i++) {
      selections.add(
          "%s s WHERE _staged_position >= %s AND _staged_position < %s"
              .formatted(
                  all, i == 0 ? 0 : cuts.get(i - 1), i == cuts.size() ? 1L << 32 : cuts.get(i)));
    }
    selections.add(
        "(SELECT * FROM %s) s WHERE %s >= 0"
            .formatted(rows.stagingFromClause(staging, times), Numbering.COLUMN));
    List<Round> rounds = new ArrayList<>();
    for (String from : selections) {
      rounds.add(new Round(from, db.counts().countFrom(from)));
    }
    return rounds.stream().filter(round -> round.rows() > 0).toList();
  }

  /**
   * A subquery of the survivors of one range, each with its position in its tie. Survivors have
   * consecutive numbers, so a tie's rank gives its first number without a sort.
   */
  private String positioned(TimeRanges range) throws SqlFailure, InterruptedException {
    Object least =
        db.readAfterReplay("SELECT min(%s) FROM %s".formatted(Numbering.COLUMN, survivors(range)))
            .get(0)
            .get(0);
    long offset = least instanceof Long first ? 1 - first : 0;
    return ("(SELECT *, %s + %s - _staged_rank _staged_position FROM (SELECT *, rank() OVER (ORDER"
            + " BY %s) _staged_rank FROM %s))")
        .formatted(Numbering.COLUMN, offset, time(), survivors(range));
  }

  private String survivors(TimeRanges times) {
    return identifier(staging.name()) + " WHERE " + Numbering.survivorsIn(times).sql(staging);
  }

  private String time() {
    return identifier(staging.designated().orElseThrow());
  }
}
