package org.questdbsf.staged.rows;

import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.VersionColumn;

/**
 * Selects the staged rows of one time range that an append with a {@link VersionColumn} stores: for
 * each key the one with the highest version, unless it is outdated. Of equal versions, the later
 * row wins. The server scans the stored rows once, and holds only the staged keys in memory.
 */
public final class NewestRows {
  private final KeyCover keys;
  private final TimeRanges times;
  private final VersionColumn version;
  private final String listedTimes;

  /** The columns that tell the staged rows apart. Without numbers, each key has one row. */
  private final List<String> identity;

  private final boolean keysRepeat;

  /** Looks at the staged rows of these times. */
  public NewestRows(KeyCover keys, TimeRanges times, VersionColumn version, boolean isNumbered)
      throws SqlFailure, InterruptedException {
    this.keys = keys;
    this.times = times;
    this.version = version;
    this.listedTimes = ReplacedRows.listedTimes(keys, times);
    this.identity = isNumbered ? List.of(Numbering.COLUMN) : keys.table().dedupKeys();
    this.keysRepeat = isNumbered && keys.rows().keysMayRepeat() && keys.mayRepeatIn(times);
  }

  /** The rows that some task attempts have in a staging table, and their time range. */
  public record OfAttempts(NewRows rows, TimeRanges span) {
    /** Queries the table. */
    public static OfAttempts read(StagingSql db, TableDescription staging, Set<Long> attempts)
        throws SqlFailure, InterruptedException {
      StagedAttempts found = StagedAttempts.read(db, staging, /* numbered= */ true, attempts);
      return new OfAttempts(
          new NewRows(
              staging.name(),
              List.copyOf(attempts),
              /* restamped= */ false,
              found.rowsOfCommittedAttempts(),
              /* cuts= */ List.of()),
          found.span());
    }
  }

  /** Counts the outdated rows, as of the transactions that the server has applied. */
  public long countOutdated() throws SqlFailure, InterruptedException {
    return keys.db().counts().countFrom(outdated());
  }

  /** The SQL after FROM for the newest row of each key, with the alias {@code s}. */
  public String all() {
    String staged = "(SELECT * FROM %s) s".formatted(staged());
    if (!keysRepeat) {
      return staged;
    }
    List<String> names = keys.table().dedupKeys();
    String versions =
        "SELECT %s, %s v, %2$s IS NOT NULL has_version, s.%s n FROM %s"
            .formatted(
                each(names, i -> NewRows.columnSql(names.get(i)) + " k" + i, ", "),
                version.sql(keys.staging()),
                Numbering.COLUMN,
                staged());
    String ranked =
        ("SELECT n, row_number() OVER (PARTITION BY %s ORDER BY has_version DESC, v DESC, n DESC)"
                + " place FROM (%s)")
            .formatted(each(names, i -> "k" + i, ", "), versions);
    return ("(SELECT s.* FROM %s JOIN (SELECT n _staged_winner FROM (%s) WHERE place = 1) w"
            + " ON s.%s = w._staged_winner) s")
        .formatted(staged, ranked, Numbering.COLUMN);
  }

  /** As {@link #all}, without the rows that are outdated when the statement runs. */
  public String exceptOutdated() {
    return "(SELECT s.* FROM %s LEFT JOIN %s x ON %s WHERE x._staged_matches IS NULL) s"
        .formatted(
            all(),
            outdated(),
            each(identity, i -> NewRows.columnSql(identity.get(i)) + " = x._staged_" + i, " AND "));
  }

  /** Groups by the staged row, because a table that got its keys late may have several matches. */
  private String outdated() {
    String join =
        ReplacedRows.join(
            keys,
            RowSet.of(times),
            listedTimes,
            ", %s v".formatted(version.sql(keys.table())),
            ", %s v".formatted(version.sql(keys.staging()))
                + (identity.contains(Numbering.COLUMN) ? ", s." + Numbering.COLUMN : ""));
    IntFunction<String> column =
        i -> identity.contains(Numbering.COLUMN) ? "n." + Numbering.COLUMN : "n.k" + i;
    return "(SELECT %s, count() _staged_matches FROM %s WHERE o.v IS NOT NULL AND (n.v IS NULL OR o.v > n.v))"
        .formatted(each(identity, i -> column.apply(i) + " _staged_" + i, ", "), join);
  }

  private String staged() {
    return keys.rows().stagingFromClause(keys.table(), times);
  }

  private static String each(List<String> columns, IntFunction<String> sql, String separator) {
    return IntStream.range(0, columns.size()).mapToObj(sql).collect(Collectors.joining(separator));
  }
}
