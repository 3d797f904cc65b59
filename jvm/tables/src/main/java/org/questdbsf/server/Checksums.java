package org.questdbsf.server;

import static org.questdbsf.metadata.Sql.identifier;

import java.math.BigInteger;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;

/**
 * A fingerprint of a table's rows, by which an overwrite notices that another writer has changed
 * them since it began. It holds a row count and a checksum for each day or shorter unit. QuestDB's
 * transaction log does not say which times have changed, and a count alone misses an upsert and an
 * UPDATE.
 *
 * @param columns the table as it was at first, so that a column which was added changes nothing
 * @param sums the count and the checksum in one number, by the start of each unit that has rows
 */
public record Checksums(
    TableDescription columns, RowSet rows, PartitionUnit unit, Map<Instant, BigInteger> sums) {
  /** A server hashes so many rows well within its time limit for a query. */
  private static final long SLICE_ROWS = 1_000_000;

  /** A sum of MD5 hashes leaves the bits above this one for the count. */
  private static final int COUNT_SHIFT = 192;

  /**
   * Reads all these rows.
   *
   * @param unit the length of time that each checksum covers, a day at most
   */
  public static Checksums of(StagingSql db, TableDescription table, RowSet rows, PartitionUnit unit)
      throws SqlFailure, InterruptedException {
    TimeRanges times = rows.times();
    // Each result row has the start of a unit, its row count, and the sum of its rows' hashes.
    String query =
        ("SELECT cast(timestamp_floor('%s', s.%s) AS long), count(),"
                + " sum(cast(concat('0x', %s) AS long256)) FROM ")
            .formatted(unit.stride(), identifier(table.designated().orElseThrow()), hash(table));
    Map<Instant, BigInteger> sums = new HashMap<>();
    for (TimeRanges slice :
        db.counts().slices(table, times, db.counts().count(table, times), SLICE_ROWS)) {
      for (List<Object> row : db.readAfterReplay(query + rows.within(slice).from(table))) {
        BigInteger count = BigInteger.valueOf((Long) row.get(1)).shiftLeft(COUNT_SHIFT);
        BigInteger hashes = new BigInteger(((String) row.get(2)).substring("0x".length()), 16);
        sums.merge(TimeRanges.time((Long) row.get(0), table), count.add(hashes), BigInteger::add);
      }
    }
    return new Checksums(table, rows, unit, sums);
  }

  public TimeRanges times() {
    return rows.times();
  }

  /** The SQL for a hash of one row, in a query that calls the table {@code s}. */
  public static String hash(TableDescription table) {
    return hash(table, table.columns().keySet());
  }

  /** As {@link #hash(TableDescription)}, for some of the columns. */
  public static String hash(TableDescription table, Collection<String> columns) {
    return "md5(concat(%s))".formatted(values(table, columns));
  }

  /** As {@link #hash(TableDescription)}, cut to a LONG. */
  public static String shortHash(TableDescription table) {
    return "cast(cast(concat('0x', %s) AS long256) AS long)".formatted(hash(table));
  }

  /** The SQL for the text that {@link #hash} hashes, after a comma. */
  public static String text(TableDescription table, Collection<String> columns) {
    return "concat(',',%s)".formatted(values(table, columns));
  }

  private static String values(TableDescription table, Collection<String> columns) {
    return columns.stream()
        .map(name -> asText(name, table.columnType(name).orElseThrow()))
        .collect(Collectors.joining(",',',"));
  }

  /** The SQL for a column's value as text. A string's length tells an empty one from a null. */
  private static String asText(String column, String type) {
    String value = "s." + identifier(column);
    return switch (type) {
      case "BINARY" -> "md5(" + value + ")";
      case "VARCHAR", "STRING", "SYMBOL" -> "length(%1$s),':',%1$s".formatted(value);
      case "TIMESTAMP", "TIMESTAMP_NS", "DATE" -> "cast(" + value + " AS long)";
      default -> "cast(" + value + " AS varchar)";
    };
  }

  /** Reads the rows of some times again, and tells whether they are known to be unchanged. */
  public boolean stillHold(StagingSql db, TimeRanges some) throws SqlFailure, InterruptedException {
    if (!times().covers(some)) {
      return false;
    }
    Map<Instant, BigInteger> before = new HashMap<>(sums);
    before.keySet().removeIf(start -> !some.overlaps(unitAt(start)));
    // A checksum covers a whole unit, so read each affected unit as far as it was read at first.
    TimeRanges wholeUnits = TimeRanges.union(before.keySet().stream().map(this::unitAt).toList());
    Checksums now = of(db, columns, rows.within(wholeUnits.or(some)), unit);
    return before.equals(now.sums);
  }

  private TimeRanges unitAt(Instant start) {
    return TimeRanges.of(start, unit.end(start));
  }
}
