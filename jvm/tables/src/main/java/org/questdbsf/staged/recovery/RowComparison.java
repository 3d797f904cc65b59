package org.questdbsf.staged.recovery;

import static org.questdbsf.metadata.Sql.identifier;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.Checksums;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.Numbering;

/**
 * Finds the staged rows that a target lacks. With deduplication keys, a row is present if its key
 * is, so that a newer row wins. Without keys, rows are compared by all their values, and identical
 * rows are counted.
 *
 * <p>A row of the target is <i>foreign</i> if no staged row equals it. Without keys, it may be a
 * reloaded or updated version of any staged row with its timestamp. Those are <i>doubtful</i>.
 *
 * <p>Each statement covers one time range, and holds the rows of one slice in memory at most.
 *
 * @param unwanted rows of the target that do not count as foreign; null for none
 */
record RowComparison(StagingSql db, StagedColumns columns, NewRows rows, RowSet unwanted) {
  /** A slice has about so many rows of each table, whose hashes take a few MiB. */
  static final long SLICE_ROWS = 25_000;

  /**
   * How the target differs from the staged rows of a partition.
   *
   * @param survivors the missing survivors
   * @param missing the missing rows, new ones included
   * @param doubtfulSurvivors the doubtful ones among {@code survivors}
   * @param doubtful the doubtful ones among {@code missing}
   * @param foreign the foreign rows, without the unwanted ones
   * @param others the foreign rows, with the unwanted ones
   */
  record Difference(
      long survivors,
      long missing,
      long doubtfulSurvivors,
      long doubtful,
      long foreign,
      long others) {
    static final Difference NONE = new Difference(0, 0, 0, 0, 0, 0);

    Difference plus(Difference more) {
      return new Difference(
          survivors + more.survivors,
          missing + more.missing,
          doubtfulSurvivors + more.doubtfulSurvivors,
          doubtful + more.doubtful,
          foreign + more.foreign,
          others + more.others);
    }
  }

  /** Cuts a time range so that a query holds few rows of either table in memory. */
  List<TimeRanges> slices(TimeRanges times) throws SqlFailure, InterruptedException {
    List<Instant> cuts = new ArrayList<>();
    for (TableDescription source : List.of(columns.staging(), columns.target())) {
      db.counts()
          .slices(source, times, db.counts().count(source, times), SLICE_ROWS)
          .forEach(slice -> cuts.add(slice.start()));
    }
    return times.cutAt(cuts.stream().sorted().toList());
  }

  /** The differences within a time range, by partition. */
  Map<TimeRanges, Difference> compare(TimeRanges times) throws SqlFailure, InterruptedException {
    TableDescription table = columns.target();
    Partitions partitions = new Partitions(db, table);
    Map<TimeRanges, Difference> found = new HashMap<>();
    for (TimeRanges slice : slices(times)) {
      if (isLargeAndEqual(slice)) {
        continue;
      }
      for (List<Object> row : db.readAfterReplay(differences(slice, partitions))) {
        long[] n = row.stream().mapToLong(value -> ((Number) value).longValue()).toArray();
        found.merge(
            partitions.partitionAt(TimeRanges.time(n[0], table)),
            columns.hasKeys()
                ? new Difference(n[1], n[2], 0, 0, n[5], n[6])
                : new Difference(n[1], n[2], n[3], n[4], n[5], n[6]),
            Difference::plus);
      }
    }
    return found;
  }

  /** No slice divides the rows of one timestamp, however many. Their checksum needs no memory. */
  private boolean isLargeAndEqual(TimeRanges slice) throws SqlFailure, InterruptedException {
    if (db.counts().countVisibleNow(columns.target(), slice) <= 2 * SLICE_ROWS) {
      return false;
    }
    String sum =
        "SELECT count(), sum(cast(concat('0x', %s) AS long256)) FROM ".formatted(columns.hash());
    return db.readAfterReplay(sum + staged(slice)).equals(db.readAfterReplay(sum + stored(slice)));
  }

  private String differences(TimeRanges slice, Partitions partitions) {
    String both =
        ("SELECT %1$s t, %2$s h, %3$s old, 1 staged, 0 stored, 0 wanted FROM %4$s UNION ALL SELECT"
                + " %1$s t, %2$s h, 0 old, 0 staged, 1 stored, %5$s wanted FROM %6$s")
            .formatted(
                time(),
                columns.hash(),
                StagedColumns.SURVIVES,
                staged(slice),
                wanted(),
                stored(slice));
    // With keys, one stored row stands for all staged rows with its key.
    String isShort = columns.hasKeys() ? "n = 0" : "%s > n";
    String byRow =
        "SELECT t, h, sum(old) a, sum(staged) b, sum(stored) n, sum(wanted) w FROM (%s)"
            .formatted(both);
    String byTime =
        ("SELECT t, sum(CASE WHEN %s THEN a - n ELSE 0L END) la, sum(CASE WHEN %s THEN b - n ELSE"
                + " 0L END) lb, sum(CASE WHEN b = 0 THEN w ELSE 0L END) f, sum(CASE WHEN b = 0 THEN"
                + " n ELSE 0L END) o FROM (%s)")
            .formatted(isShort.replace("%s", "a"), isShort.replace("%s", "b"), byRow);
    return ("SELECT cast(timestamp_floor('%s', t) AS long), sum(la), sum(lb), sum(CASE WHEN f > 0"
            + " THEN la ELSE 0L END), sum(CASE WHEN f > 0 THEN lb ELSE 0L END), sum(f), sum(o) FROM"
            + " (%s)")
        .formatted(partitions.grain().stride(), byTime);
  }

  /**
   * The SQL after FROM for the missing rows of a slice, in their stored order and with the alias
   * {@code s}. With keys, it holds only the target's rows in memory.
   *
   * @param withDoubtful whether the doubtful rows are among them
   */
  String missing(TimeRanges slice, boolean withDoubtful) {
    String hashed = "SELECT s.*, %s _staged_hash FROM %s".formatted(columns.hash(), staged(slice));
    String counted =
        ("LEFT JOIN (SELECT %s _staged_hash, count() _staged_count FROM %s) o ON s._staged_hash ="
                + " o._staged_hash")
            .formatted(columns.hash(), stored(slice));
    if (columns.hasKeys()) {
      return "(SELECT s.* FROM (%s) s %s WHERE o._staged_hash IS NULL) s"
          .formatted(hashed, counted);
    }
    String surplus =
        ("(SELECT s.* FROM (SELECT *, row_number() OVER (PARTITION BY _staged_hash) _staged_copy"
                + " FROM (%s)) s %s WHERE s._staged_copy > coalesce(o._staged_count, 0L)) s")
            .formatted(hashed, counted);
    if (withDoubtful) {
      return surplus;
    }
    String foreignTimes =
        ("SELECT DISTINCT t _staged_time FROM (SELECT cast(%1$s AS long) t, %2$s h FROM %3$s AND"
                + " %4$s = 1 EXCEPT SELECT cast(%1$s AS long) t, %2$s h FROM %5$s)")
            .formatted(time(), columns.hash(), stored(slice), wanted(), staged(slice));
    return ("(SELECT s.* FROM (SELECT s.*, cast(%s AS long) _staged_time FROM %s) s LEFT JOIN (%s)"
            + " f ON s._staged_time = f._staged_time WHERE f._staged_time IS NULL) s")
        .formatted(time(), surplus, foreignTimes);
  }

  /** Whether the target's deduplication keys keep all survivors of a time range apart. */
  boolean keepsSurvivorsApart(TimeRanges times) throws SqlFailure, InterruptedException {
    String key = Checksums.hash(columns.target(), columns.stagedKeys());
    for (TimeRanges slice : slices(times)) {
      // Under count(), QuestDB 9.3 would not group by the hash.
      String repeated =
          "SELECT h FROM (SELECT %s h, sum(%s) n FROM %s) WHERE n > 1 LIMIT 1"
              .formatted(key, StagedColumns.SURVIVES, staged(slice));
      if (!db.readAfterReplay(repeated).isEmpty()) {
        return false;
      }
    }
    return true;
  }

  /**
   * Whether the survivors that a target with keys has in a time range are known to be in their
   * original order. Not if the server rejects the sort, as under a memory limit.
   */
  boolean hasKeptOrder(TimeRanges times) throws SqlFailure, InterruptedException {
    try {
      for (TimeRanges slice : slices(times)) {
        String moved =
            ("SELECT place FROM (SELECT place, lag(place) OVER (ORDER BY n) last_place FROM (SELECT"
                    + " t.place, o.n FROM (SELECT %1$s h, row_number() OVER () place FROM %2$s) t"
                    + " JOIN (SELECT %1$s h, s.%3$s n FROM (%4$s) s) o ON t.h = o.h)) WHERE place <"
                    + " last_place LIMIT 1")
                .formatted(
                    columns.hash(),
                    stored(slice),
                    Numbering.COLUMN,
                    columns.selectNumberedSurvivors(slice));
        if (!db.readAfterReplay(moved).isEmpty()) {
          return false;
        }
      }
      return true;
    } catch (SqlFailure e) {
      if (!e.isStatementError()) {
        throw e;
      }
      return false;
    }
  }

  /** The SQL after FROM for the staged rows of some times, with the alias {@code s}. */
  String staged(TimeRanges times) {
    return "(%s) s".formatted(columns.select(rows, times));
  }

  private String stored(TimeRanges times) {
    TableDescription table = columns.target();
    return "%s s WHERE %s".formatted(identifier(table.name()), times.sql(table));
  }

  /** See {@link RowSet#othersIn} for the form of the condition. */
  private String wanted() {
    return unwanted == null
        ? "1"
        : "CASE WHEN true AND %s THEN 0 ELSE 1 END".formatted(unwanted.sql(columns.target()));
  }

  private String time() {
    return NewRows.columnSql(columns.target().designated().orElseThrow());
  }
}
