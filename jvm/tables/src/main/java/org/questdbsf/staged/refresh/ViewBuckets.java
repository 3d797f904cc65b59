package org.questdbsf.staged.refresh;

import static org.questdbsf.server.StagingSql.statement;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowCounts;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.views.BucketLength;
import org.questdbsf.views.MaterializedView;

/**
 * Works out which time range each row of a materialized view aggregates. A row's timestamp is the
 * start of its bucket, and the length is parsed from the view's query. {@link MaterializedView}
 * defines the terms.
 *
 * @param sql the view's query
 */
record ViewBuckets(StagingSql db, TableDescription view, String sql) {
  /** The times before a view's REFRESH LIMIT, which the server may not refresh. */
  static TimeRanges frozen(MaterializedView view) {
    return view.frozenBefore().map(end -> TimeRanges.of(null, end)).orElse(TimeRanges.none());
  }

  boolean hasKnownLength() {
    return BucketLength.of(sql).isPresent();
  }

  /** The bucket that begins at a time. */
  TimeRanges at(Instant start) {
    return TimeRanges.of(start, length().endOf(start));
  }

  /**
   * If the query shows no length, one microsecond is assumed. That is the safe side: callers then
   * sooner conclude that the base has no rows for the bucket, and avoid a full refresh that would
   * erase it.
   */
  BucketLength length() {
    return BucketLength.of(sql).orElse(new BucketLength(1, ChronoUnit.MICROS, ZoneOffset.UTC));
  }

  /** The last bucket with rows that begins before a time; none if there is no such bucket. */
  TimeRanges lastBefore(Instant time) throws SqlFailure, InterruptedException {
    Optional<Instant> start = db.counts().newest(view, TimeRanges.of(null, time));
    return start.map(this::at).orElse(TimeRanges.none());
  }

  /** Extends time ranges over the whole of each stored bucket in which one starts or ends. */
  TimeRanges toWholeBuckets(TimeRanges times) throws SqlFailure, InterruptedException {
    TimeRanges whole = times;
    for (Instant bound : times.bounds()) {
      TimeRanges cut = lastBefore(bound);
      if (cut.contains(bound)) {
        whole = whole.or(cut);
      }
    }
    return whole;
  }

  /**
   * The view's first and last bucket in each unit of time. To find a bucket outside some ranges, it
   * is enough to test these, if the ranges have no gap within a unit.
   *
   * @param searched only buckets that begin in these time ranges count
   */
  List<TimeRanges> outermost(TimeRanges searched, PartitionUnit grain)
      throws SqlFailure, InterruptedException {
    List<TimeRanges> buckets = new ArrayList<>();
    for (TimeRanges piece : searched.pieces()) {
      String from = statement("%s s WHERE ", view.name()) + piece.sql(view);
      for (RowCounts.Span span : db.counts().spans(view, from, grain)) {
        buckets.addAll(List.of(at(span.first()), at(span.last())));
      }
    }
    return buckets;
  }
}
