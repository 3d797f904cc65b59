package org.questdbsf.views;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * Tells whether new rows are too old for a valid materialized view, without a further request.
 *
 * @param base null unless the view has history, or the base has a TTL
 * @param newestOfBase the epoch if the base has no rows
 * @param anyBucket the start of a stored bucket, which shows how all are aligned; null if none
 * @param history the buckets that lie before the base's first partition, and so may be younger than
 *     a TTL that was raised or removed; null if there are none
 */
record Horizon(
    MaterializedView view,
    Retention base,
    Instant newestOfBase,
    Instant anyBucket,
    History history) {
  record History(Instant start, Instant end) {}

  static Horizon of(
      SqlOverHttp sql, Endpoint host, MaterializedView view, Map<String, Retention> retentions)
      throws SqlFailure, InterruptedException {
    Retention base = retentions.get(Names.fold(view.base()));
    Retention own = retentions.get(Names.fold(view.name()));
    try {
      if (base != null && own != null) {
        History history = history(sql, host, view, own, base).orElse(null);
        if (base.ttl() > 0 || history != null) {
          Instant newest = base.newest(sql, host).orElse(Instant.EPOCH);
          Instant anyBucket = own.newest(sql, host).orElse(null);
          return new Horizon(view, base, newest, anyBucket, history);
        }
      }
    } catch (SqlFailure e) {
      if (!e.isPermanent() && !e.isDenied()) { // a writer may not be allowed to read
        throw e;
      }
    }
    return new Horizon(view, null, Instant.EPOCH, null, null);
  }

  private static Optional<History> history(
      SqlOverHttp sql, Endpoint host, MaterializedView view, Retention own, Retention base)
      throws SqlFailure, InterruptedException {
    BucketLength length =
        view.isLive() // it has a result for each row
            ? new BucketLength(1, ChronoUnit.MICROS, ZoneOffset.UTC)
            : BucketLength.of(view.sql()).orElse(null);
    // The view is read first, or the buckets of a running backfill would pass for history.
    Instant oldest = length == null ? null : own.oldest(sql, host).orElse(null);
    Instant first = oldest == null ? null : base.firstPartition(sql, host).orElse(null);
    if (first == null || first.isBefore(length.endOf(oldest))) {
      return Optional.empty();
    }
    Optional<Instant> end = own.newestBefore(first, sql, host).map(length::endOf);
    // A bucket that reaches into the first partition shows no loss by itself.
    if (end.filter(first::isBefore).isPresent()) {
      Instant start = length.startOf(first, end.get());
      end = own.newestBefore(start, sql, host).map(length::endOf);
    }
    return end.map(last -> new History(oldest, last));
  }

  /**
   * The warning for rows in a bucket that has lost rows of the base, or loses them by this write.
   *
   * @param age how long ago the view was listed
   */
  Optional<Warning> expiryWarning(TimeSpan rows, Duration age) {
    if (base == null) {
      return Optional.empty();
    }
    Instant newest = rows.newest().isAfter(newestOfBase) ? rows.newest() : newestOfBase;
    Instant bucket =
        BucketLength.of(view.sql())
            .filter(unused -> anyBucket != null)
            .map(length -> length.startOf(rows.oldest(), anyBucket))
            .orElse(rows.oldest());
    Optional<Instant> historyEnd =
        Optional.ofNullable(history)
            .filter(old -> bucket.isBefore(old.end) && !rows.newest().isBefore(old.start))
            .map(History::end);
    return base.keptFrom(newest, view.listedAt().plus(age))
        .filter(kept -> bucket.isBefore(kept) && historyEnd.filter(kept::isBefore).isEmpty())
        .map(kept ->
            new Warning(
                WarningCode.VIEW_ROWS_LOST,
                ("%s from %s to before %s. This write has rows for them, and QuestDB"
                        + " computes them without the rows that the TTL of '%s' has removed by"
                        + " then. A stream reports this only once. Give the base a longer TTL in"
                        + " advance (at least %s), or filter out late rows of that age. For a"
                        + " backlog, load it in full before you set the TTL.")
                    .formatted(doubt(), bucket, kept, view.base(), ShortTtl.SAFE_TTL)))
        .or(() -> historyEnd.map(end -> historyWarning(bucket, end)));
  }

  private Warning historyWarning(Instant bucket, Instant end) {
    return new Warning(
        WarningCode.VIEW_ROWS_LOST,
        ("%s from %s to before %s. This write has rows for them, and QuestDB computes them"
                + " without the rows that '%s' no longer has, as after a shorter TTL. A stream"
                + " reports this only once. Filter out late rows of that age, unless you are"
                + " reloading those times in full.")
            .formatted(doubt(), bucket, end, view.base()));
  }

  private String doubt() {
    return view.title()
        + (view.isLive()
            ? " may have missing or wrong results for the times"
            : " may have wrong aggregates in the buckets that begin");
  }
}
