package org.questdbsf.read;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlResult;

/**
 * Finds out how many rows a table has in a range of time, and where they are. It serves one scan,
 * and asks each question once. A range is a {@link Select} without columns, whose condition may
 * only be a list of times.
 *
 * <p>A server has two ways to tell. It counts a range by opening each partition in it. And {@code
 * table_partitions()} walks the files of all partitions, whatever the WHERE clause says, until a
 * LIMIT is reached. So a <i>narrow</i> range is counted, and only a wide one is listed. The times
 * of a range's first and last row tell which it is.
 */
public final class RowCensus {
  /** The most partitions in a narrow range. */
  public static final int NARROW = 1_000;

  /** The partitions that are counted from a range's bound, before its width is known. */
  private static final int WINDOW = 200;

  /** So few rows are not worth a listing. */
  private static final long FEW_ROWS = 100_000;

  /** The partitions that a small read may list. */
  private static final int FEW_PARTITIONS = 64;

  /** A listing joins neighbouring partitions into this many pieces, or into more of such rows. */
  private static final int PIECES = 256;

  private static final long PIECE_ROWS = 500_000;

  /** A server refuses a union that is nested too deeply. */
  private static final int UNION_PARTS = 64;

  private static final String LISTING =
      "SELECT min(oldest) a, max(newest) b, sum(stored) c, count() - count(oldest) d, piece FROM"
          + " (SELECT index / (n / %2$s + 1) piece, cast(minTimestamp AS long) oldest,"
          + " cast(maxTimestamp AS long) newest, numRows stored FROM (SELECT count() n FROM %1$s)"
          + " CROSS JOIN %1$s WHERE attached AND numRows > 0) WHERE oldest IS NULL OR (newest >="
          + " %3$s AND oldest <= %4$s) ORDER BY a";

  /** Rows from the time {@code first} to the time {@code last}. */
  public record Piece(long first, long last, long rows) {}

  /** A whole range. Its rows are those of the table, unless it is narrow. */
  private record Extent(Piece piece, long partitions) {}

  private final Function<String, SqlResult> server;
  private final TableDescription table;
  private final TableLayout layout;
  private final Map<String, SqlResult> answers = new HashMap<>();

  /**
   * Asks nothing yet.
   *
   * @param server runs a statement aside, on the server that will be read
   */
  public RowCensus(Function<String, SqlResult> server, TableDescription table, TableLayout layout) {
    this.server = server;
    this.table = table;
    this.layout = layout;
  }

  /** What the server said when the scan first looked at the table. */
  public TableLayout layout() {
    return layout;
  }

  /** The rows in a range; those of the whole table if the range is wide and they are few. */
  public long rows(Select range) {
    if (isWhole(range) || isNarrow(range) || layout.rows() <= FEW_ROWS) {
      return rowsUnlisted(range);
    }
    return pieces(range, 1).stream().mapToLong(Piece::rows).sum();
  }

  /** The rows in a narrow range, and otherwise those of the whole table. */
  public long rowsUnlisted(Select range) {
    return isWhole(range) ? layout.rows() : extent(range).piece.rows;
  }

  /** Whether the rows of a range lie in at most {@link #NARROW} partitions. */
  public boolean isNarrow(Select range) {
    return table.designated().isEmpty()
        || (isWhole(range) && layout.rows() <= NARROW)
        || extent(range).partitions <= NARROW;
  }

  private static boolean isWhole(Select range) {
    return range.lower() == null && range.upper() == null && range.where() == null;
  }

  /**
   * The rows of a range, oldest first. The table must have a designated timestamp.
   *
   * @param passes how often the server would have to pass over the range if it were one piece
   */
  public List<Piece> pieces(Select range, long passes) {
    Extent extent = extent(range);
    if (extent.partitions * passes <= NARROW || range.where() != null) {
      return List.of(extent.piece);
    }
    long lower = extent.piece.first;
    long upper = extent.piece.last;
    long most = Math.max(PIECES, layout.rows() / PIECE_ROWS);
    List<Piece> pieces = new ArrayList<>();
    List<String> counts = new ArrayList<>();
    for (List<Object> row : ask(LISTING.formatted(partitions(), most, lower, upper)).rows()) {
      if ((Long) row.get(3) > 0) { // some partitions list no times
        return List.of(new Piece(lower, upper, numbers(List.of(range.sql())).get(0)));
      }
      long oldest = (Long) row.get(0);
      long newest = (Long) row.get(1);
      long first = range.lower() == null ? oldest : Math.max(oldest, range.lower());
      long last = range.upper() == null ? newest : Math.min(newest, range.upper() - 1);
      boolean whole = first == oldest && last == newest;
      pieces.add(new Piece(first, last, whole ? (Long) row.get(2) : -1));
      if (!whole) {
        counts.add(range.between(first, last + 1).sql());
      }
    }
    Iterator<Long> counted = numbers(counts).iterator();
    pieces.replaceAll(one -> one.rows < 0 ? new Piece(one.first, one.last, counted.next()) : one);
    return pieces;
  }

  /** Takes one statement if the rows are near a bound of the range, as the newest hour's are. */
  private Extent extent(Select range) {
    long width = partitionWidth();
    Select window = window(range, width);
    String end = "SELECT %s, cast(t AS long) FROM (%s)";
    String query =
        end.formatted(0, range.times("t", "LIMIT 1"))
            + " UNION ALL "
            + end.formatted(1, range.times("t", Select.LAST))
            + (window == null ? "" : " UNION ALL SELECT 2, * FROM (" + window.sql() + ")");
    Long[] found = new Long[3];
    ask(query).rows().forEach(row -> found[((Long) row.get(0)).intValue()] = (Long) row.get(1));
    if (found[0] == null || found[1] == null) {
      return new Extent(new Piece(0, 0, 0), 0);
    }
    long first = found[0];
    long last = found[1];
    long partitions = (last - first) / width + 2;
    long rows = layout.rows();
    if (window != null && window.spans(first, last)) {
      rows = found[2];
      partitions = Math.min(partitions, NARROW); // a list of times is no longer than that
    } else if (window != null && Math.min(partitions, rows) <= NARROW) {
      rows = numbers(List.of(range.sql())).get(0);
    }
    return new Extent(new Piece(first, last, rows), Math.min(partitions, rows));
  }

  /** The part of a range that is cheap to count; null for the whole table, whose rows are known. */
  private static Select window(Select range, long width) {
    Long lower = range.lower();
    Long upper = range.upper();
    if (isWhole(range) || range.where() != null || width > Long.MAX_VALUE / WINDOW) {
      return isWhole(range) ? null : range;
    }
    long length = width * WINDOW;
    if (lower == null) {
      return upper > length ? range.between(upper - length, upper) : range;
    }
    boolean fits = lower > (upper == null ? Long.MAX_VALUE : upper) - length;
    return fits ? range : range.between(lower, lower + length);
  }

  /** The shortest time that a partition covers, in the unit of the designated timestamp. */
  private long partitionWidth() {
    if (!table.isPartitioned()) {
      return Long.MAX_VALUE;
    }
    Duration width = table.partitionUnit().orElse(PartitionUnit.MINUTES_5).shortest();
    boolean nanos = "TIMESTAMP_NS".equals(table.columns().get(table.designated().orElseThrow()));
    return nanos ? width.toNanos() : width.toNanos() / 1000;
  }

  /**
   * For each piece, the time of the row at an offset. The server skips rows by the page, without
   * reading them. Finds nothing for rows that are gone.
   */
  List<Long> timesAt(Select range, List<Map.Entry<Piece, Long>> offsets) {
    List<String> queries = new ArrayList<>();
    for (Map.Entry<Piece, Long> at : offsets) {
      String limit = "LIMIT %s, %s".formatted(at.getValue(), at.getValue() + 1);
      String times = range.between(at.getKey().first, null).times("t", limit);
      queries.add("SELECT cast(t AS long) FROM (" + times + ")");
    }
    return numbers(queries);
  }

  /** The average size of a row on the server's disk, in the oldest partitions; 0 if unknown. */
  public long rowBytes() {
    String query = "SELECT sum(diskSize), sum(numRows) FROM (%s LIMIT %s) WHERE attached";
    List<Object> sums = ask(query.formatted(partitions(), FEW_PARTITIONS)).rows().get(0);
    return sums.get(0) instanceof Long bytes && sums.get(1) instanceof Long rows
        ? Math.max(0, bytes) / Math.max(1, rows)
        : 0;
  }

  /**
   * The features of the table with those of its partitions. A small read of a long history does not
   * list them, and gets every feature that they might have.
   */
  public TableFeatures features(Select range) {
    boolean small = isNarrow(range) && rowsUnlisted(range) <= FEW_ROWS;
    if (small && rowsUnlisted(range) <= NARROW && layout.rows() > NARROW) {
      return layout.features().or(layout.atWorst()); // even a short listing reads all their names
    }
    String flags = layout.flags().stream().map(Sql::identifier).collect(Collectors.joining(", "));
    String from = small ? "(%s LIMIT %s)".formatted(partitions(), FEW_PARTITIONS) : partitions();
    SqlResult kinds = ask("SELECT count(), %s FROM %s".formatted(flags, from));
    long listed = kinds.rows().stream().mapToLong(row -> (Long) row.get(0)).sum();
    return layout
        .features()
        .or(
            small && listed == FEW_PARTITIONS
                ? layout.atWorst()
                : TableFeatures.ofPartitions(kinds));
  }

  private String partitions() {
    return "table_partitions(" + Sql.literal(table.name()) + ")";
  }

  /** The results of queries for one number each, in their order. */
  private List<Long> numbers(List<String> queries) {
    List<Long> numbers = new ArrayList<>();
    for (int i = 0; i < queries.size(); i += UNION_PARTS) {
      List<String> parts = queries.subList(i, Math.min(queries.size(), i + UNION_PARTS));
      ask(String.join(" UNION ALL ", parts)).rows().forEach(row -> numbers.add((Long) row.get(0)));
    }
    return numbers;
  }

  private synchronized SqlResult ask(String query) {
    return answers.computeIfAbsent(query, server);
  }
}
