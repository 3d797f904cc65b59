package org.questdbsf.staged.insert;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.server.StagingSql.statement;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.rows.Numbering;

/**
 * The rows of an append in a staging table. Each has the number of its task attempt and its
 * position in that attempt; see {@link Numbering}. The table may also hold rows of failed attempts
 * and copies of resent frames.
 *
 * @param stem the table's name, or its start after a fence has renamed the table
 * @param accepted the attempts that count, with the rows that each has sent
 * @param dropped the most rows that their senders have dropped
 * @param repeated the attempts of which the table may have copies
 */
public record StagedRows(
    String stem, SortedMap<Long, Long> accepted, long dropped, Set<Long> repeated) {
  private static final long POSITIONS = 1L << Integer.SIZE;
  private static final String ATTEMPT = Numbering.COLUMN + " / " + POSITIONS;

  /** Takes the attempts before the table is checked. */
  public StagedRows(String stem, Map<Long, Long> accepted, long dropped) {
    this(stem, new TreeMap<>(accepted), dropped, Set.of());
  }

  /** The number of an attempt's row at a position. */
  public static long number(long attempt, long position) {
    return attempt * POSITIONS + position;
  }

  /** The table's name now; empty if it is missing. */
  public Optional<String> currentName(StagingSql db) throws SqlFailure, InterruptedException {
    // A failed task may have created the table again, after a fence had renamed it.
    return db.tablesStartingWith(stem).stream().max(Comparator.comparingInt(String::length));
  }

  /** Describes a table once its rows are visible; empty if it is null, missing or suspended. */
  static Optional<TableDescription> find(StagingSql db, String name)
      throws SqlFailure, InterruptedException {
    return name != null && db.awaitApplied(name) ? db.findAfterReplay(name) : Optional.empty();
  }

  /** Describes the table, under its current name. */
  public TableDescription require(StagingSql db) throws SqlFailure, InterruptedException {
    return find(db, currentName(db).orElse(null))
        .orElseThrow(() -> lost("it was dropped or suspended"));
  }

  /** The first and the last timestamp in the table. */
  public static TimeSpan timesIn(StagingSql db, TableDescription table)
      throws SqlFailure, InterruptedException {
    String query =
        "SELECT min(t), max(t) FROM (SELECT cast(cast(%s AS timestamp) AS long) t FROM %s)";
    List<Object> row =
        db.readAfterReplay(statement(query, table.designated().orElseThrow(), table.name())).get(0);
    return row.get(0) instanceof Long oldest
        ? new TimeSpan(oldest, (Long) row.get(1))
        : TimeSpan.NONE;
  }

  /** Checks that the table has every row, and finds the attempts with copies. */
  public StagedRows verified(StagingSql db, TableDescription table)
      throws SqlFailure, InterruptedException {
    Set<Long> irregular = new TreeSet<>(accepted.keySet());
    String query =
        "SELECT %s, count(), sum(%s %% %s) FROM %s"
            .formatted(ATTEMPT, Numbering.COLUMN, POSITIONS, identifier(table.name()));
    for (List<Object> row : db.readAfterReplay(query)) {
      long rows = accepted.getOrDefault((Long) row.get(0), 0L);
      // The sum shows copies that make up for lost rows.
      if (row.get(1).equals(rows) && row.get(2).equals(rows * (rows - 1) >>> 1)) {
        irregular.remove((Long) row.get(0));
      }
    }
    StagedRows checked = new StagedRows(stem, accepted, dropped, irregular);
    long sent = accepted.values().stream().mapToLong(Long::longValue).sum();
    long found = irregular.isEmpty() ? sent : db.counts().countFrom(checked.from(table, "true"));
    if (found < sent - dropped) {
      throw lost("it has %s of the %s rows that were sent".formatted(found, sent - dropped));
    }
    return checked;
  }

  private SfException lost(String why) {
    return new SfException(
        ErrorCode.TABLE_MISSING,
        "Cannot copy the rows from staging table '%s', because %s. They were not stored. Run the write again, or restart the stream."
            .formatted(stem, why));
  }

  /**
   * The SQL after FROM for each accepted row that meets a condition, once. Its alias is {@code s}.
   */
  String from(TableDescription table, String condition) {
    String rows = statement("SELECT * FROM %s WHERE ", table.name()) + condition + " AND ";
    Set<Long> plain = new TreeSet<>(accepted.keySet());
    plain.removeAll(repeated);
    List<String> parts = new ArrayList<>();
    if (!plain.isEmpty()) {
      parts.add(rows + among(plain));
    }
    if (!repeated.isEmpty()) { // only these need memory for each row
      String once =
          statement(
              " LATEST ON %s PARTITION BY %s", table.designated().orElseThrow(), Numbering.COLUMN);
      parts.add("SELECT * FROM (" + rows + among(repeated) + once + ")");
    }
    return "(" + String.join(" UNION ALL ", parts) + ") s";
  }

  private static String among(Set<Long> attempts) {
    return ranges(attempts).stream()
        .map(range ->
            "%1$s >= %2$sL AND %1$s < %3$sL"
                .formatted(Numbering.COLUMN, number(range[0], 0), number(range[1] + 1, 0)))
        .collect(Collectors.joining(" OR ", "(", ")"));
  }

  /** The first and the last of each run of consecutive attempts. */
  static List<long[]> ranges(Set<Long> attempts) {
    List<long[]> ranges = new ArrayList<>();
    for (long attempt : new TreeSet<>(attempts)) {
      if (ranges.isEmpty() || ranges.get(ranges.size() - 1)[1] != attempt - 1) {
        ranges.add(new long[] {attempt, attempt});
      }
      ranges.get(ranges.size() - 1)[1] = attempt;
    }
    return ranges;
  }

  /** The columns of the user's rows. */
  public static List<String> columns(TableDescription staging) {
    return staging.columns().keySet().stream()
        .filter(name -> !name.equals(Numbering.COLUMN))
        .toList();
  }
}
