package org.questdbsf.staged;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.staged.server.StagingSql;
import org.questdbsf.staged.server.TimeRanges;
import org.questdbsf.staged.server.Views;

/**
 * What a write is about to do to its table. A claim is stored as a small table, which keeps other
 * writes out of the claimed times. If the write dies, the last row of that table tells the next
 * write how to finish. Release 0.4.0 stores and reads only the first column.
 *
 * @param identity the identity of the target table
 * @param removes whether the write removes old rows; false for an append
 * @param before how many rows the table had in these times
 * @param views the materialized views that may get a full refresh
 * @param alone whether the claim also keeps out writes that replace other times
 * @param begun whether the write may have left these times without some of their rows
 */
record Claim(
    String identity,
    boolean removes,
    TimeRanges times,
    long before,
    NewRows rows,
    List<String> views,
    boolean alone,
    boolean begun) {
  private static final String FORMAT = "1";

  static Claim toReplace(TableDescription table, TimeRanges times, NewRows rows, boolean alone) {
    return new Claim(table.identity(), true, times, 0, rows, List.of(), alone, false);
  }

  static Claim toAppend(TableDescription table, TimeRanges times, long before, NewRows rows) {
    return new Claim(table.identity(), false, times, before, rows, List.of(), false, false);
  }

  /** This claim just before the write removes {@code old} rows. */
  Claim begun(long old, List<String> stale) {
    return new Claim(identity, removes, times, old, rows, stale, alone, true);
  }

  /** This claim just before a swap, which leaves no gap but invalidates the views. */
  Claim invalidating(List<String> stale) {
    return new Claim(identity, removes, times, before, rows, stale, alone, begun);
  }

  void store(StagingSql db, String name) throws SqlFailure, InterruptedException {
    db.create(name, "CREATE TABLE %s AS (%s)".formatted(identifier(name), row()));
  }

  /** Fails if another write has taken the claim over. */
  void update(StagingSql db, String name) throws SqlFailure, InterruptedException {
    db.repeatable("INSERT INTO %s %s".formatted(identifier(name), row()));
  }

  /**
   * The query that yields the claim's row. No table's name has a slash or a comma, so those
   * separate the fields.
   */
  private String row() {
    String text =
        Stream.<Object>of(
                FORMAT,
                identity,
                removes,
                times.edges(),
                before,
                rows.attempts(),
                rows.restamped(),
                rows.count(),
                rows.cuts(),
                views)
            .map(Claim::fieldText)
            .collect(Collectors.joining("/"));
    return "SELECT %s claim, %s alone, %s begun FROM long_sequence(1)"
        .formatted(literal(text), alone, begun);
  }

  private static String fieldText(Object field) {
    if (field instanceof List<?> list) {
      return list.stream().map(String::valueOf).collect(Collectors.joining(","));
    }
    return field.toString();
  }

  /**
   * Reads a stored claim. Empty if its table is gone, or if the server died while storing the
   * claim.
   */
  static Optional<Claim> load(StagingSql db, String name, String staging)
      throws SqlFailure, InterruptedException {
    try {
      return db.rows(statement("SELECT * FROM %s LIMIT -1", name)).stream()
          .findAny()
          .map(row -> parse(row, staging));
    } catch (SqlFailure e) {
      if (db.find(name).isEmpty()) {
        return Optional.empty();
      }
      throw e;
    } catch (IllegalArgumentException | DateTimeException e) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "table '%s' describes an unfinished write in a form that this release cannot read. Run that write again with its own release, or drop the table."
              .formatted(name),
          e);
    }
  }

  private static Claim parse(List<Object> row, String staging) {
    String[] fields = String.valueOf(row.get(0)).split("/", -1);
    if (fields.length != 10 || !fields[0].equals(FORMAT)) {
      throw new IllegalArgumentException("not format " + FORMAT);
    }
    NewRows rows =
        new NewRows(
            staging,
            list(fields[5], Long::valueOf),
            Boolean.parseBoolean(fields[6]),
            Long.parseLong(fields[7]),
            list(fields[8], Instant::parse));
    boolean removes = Boolean.parseBoolean(fields[2]);
    String identity = fields[1];
    TimeRanges times = new TimeRanges(list(fields[3], Instant::parse));
    long before = Long.parseLong(fields[4]);
    List<String> views = list(fields[9], view -> view);
    boolean alone = false;
    boolean begun = removes;
    if (row.size() > 1) { // a claim of 0.4.0 lacks these columns
      alone = (Boolean) row.get(1);
      begun = (Boolean) row.get(2);
    }
    return new Claim(identity, removes, times, before, rows, views, alone, begun);
  }

  private static <T> List<T> list(String field, Function<String, T> parse) {
    return field.isEmpty() ? List.of() : Stream.of(field.split(",")).map(parse).toList();
  }

  /** What the write does to the times, if they have rows. */
  Views.Change change() {
    return rows.count() == 0 ? Views.Change.DELETES : Views.Change.REPLACES;
  }

  /** Whether the two writes must not run at once. */
  boolean excludes(Claim other) {
    boolean bothRemove = removes && other.removes;
    boolean eitherRunsAlone = alone || other.alone;
    if (bothRemove && eitherRunsAlone) {
      return true;
    }
    boolean eitherRemoves = removes || other.removes;
    return eitherRemoves && times.overlaps(other.times);
  }
}
