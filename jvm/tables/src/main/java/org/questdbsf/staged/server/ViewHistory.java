package org.questdbsf.staged.server;

import static org.questdbsf.metadata.Sql.identifier;
import static org.questdbsf.staged.server.StagingSql.statement;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.views.MaterializedView;

/**
 * Finds out whether a materialized view has history, which a full refresh would erase. {@link
 * MaterializedView} defines the terms.
 *
 * <p>A base loses rows by whole partitions, or by a DELETE of all rows before some time. So a row
 * of the view is history if its bucket lies in a gap between the base's partitions, or before the
 * base's first row. A bucket that only reaches into a gap is computed again and compared, because
 * the base may never have had rows there.
 *
 * @param view the view's query and the state of its refreshes
 * @param viewTable the table that holds the view's rows
 * @param baseRanges the time ranges of the base's partitions that have rows
 */
record ViewHistory(
    StagingSql db,
    MaterializedView view,
    TableDescription viewTable,
    TableDescription base,
    TimeRanges baseRanges) {
  private static final Pattern QUOTED_OR_COMMENT =
      Pattern.compile("(?s)'[^']*+'|\"[^\"]*+\"|--[^\\n]*+|/\\*.*?\\*/");
  private static final Pattern JOIN_BY_TIME = Pattern.compile("(?i)\\b(ASOF|LT|SPLICE)\\s+JOIN\\b");
  private static final Pattern JOIN_BY_KEYS = Pattern.compile("(?i)\\b(JOIN|ON)\\b");

  /**
   * The most buckets to compute again. If more are in doubt, the view is assumed to have history.
   */
  private static final int MAX_COMPARED = 8;

  /** The types whose values do not depend on the order in which a server adds numbers. */
  private static final String EXACT_TYPES =
      "SYMBOL|STRING|VARCHAR|CHAR|TIMESTAMP.*|DATE|BOOLEAN|UUID|IPv4|LONG256|GEOHASH.*";

  /** The relative error allowed in a sum, since the order in which a server adds doubles varies. */
  private static final double TOLERANCE = 1e-9;

  /**
   * Whether the view has history.
   *
   * @param ignored buckets that touch these ranges are not tested
   */
  boolean existsOutside(TimeRanges ignored) throws SqlFailure, InterruptedException {
    SortedSet<Instant> bucketsToCompare = new TreeSet<>();
    Instant firstRow = db.timeOfRow(base, TimeRanges.all(), /* row= */ 0).orElse(Instant.EPOCH);
    PartitionUnit grain = new Partitions(db, base).grain();
    for (TimeRanges bucket : buckets().outermost(TimeRanges.all(), grain)) {
      Instant bucketStart = bucket.start();
      if (ignored.overlaps(bucket)) {
        continue;
      }
      if (!baseRanges.overlaps(bucket) || endsBefore(bucket, firstRow)) {
        return true;
      }
      if (reachesIntoGap(bucket, bucketStart)) {
        bucketsToCompare.add(bucketStart);
      }
    }
    // A backfill may have restored only the beginning of an expired partition.
    TimeRanges firstPartition = new Partitions(db, base).partitionAt(firstRow);
    TimeRanges last =
        db.newest(viewTable, firstPartition).map(buckets()::at).orElse(TimeRanges.none());
    if (!last.isEmpty() && !ignored.overlaps(last) && db.count(base, last) == 0) {
      bucketsToCompare.add(last.start());
    }
    if (bucketsToCompare.size() > MAX_COMPARED) {
      return true;
    }
    for (Instant bucketStart : bucketsToCompare) {
      if (hasLostRows(bucketStart)) {
        return true;
      }
    }
    return false;
  }

  /** A bucket of unknown length may well reach the row, so it is judged by the partitions alone. */
  private boolean endsBefore(TimeRanges bucket, Instant row) {
    return buckets().hasKnownLength() && !bucket.end().isAfter(row);
  }

  private boolean reachesIntoGap(TimeRanges bucket, Instant bucketStart) {
    // A valid view's base is taken to have lost only its oldest partitions, by expiry. An
    // invalid view's base may have lost any partition.
    return view.isInvalid() ? !baseRanges.covers(bucket) : bucketStart.isBefore(baseRanges.start());
  }

  /**
   * The bucket in which the base begins, if a write to these times touches it, and it still
   * includes older rows that the base has lost. Any refresh of it would drop their share.
   */
  TimeRanges partlyExpiredBucketIn(TimeRanges times) throws SqlFailure, InterruptedException {
    if (baseRanges.isEmpty()) {
      return TimeRanges.none();
    }
    TimeRanges straddling = buckets().lastBefore(baseRanges.start());
    boolean isTouchedByWrite = straddling.overlaps(times.and(baseRanges));
    return isTouchedByWrite && hasLostRows(straddling.start()) ? straddling : TimeRanges.none();
  }

  /**
   * Whether the view has frozen rows, which are older than its REFRESH LIMIT. A full refresh erases
   * them and does not compute them again.
   *
   * @param deleted the ranges being deleted; frozen rows count unless all their source rows go
   */
  boolean hasFrozenRowsOutside(TimeRanges deleted) throws SqlFailure, InterruptedException {
    if (ViewBuckets.frozen(view).isEmpty()) {
      return false;
    }
    TimeRanges kept = deleted.not();
    if (buckets().outermost(kept, PartitionUnit.DAY).stream()
        .anyMatch(ViewBuckets.frozen(view)::covers)) {
      return true;
    }
    // A bucket may begin in the deleted times, and have source rows after them.
    for (TimeRanges range : kept.ranges()) {
      TimeRanges cut = buckets().lastBefore(range.start());
      if (ViewBuckets.frozen(view).covers(cut) && db.count(base, cut.and(range)) > 0) {
        return true;
      }
    }
    return false;
  }

  /**
   * A joined table without whose expired rows a refresh may give other results.
   *
   * @param showsExpiry whether its TTL has reached times that the view has read. A sparse table can
   *     lose rows without that
   */
  record Joined(String name, boolean showsExpiry) {}

  /** Prefers a table that shows its expiry. */
  Optional<Joined> expiringJoinedTable() throws SqlFailure, InterruptedException {
    Instant first =
        view.mayJoin()
            ? db.timeOfRow(viewTable, TimeRanges.all(), /* row= */ 0).orElse(null)
            : null;
    if (first == null) {
      return Optional.empty();
    }
    Optional<Joined> found = Optional.empty();
    for (String name : joinedTablesWithTtl()) {
      if (differsWhereExpiredRowsCount(db.require(name), first)) {
        found = Optional.of(new Joined(name, showsExpiry(db.require(name), first)));
        if (found.get().showsExpiry) {
          break;
        }
      }
    }
    return found;
  }

  /**
   * A joined table with a TTL, if a refresh would change some buckets. The newest does not count,
   * because it is still open, and the next row of any writer refreshes it.
   */
  Optional<String> joinedTableThatChanges(TimeRanges starts)
      throws SqlFailure, InterruptedException {
    for (String name : joinedTablesWithTtl()) {
      TimeRanges closed =
          db.newest(viewTable, TimeRanges.all()).map(TimeRanges::before).orElse(TimeRanges.none());
      TimeRanges affected = starts.and(closed).and(readingExpiredRows(db.require(name)));
      if (db.count(viewTable, affected) > 0 && differsNearby(affected)) {
        return Optional.of(name);
      }
    }
    return Optional.empty();
  }

  private List<String> joinedTablesWithTtl() throws SqlFailure, InterruptedException {
    return db.rows("SELECT table_name FROM tables() WHERE ttlValue > 0").stream()
        .map(row -> (String) row.get(0))
        .filter(view::joins)
        .toList();
  }

  /** Spares a small write the view's own query, which may read the whole base. */
  private boolean differsNearby(TimeRanges starts) throws SqlFailure, InterruptedException {
    return differsFromQuery(starts, narrowedBaseSql(starts)) && differsFromQuery(starts);
  }

  private boolean showsExpiry(TableDescription joined, Instant firstBucket)
      throws SqlFailure, InterruptedException {
    Partitions partitions = new Partitions(db, joined);
    TimeRanges filled = partitions.filled();
    TimeRanges expired = partitions.expired();
    return filled.isEmpty()
        || expired.contains(filled.start().minusNanos(1))
        || expired.contains(firstBucket)
        || (joinsByTime().find() && firstBucket.isBefore(filled.start()));
  }

  private Matcher joinsByTime() {
    return JOIN_BY_TIME.matcher(QUOTED_OR_COMMENT.matcher(view.sql()).replaceAll(" "));
  }

  /** A join by time alone reads expired rows only up to the joined table's first row. */
  private TimeRanges readingExpiredRows(TableDescription joined)
      throws SqlFailure, InterruptedException {
    boolean joinsOnlyByTime =
        joinsByTime().find() && !JOIN_BY_KEYS.matcher(joinsByTime().replaceAll("")).find();
    return db.timeOfRow(joined, TimeRanges.all(), /* row= */ 0)
        .filter(unused -> joinsOnlyByTime)
        .map(row -> TimeRanges.before(row.plus(1, ChronoUnit.MICROS)))
        .orElse(TimeRanges.all());
  }

  private boolean differsWhereExpiredRowsCount(TableDescription joined, Instant firstBucket)
      throws SqlFailure, InterruptedException {
    TimeRanges affected = readingExpiredRows(joined);
    Instant last = db.newest(viewTable, TimeRanges.all()).orElse(firstBucket);
    TimeRanges stored = affected.and(TimeRanges.of(firstBucket, last.plus(1, ChronoUnit.MICROS)));
    if (stored.isEmpty()) {
      return false;
    }
    if (last.equals(firstBucket) || isViewUpToDate()) {
      return differsFromQuery(stored);
    }
    // The last bucket of a view that lags may have other values, but no row that its query lacks.
    TimeRanges settled = TimeRanges.before(last);
    return differsFromQuery(stored.and(settled)) || hasMoreRowsThanQuery(stored.minus(settled));
  }

  private boolean hasMoreRowsThanQuery(TimeRanges starts) throws SqlFailure, InterruptedException {
    if (starts.isEmpty()) {
      return false;
    }
    // Under count() alone, QuestDB 9.3 may drop the query's grouping keys.
    List<List<Object>> computed = db.readAfterReplay(countAndSumsSql(querySql(), starts));
    return computed.isEmpty()
        || db.countVisibleNow(viewTable, starts) > (Long) computed.get(0).get(0);
  }

  private String querySql() {
    return "(\n" + view.sql() + "\n)";
  }

  /**
   * Whether the base has lost rows of a bucket. A difference alone does not prove that: the view
   * may lag, or a joined table may have changed.
   */
  private boolean hasLostRows(Instant bucketStart) throws SqlFailure, InterruptedException {
    if (!differsFromRecomputed(bucketStart)) {
      return false;
    }
    if (view.isInvalid()) { // its base may have lost any partition, so assume a loss
      return true;
    }
    if (!view.mayJoin() && isViewUpToDate()) {
      return true;
    }
    // The cause is unknown, so assume a loss if rows of the base can have expired.
    return mayHaveExpired(baseRanges.start());
  }

  private boolean isViewUpToDate() throws SqlFailure, InterruptedException {
    return db.transactionCount(base.name()) == view.appliedTxn();
  }

  private ViewBuckets buckets() {
    return new ViewBuckets(db, viewTable, view.sql());
  }

  /**
   * Compares a stored bucket with the view's query, by the number of rows, the sum of each numeric
   * column, and a checksum of the other columns but arrays and binaries.
   */
  private boolean differsFromRecomputed(Instant bucketStart)
      throws SqlFailure, InterruptedException {
    TimeRanges start = TimeRanges.of(bucketStart, bucketStart.plus(1, ChronoUnit.MICROS));
    if (matches(start, narrowedBaseSql(buckets().at(bucketStart)))) {
      return false;
    }
    // Over a subquery, the server gives all buckets the zone's offset at the first row. After a
    // clock change, only the view's own query is right, which may read the whole base.
    return buckets().length().zone().getRules().isFixedOffset() || differsFromQuery(start);
  }

  /** Compares the buckets that begin in some times. A query that the server rejects differs. */
  private boolean differsFromQuery(TimeRanges starts) throws SqlFailure, InterruptedException {
    return differsFromQuery(starts, /* with= */ "");
  }

  private boolean differsFromQuery(TimeRanges starts, String with)
      throws SqlFailure, InterruptedException {
    try {
      return !matches(starts, with);
    } catch (SqlFailure e) {
      if (!e.isStatementError()) {
        throw e;
      }
      return true;
    }
  }

  private boolean matches(TimeRanges starts, String with) throws SqlFailure, InterruptedException {
    List<Object> stored =
        db.readAfterReplay(countAndSumsSql(identifier(viewTable.name()), starts)).get(0);
    List<List<Object>> computed = db.readAfterReplay(with + countAndSumsSql(querySql(), starts));
    return !computed.isEmpty() && rowsAreClose(stored, computed.get(0));
  }

  /** A WITH clause that shadows the base, so that the view's query reads only near some buckets. */
  private String narrowedBaseSql(TimeRanges buckets) {
    // The extra day allows for a bucket that daylight saving time has lengthened.
    TimeRanges near = TimeRanges.of(buckets.start(), buckets.end().plus(1, ChronoUnit.DAYS));
    return statement("WITH %s AS (SELECT * FROM %s WHERE ", base.name(), base.name())
        + near.sql(base)
        + ") ";
  }

  private String countAndSumsSql(String source, TimeRanges starts) {
    String sums =
        viewTable.columns().entrySet().stream()
            .filter(
                column -> column.getValue().matches("BYTE|SHORT|INT|LONG|FLOAT|DOUBLE|DECIMAL.*"))
            .map(column -> ", sum(cast(s.%s AS double))".formatted(identifier(column.getKey())))
            .collect(Collectors.joining());
    List<String> hashed =
        viewTable.columns().entrySet().stream()
            .filter(column -> column.getValue().matches(EXACT_TYPES))
            .map(Map.Entry::getKey)
            .toList();
    sums += ", sum(cast(concat('0x', %s) AS long256))".formatted(Checksums.hash(viewTable, hashed));
    return "SELECT count()%s FROM %s s WHERE %s".formatted(sums, source, starts.sql(viewTable));
  }

  private static boolean rowsAreClose(List<Object> one, List<Object> other) {
    return IntStream.range(0, one.size()).allMatch(i -> isClose(one.get(i), other.get(i)));
  }

  private static boolean isClose(Object one, Object other) {
    if (one instanceof Number a && other instanceof Number b) {
      return Math.abs(a.doubleValue() - b.doubleValue()) <= TOLERANCE * Math.abs(a.doubleValue());
    }
    return Objects.equals(one, other);
  }

  /** Whether a partition before the base's first would be past its TTL or storage policy. */
  private boolean mayHaveExpired(Instant baseStart) throws SqlFailure, InterruptedException {
    if (base.ttl().isEmpty()) {
      // Without a TTL, only a storage policy expires partitions. Assume one if there can be any.
      return db.release().mayHavePolicies();
    }
    Instant newest = db.newest(base, TimeRanges.all()).orElse(baseStart);
    TimeRanges pastTtl = new Partitions(db, base).expired(newest);
    return pastTtl.contains(baseStart.minusNanos(1));
  }
}
