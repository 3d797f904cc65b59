package org.questdbsf.staged.server;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;

/**
 * Finds out whether a materialized view has <i>history</i>: rows whose source rows are gone, as
 * after a TTL, and that a full refresh would therefore erase. A materialized view stores an
 * aggregate of another table or view, its <i>base</i>, by intervals of time called <i>buckets</i>.
 * A view is <i>invalid</i> when the server has stopped refreshing it.
 *
 * <p>A base loses rows only by whole partitions. So a row of the view is history if its bucket lies
 * in a gap between the base's partitions. A bucket that only reaches into a gap is computed again
 * and compared, because the base may never have had rows there.
 *
 * @param state the view's query and the state of its refreshes
 * @param view the table that holds the view's rows
 * @param filled the time ranges of the base's partitions that have rows
 */
record ViewHistory(
    StagingSql db,
    MaterializedView state,
    TableDescription view,
    TableDescription base,
    TimeRanges filled) {
  /** Matches a query that may read another table besides the base. */
  private static final Pattern OTHER_TABLE =
      Pattern.compile("(?i)\\bJOIN\\b|\\bIN\\s*\\(\\s*SELECT\\b");

  /**
   * The most buckets to compute again. If more are in doubt, the view is assumed to have history.
   */
  private static final int MAX_COMPARED = 8;

  /** The relative error allowed in a sum, since the order in which a server adds doubles varies. */
  private static final double TOLERANCE = 1e-9;

  /**
   * Whether the view has history.
   *
   * @param withoutHistory times that are known to have no history
   */
  boolean exists(TimeRanges withoutHistory) throws SqlFailure, InterruptedException {
    SortedSet<Instant> bucketsToCompare = new TreeSet<>();
    // Group the view's rows by day, or by the base's partition unit if that is shorter. No gap
    // begins or ends inside such a group, so only its first and last bucket are tested.
    PartitionUnit grain = new Partitions(db, base).grain();
    for (StagingSql.Span rows : db.spans(view, statement("%s s", view.name()), grain)) {
      for (Instant start : List.of(rows.first(), rows.last())) {
        TimeRanges bucket = buckets().at(start);
        if (withoutHistory.overlaps(bucket)) {
          continue;
        } else if (!filled.overlaps(bucket)) {
          return true;
        }
        // A valid view's base is taken to have lost only its oldest partitions, by expiry. An
        // invalid view's base may have lost any partition.
        boolean reachesIntoGap =
            state.isInvalid() ? !filled.covers(bucket) : start.isBefore(filled.start());
        if (reachesIntoGap) {
          bucketsToCompare.add(start);
        }
      }
    }
    if (bucketsToCompare.size() > MAX_COMPARED) {
      return true;
    }
    for (Instant start : bucketsToCompare) {
      if (hasLostRows(start)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether a write to these times touches the bucket in which the base begins, and that bucket
   * still includes older rows that the base has lost. Any refresh of it would drop their share.
   */
  boolean sharesBucketWith(TimeRanges times) throws SqlFailure, InterruptedException {
    if (filled.isEmpty()) {
      return false;
    }
    TimeRanges straddling = buckets().lastBefore(filled.start());
    return straddling.overlaps(times.and(filled)) && hasLostRows(straddling.start());
  }

  /**
   * Whether the view has frozen rows, which are older than its REFRESH LIMIT. A full refresh erases
   * them and does not compute them again.
   *
   * @param deleted times whose rows are to go
   */
  boolean hasFrozenRows(TimeRanges deleted) throws SqlFailure, InterruptedException {
    if (state.frozen().isEmpty()) {
      return false;
    }
    TimeRanges refreshable = state.frozen().not();
    TimeRanges kept = deleted.not();
    return buckets().anyOutside(refreshable, kept, PartitionUnit.DAY);
  }

  /**
   * Whether the base has lost rows of a bucket. A difference alone does not prove that: the view
   * may lag, or a joined table may have changed.
   */
  private boolean hasLostRows(Instant start) throws SqlFailure, InterruptedException {
    if (!differs(start)) {
      return false;
    }
    if (state.isInvalid()) { // its base may have lost any partition, so assume a loss
      return true;
    }
    boolean readsOnlyBase = !OTHER_TABLE.matcher(state.sql()).find();
    boolean shouldBeEqual = readsOnlyBase && db.logged(base.name()) == state.appliedTxn();
    return shouldBeEqual || mayHaveExpired(filled.start());
  }

  private ViewBuckets buckets() {
    return new ViewBuckets(db, view, state.sql());
  }

  /**
   * Compares a stored bucket with the view's query, by the number of rows and the sum of each
   * numeric column.
   */
  private boolean differs(Instant start) throws SqlFailure, InterruptedException {
    String sums =
        view.columns().entrySet().stream()
            .filter(
                column -> column.getValue().matches("BYTE|SHORT|INT|LONG|FLOAT|DOUBLE|DECIMAL.*"))
            .map(column -> ", sum(cast(s.%s AS double))".formatted(identifier(column.getKey())))
            .collect(Collectors.joining("", "SELECT count()", " FROM "));
    String where = " s WHERE " + TimeRanges.of(start, start.plusNanos(1_000)).sql(view);
    // The WITH clause shadows the base with its rows near this bucket, so that the view's query
    // reads little. The extra day allows for a bucket that daylight saving time has lengthened.
    TimeRanges near = TimeRanges.of(start, buckets().at(start).end().plus(1, ChronoUnit.DAYS));
    String with =
        statement("WITH %s AS (SELECT * FROM %s WHERE ", base.name(), base.name())
            + near.sql(base)
            + ") ";
    List<List<Object>> stored = db.readAfterReplay(sums + identifier(view.name()) + where);
    List<List<Object>> computed =
        db.readAfterReplay(with + sums + "(\n" + state.sql() + "\n)" + where);
    return computed.isEmpty()
        || !IntStream.range(0, stored.get(0).size())
            .allMatch(i -> isClose(stored.get(0).get(i), computed.get(0).get(i)));
  }

  private static boolean isClose(Object one, Object other) {
    if (one instanceof Number a && other instanceof Number b) {
      return Math.abs(a.doubleValue() - b.doubleValue()) <= TOLERANCE * Math.abs(a.doubleValue());
    }
    return Objects.equals(one, other);
  }

  /** Whether a partition before the base's first would be past its TTL or storage policy. */
  private boolean mayHaveExpired(Instant first) throws SqlFailure, InterruptedException {
    if (base.ttl().isEmpty()) {
      return db.release().mayHavePolicies();
    }
    Instant newest = db.newest(base, TimeRanges.all()).orElse(first);
    return new Partitions(db, base).expired(newest).contains(first.minusNanos(1));
  }
}
