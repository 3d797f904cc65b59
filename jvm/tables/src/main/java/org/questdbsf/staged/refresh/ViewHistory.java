package org.questdbsf.staged.refresh;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;
import org.questdbsf.server.Partitions;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.sqltext.StoredQuery;
import org.questdbsf.views.LenientWait;
import org.questdbsf.views.MaterializedView;
import org.questdbsf.views.ViewList;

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
  /**
   * The most buckets to compute again. If more are in doubt, the view is assumed to have history.
   */
  private static final int MAX_COMPARED = 8;

  static ViewHistory of(StagingSql db, MaterializedView view)
      throws SqlFailure, InterruptedException {
    db.requireApplied(view.name());
    Partitions base = new Partitions(db, db.require(view.base()));
    return new ViewHistory(db, view, db.require(view.name()), base.table(), base.filled());
  }

  Partitions partitions() {
    return new Partitions(db, base);
  }

  /** Whether any bucket that touches these times has history. */
  boolean existsIn(TimeRanges times) throws SqlFailure, InterruptedException {
    return !times.isEmpty() && exists(buckets().toWholeBuckets(times), TimeRanges.none());
  }

  /** Whether any bucket that does not touch these times has history. */
  boolean existsOutside(TimeRanges ignored) throws SqlFailure, InterruptedException {
    return exists(TimeRanges.all(), ignored);
  }

  private boolean exists(TimeRanges searched, TimeRanges ignored)
      throws SqlFailure, InterruptedException {
    SortedSet<Instant> bucketsToCompare = new TreeSet<>();
    Instant firstRow =
        db.counts().timeOfRow(base, TimeRanges.all(), /* row= */ 0).orElse(Instant.EPOCH);
    for (TimeRanges bucket : buckets().outermost(searched, partitions().grain())) {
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
    TimeRanges firstPartition = partitions().partitionAt(firstRow).and(searched.hull());
    TimeRanges last =
        firstPartition.isEmpty()
            ? firstPartition
            : db.counts()
                .newest(viewTable, firstPartition)
                .map(buckets()::at)
                .orElse(TimeRanges.none());
    if (!last.isEmpty() && !ignored.overlaps(last) && db.counts().count(base, last) == 0) {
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
   * A joined table with a TTL, if the query now gives other results for buckets that begin in these
   * times. Nothing tells its changed rows from expired ones. The newest bucket does not count,
   * because the next row of any writer refreshes it.
   */
  Optional<String> expiredJoin(TimeRanges times) throws SqlFailure, InterruptedException {
    Optional<String> joined = joinedTableWithTtl();
    TimeRanges stored =
        joined.isEmpty() ? TimeRanges.none() : KeptRows.firstToLastRow(db, viewTable);
    if (stored.isEmpty()) {
      return Optional.empty();
    }
    TimeRanges closed = TimeRanges.before(stored.end().minus(1, ChronoUnit.MICROS));
    TimeRanges starts = times.and(stored).and(closed).shortened();
    ViewComparison comparison = new ViewComparison(db, view, viewTable, base);
    if (starts.isEmpty() || !comparison.mayDifferNearby(starts)) {
      return Optional.empty();
    }
    // A view that lags differs too.
    new LenientWait(db.sql(), db.host(), unused -> {})
        .awaitViewsOver(ViewList.of(db.sql(), db.host()), List.of(view.name()));
    return comparison.mayDiffer(starts) ? joined : Optional.empty();
  }

  private Optional<String> joinedTableWithTtl() throws SqlFailure, InterruptedException {
    List<String> sources = new ArrayList<>(view.otherSources());
    if (sources.isEmpty()) {
      return Optional.empty();
    }
    Map<String, String> plainViews = new HashMap<>();
    db.rows("SELECT view_name, view_sql FROM views()")
        .forEach(row -> plainViews.put(Names.fold((String) row.get(0)), (String) row.get(1)));
    for (int i = 0; i < sources.size(); i++) {
      String query = plainViews.remove(sources.get(i));
      if (query != null) {
        sources.addAll(StoredQuery.of(query).tables());
      }
    }
    return db.rows("SELECT table_name FROM tables() WHERE ttlValue > 0").stream()
        .map(row -> (String) row.get(0))
        .filter(name -> sources.contains(Names.fold(name)) && !name.equalsIgnoreCase(view.base()))
        .findFirst();
  }

  /**
   * The times that no release refreshes. From 10.4 on, a REFRESH LIMIT counts from the base's
   * newest row if that is earlier than the clock, or from the view's after the base has lost it.
   */
  TimeRanges surelyFrozen() throws SqlFailure, InterruptedException {
    TimeRanges frozen = ViewBuckets.frozen(view);
    for (TableDescription table :
        frozen.isEmpty() ? List.<TableDescription>of() : List.of(base, viewTable)) {
      Instant newest = db.counts().newest(table, TimeRanges.all()).orElse(Instant.EPOCH);
      frozen = frozen.and(TimeRanges.of(null, view.frozenBefore(newest).orElseThrow()));
    }
    return frozen;
  }

  /** Whether the view has rows for these times that are older than its REFRESH LIMIT. */
  boolean hasFrozenRowsIn(TimeRanges times) throws SqlFailure, InterruptedException {
    TimeRanges frozen = times.and(ViewBuckets.frozen(view));
    return !frozen.isEmpty() && db.counts().count(viewTable, buckets().toWholeBuckets(frozen)) > 0;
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
      if (ViewBuckets.frozen(view).covers(cut) && db.counts().count(base, cut.and(range)) > 0) {
        return true;
      }
    }
    return false;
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

  ViewBuckets buckets() {
    return new ViewBuckets(db, viewTable, view.sql());
  }

  /** Compares a stored bucket with the view's query. */
  private boolean differsFromRecomputed(Instant bucketStart)
      throws SqlFailure, InterruptedException {
    ViewComparison comparison = new ViewComparison(db, view, viewTable, base);
    TimeRanges start = TimeRanges.of(bucketStart, bucketStart.plus(1, ChronoUnit.MICROS));
    if (comparison.near(start, buckets().at(bucketStart)).match()) {
      return false;
    }
    // Over a subquery, the server gives all buckets the zone's offset at the first row. After a
    // clock change, only the view's own query is right, which may read the whole base.
    return buckets().length().zone().getRules().isFixedOffset() || comparison.mayDiffer(start);
  }

  /** Whether a partition before the base's first would be past its TTL or storage policy. */
  private boolean mayHaveExpired(Instant baseStart) throws SqlFailure, InterruptedException {
    if (base.ttl().isEmpty()) {
      // Without a TTL, only a storage policy expires partitions. Assume one if there can be any.
      return db.release().mayHavePolicies();
    }
    Instant newest = db.counts().newest(base, TimeRanges.all()).orElse(baseStart);
    TimeRanges pastTtl = partitions().expired(newest);
    return pastTtl.contains(baseStart.minusNanos(1));
  }
}
