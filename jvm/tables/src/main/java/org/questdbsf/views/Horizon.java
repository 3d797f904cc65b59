package org.questdbsf.views;

import static org.questdbsf.metadata.Sql.identifier;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * The time before which a materialized view does not take a new row of its table correctly.
 *
 * @param isFrozen whether the view's REFRESH LIMIT sets it. Otherwise the TTL of its base does.
 */
record Horizon(MaterializedView view, Instant time, boolean isFrozen) {
  /** Those of one view. Sends requests only if its base has a TTL. */
  static List<Horizon> of(
      SqlOverHttp sql, Endpoint host, MaterializedView view, Map<String, Retention> retentions)
      throws SqlFailure, InterruptedException {
    List<Horizon> found = new ArrayList<>();
    if (view.isInvalid()) {
      return found;
    }
    view.frozenBefore().ifPresent(time -> found.add(new Horizon(view, time, true)));
    Retention base = retentions.get(Names.fold(view.base()));
    Retention own = retentions.get(Names.fold(view.name()));
    try {
      if (base != null && own != null && !ShortTtl.affects(view, base)) {
        afterExpiry(sql, host, view, base, own)
            .ifPresent(time -> found.add(new Horizon(view, time, false)));
      }
    } catch (SqlFailure e) {
      if (!e.isPermanent() && !e.isDenied()) { // a writer may not be allowed to read
        throw e;
      }
    }
    return found;
  }

  /** The end of the last bucket whose source rows have expired, wholly or in part. */
  private static Optional<Instant> afterExpiry(
      SqlOverHttp sql, Endpoint host, MaterializedView view, Retention base, Retention own)
      throws SqlFailure, InterruptedException {
    Instant kept = base.keptFrom(sql, host, view.listedAt()).orElse(null);
    if (kept == null) {
      return Optional.empty();
    }
    Optional<Instant> partlyExpired =
        own.lastBefore(sql, host, kept)
            .flatMap(start -> BucketLength.of(view.sql()).map(length -> length.endOf(start)))
            .filter(kept::isBefore);
    // A row that is too old for its own table is an invalid record, and never reaches a view.
    return partlyExpired.or(() -> Optional.of(kept).filter(unused -> base.isView()));
  }

  /**
   * The warning for a write, if its oldest row lies before this horizon.
   *
   * @param age how long ago the horizon was read
   */
  Optional<String> warning(Instant oldest, Duration age) {
    Instant end = isFrozen ? time.plus(age) : time;
    if (!oldest.isBefore(end)) {
      return Optional.empty();
    }
    if (isFrozen) {
      return Optional.of(
          ("Materialized view '%s' does not follow new rows before its REFRESH LIMIT, and this"
                  + " write has such rows. A stream reports this only once. To refresh their times"
                  + " when they are visible, run: REFRESH MATERIALIZED VIEW %s RANGE FROM '%s' TO"
                  + " '%s'")
              .formatted(view.name(), identifier(view.name()), oldest, end));
    }
    return Optional.of(
        ("Materialized view '%s' may have wrong aggregates from the bucket of %s up to %s. This"
                + " write has rows of those times, so QuestDB computes their buckets again, without"
                + " the rows that are older than the TTL of '%s'. A stream reports this only once."
                + " To keep the aggregates of other old buckets, filter out rows of that age.")
            .formatted(view.name(), oldest, end, view.base()));
  }
}
