package org.questdbsf.staged.claim;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.metadata.Sql.literal;
import static org.questdbsf.server.StagingSql.statement;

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
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.refresh.Views;
import org.questdbsf.staged.rows.NewRows;

/**
 * A lock record that says which time ranges of a target table a staged write is about to change,
 * and how. A staged write collects its rows in a staging table, and then moves them to the target.
 *
 * <p>The claim is stored on the server as a small table, whose last row is the current version.
 * Other writes read it, and wait if it {@link #excludes} their own. If the write dies, the next
 * write takes the claim over by renaming that table, and learns from it how to finish the work.
 *
 * <p>The table has a text with most fields, and further columns. Earlier releases store and read
 * only the first columns, so the layout of the text must not change.
 *
 * @param identity tells the target from other tables that have had its name
 * @param removesRows whether the write removes old rows; false for an append
 * @param times the claimed ranges of the designated timestamp
 * @param rowCountBefore how many rows the target had in these times; for a replacement, 0 until
 *     {@link #asBegun}
 * @param rows which rows of the staging table are to be inserted
 * @param views the materialized views that may get a full refresh after the change
 * @param alone whether the claim also keeps out writes that replace other times
 * @param begun whether the replacement may have started, so that the target may lack rows
 * @param rewritten the partitions that are dropped although the staged rows must restore some of
 *     their rows; see {@code Survivors}
 * @param parquet the dropped partitions that must become Parquet again
 * @param superseded the times of a kept claim that a later write has set out to replace
 * @param oldSpans from the first old row to the last, in some of the rewritten partitions
 */
public record Claim(
    String identity,
    boolean removesRows,
    TimeRanges times,
    long rowCountBefore,
    NewRows rows,
    List<String> views,
    boolean alone,
    boolean begun,
    TimeRanges rewritten,
    TimeRanges parquet,
    TimeRanges superseded,
    TimeRanges oldSpans) {
  private static final String FORMAT = "1";
  private static final int FIELD_COUNT = 10;
  private static final int LOAD_ATTEMPTS = 10;

  /** The first version of the claim of an overwrite or a DELETE. */
  public static Claim toReplace(
      TableDescription table, TimeRanges times, NewRows rows, boolean alone) {
    return new Claim(
        table.identity(),
        /* removesRows= */ true,
        times,
        /* rowCountBefore= */ 0,
        rows,
        /* views= */ List.of(),
        alone,
        /* begun= */ false,
        /* rewritten= */ TimeRanges.none(),
        /* parquet= */ TimeRanges.none(),
        /* superseded= */ TimeRanges.none(),
        /* oldSpans= */ TimeRanges.none());
  }

  /** The claim of an atomic append. */
  public static Claim toAppend(
      TableDescription table, TimeRanges times, long rowCountBefore, NewRows rows) {
    return new Claim(
        table.identity(),
        /* removesRows= */ false,
        times,
        rowCountBefore,
        rows,
        /* views= */ List.of(),
        /* alone= */ false,
        /* begun= */ false,
        /* rewritten= */ TimeRanges.none(),
        /* parquet= */ TimeRanges.none(),
        /* superseded= */ TimeRanges.none(),
        /* oldSpans= */ TimeRanges.none());
  }

  /** Returns the version to store just before the write removes the old rows. */
  public Claim asBegun(long oldRowCount, List<String> viewsToRefresh) {
    return new Claim(
        identity,
        removesRows,
        times,
        oldRowCount,
        rows,
        viewsToRefresh,
        alone,
        /* begun= */ true,
        rewritten,
        parquet,
        superseded,
        oldSpans);
  }

  /** Returns the version to store just before the write drops partitions that it rewrites. */
  public Claim asRewrite(
      TimeRanges changed,
      long oldRowCount,
      NewRows staged,
      List<String> viewsToRefresh,
      TimeRanges dropped) {
    return new Claim(
        identity,
        removesRows,
        changed,
        oldRowCount,
        staged,
        viewsToRefresh,
        alone,
        /* begun= */ true,
        dropped,
        parquet,
        superseded,
        oldSpans);
  }

  /** Notes which of the dropped partitions are Parquet. */
  public Claim withParquet(TimeRanges partitions) {
    return new Claim(
        identity,
        removesRows,
        times,
        rowCountBefore,
        rows,
        views,
        alone,
        begun,
        rewritten,
        partitions,
        superseded,
        oldSpans);
  }

  /** Notes where the old rows are, by which a recovery tells them from late rows. */
  public Claim withOldSpans(TimeRanges spans) {
    return new Claim(
        identity,
        removesRows,
        times,
        rowCountBefore,
        rows,
        views,
        alone,
        begun,
        rewritten,
        parquet,
        superseded,
        spans);
  }

  /** Notes in a kept claim that a later write is about to replace every row of these times. */
  public Claim supersededIn(TimeRanges replaced) {
    return new Claim(
        identity,
        removesRows,
        times,
        rowCountBefore,
        rows,
        views,
        alone,
        begun,
        rewritten,
        parquet,
        superseded.or(replaced.and(rewritten)),
        oldSpans);
  }

  /** Whether a later write may have replaced rows that this claim would restore. */
  public boolean isSuperseded() {
    return superseded.overlaps(rewritten);
  }

  public boolean isRewrite() {
    return !rewritten.isEmpty();
  }

  /**
   * Returns the version to store just before a change that leaves nothing to restore, such as
   * renaming the staging table to replace the target. Only the views may need a refresh.
   */
  public Claim withViewsToRebuild(List<String> viewsToRefresh) {
    return new Claim(
        identity,
        removesRows,
        times,
        rowCountBefore,
        rows,
        viewsToRefresh,
        alone,
        begun,
        rewritten,
        parquet,
        superseded,
        oldSpans);
  }

  /** Creates the claim's table under this name. */
  public void store(StagingSql db, String name) throws SqlFailure, InterruptedException {
    db.create(name, "CREATE TABLE %s AS (%s)".formatted(identifier(name), row()));
  }

  /** Appends this version to the claim's table. Fails if another write has renamed that table. */
  public void update(StagingSql db, String name) throws SqlFailure, InterruptedException {
    db.runRepeatable(insert(name));
  }

  /** As {@link #update}, but fails if the answer is lost. */
  public void updateOnce(StagingSql db, String name) throws SqlFailure, InterruptedException {
    db.rows(insert(name));
  }

  private String insert(String name) {
    return "INSERT INTO %s %s".formatted(identifier(name), row());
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
                removesRows,
                times.edges(),
                rowCountBefore,
                rows.attempts(),
                rows.restamped(),
                rows.count(),
                rows.cuts(),
                views)
            .map(Claim::fieldText)
            .collect(Collectors.joining("/"));
    return ("SELECT %s claim, %s alone, %s begun, %s rewritten, %s batch_times, %s"
            + " parquet_partitions, %s superseded, %s old_spans FROM long_sequence(1)")
        .formatted(
            literal(text),
            alone,
            begun,
            timesSql(rewritten),
            timesSql(rows.window()),
            timesSql(parquet),
            timesSql(superseded),
            timesSql(oldSpans));
  }

  private static String timesSql(TimeRanges times) {
    return literal("[" + fieldText(times.edges()) + "]");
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
  public static Optional<Claim> load(StagingSql db, String name, String staging)
      throws SqlFailure, InterruptedException {
    for (int attempt = 1; ; attempt++) {
      try {
        return db.rows(statement("SELECT * FROM %s LIMIT -1", name)).stream()
            .findAny()
            .map(row -> parse(row, staging));
      } catch (SqlFailure e) {
        if (db.find(name).isEmpty()) {
          return Optional.empty();
        }
        // A waiting write drops its claim, and creates it again under the same name.
        if (attempt == LOAD_ATTEMPTS || e.isDenied()) {
          throw e;
        }
        db.clock().sleep(StagingSql.POLL_MILLIS);
      } catch (IllegalArgumentException | DateTimeException e) {
        throw new SfException(
            ErrorCode.TABLE_MISMATCH,
            "table '%s' describes an unfinished write in a form that this release cannot read. Run that write again with its own release, or drop the table."
                .formatted(name),
            e);
      }
    }
  }

  /** Whether release 0.9.0 or an earlier one has created this claim's table. */
  public static boolean hasEarlierLayout(TableDescription claimTable) {
    return claimTable.columnType("batch_times").isEmpty();
  }

  /** The reverse of {@link #row}, which gives the order of the fields. */
  private static Claim parse(List<Object> row, String staging) {
    String[] fields = String.valueOf(row.get(0)).split("/", -1);
    if (fields.length != FIELD_COUNT || !fields[0].equals(FORMAT)) {
      throw new IllegalArgumentException("not format " + FORMAT);
    }
    String identity = fields[1];
    boolean removesRows = Boolean.parseBoolean(fields[2]);
    TimeRanges times = new TimeRanges(list(fields[3], Instant::parse));
    long rowCountBefore = Long.parseLong(fields[4]);
    List<Long> attempts = list(fields[5], Long::valueOf);
    boolean restamped = Boolean.parseBoolean(fields[6]);
    long count = Long.parseLong(fields[7]);
    List<Instant> cuts = list(fields[8], Instant::parse);
    NewRows rows = new NewRows(staging, attempts, restamped, count, cuts);
    List<String> views = list(fields[9], view -> view);
    // A claim of 0.4.0 lacks the last two columns, so its removal must be assumed to have begun.
    boolean alone = false;
    boolean begun = removesRows;
    if (row.size() > 1) {
      alone = (Boolean) row.get(1);
      begun = (Boolean) row.get(2);
    }
    return new Claim(
        identity,
        removesRows,
        times,
        rowCountBefore,
        rows.within(timesAt(row, 4).orElse(TimeRanges.all()), count),
        views,
        alone,
        begun,
        /* rewritten= */ timesAt(row, 3).orElse(TimeRanges.none()),
        /* parquet= */ timesAt(row, 5).orElse(TimeRanges.none()),
        /* superseded= */ timesAt(row, 6).orElse(TimeRanges.none()),
        /* oldSpans= */ timesAt(row, 7).orElse(TimeRanges.none()));
  }

  /** Empty if the claim's release had no such column. */
  private static Optional<TimeRanges> timesAt(List<Object> row, int column) {
    return row.stream()
        .skip(column)
        .findFirst()
        .map(text -> ((String) text).replaceAll("^\\[|]$", ""))
        .map(edges -> new TimeRanges(list(edges, Instant::parse)));
  }

  private static <T> List<T> list(String field, Function<String, T> parse) {
    return field.isEmpty() ? List.of() : Stream.of(field.split(",")).map(parse).toList();
  }

  /** What the write does to the times, if they have rows. */
  public Views.Change change() {
    return rows.count() == 0 ? Views.Change.DELETES : Views.Change.REPLACES;
  }

  /** Whether the two writes must not run at once. */
  public boolean excludes(Claim other) {
    boolean bothRemove = removesRows && other.removesRows;
    boolean eitherRunsAlone = alone || other.alone;
    if (bothRemove && eitherRunsAlone) {
      return true;
    }
    boolean eitherRemoves = removesRows || other.removesRows;
    return eitherRemoves && times.overlaps(other.times);
  }
}
