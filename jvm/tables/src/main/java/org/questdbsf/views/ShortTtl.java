package org.questdbsf.views;

import java.time.Duration;
import java.time.LocalDateTime;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * Rejects a view whose buckets are longer than the TTL of its base. Each new row makes the server
 * compute its whole bucket again, from the rows that have not expired yet.
 */
public final class ShortTtl {
  /**
   * The TTL that all advice gives. A batch that ends in the next bucket must not expire the start
   * of this one, and neither must the backlog of an outage.
   */
  static final String SAFE_TTL =
      "two of the longest buckets of its views, plus the longest outage of your job";

  private ShortTtl() {}

  /** Checks a view, which need not exist yet, against the present TTL of its base. */
  public static void checkView(
      SqlOverHttp sql, Endpoint host, String view, String base, String query)
      throws SqlFailure, InterruptedException {
    Retention stored = Retention.ofNames(sql, host, List.of(base)).get(Names.fold(base));
    if (stored != null && isTooShort(stored, query)) {
      throw rejection(view, query, stored, ViewList.ifAllowed(sql, host));
    }
  }

  /** Checks the views of a table or a view against the TTL that it is about to get. */
  public static void checkTtl(ViewList all, String base, long ttl, ChronoUnit unit) {
    Retention wanted = new Retention(base, all.find(base).isPresent(), ttl, unit, null, null);
    for (MaterializedView view : directViews(all, base).toList()) {
      if (isTooShort(wanted, view.sql())) {
        throw rejection(view.name(), view.sql(), wanted, all);
      }
    }
  }

  private static Stream<MaterializedView> directViews(ViewList all, String base) {
    return all.over(base).stream()
        .filter(view -> !view.isLive() && view.base().equalsIgnoreCase(base));
  }

  private static boolean isTooShort(Retention base, String query) {
    return base.ttl() > 0 && ttlFor(/* buckets= */ 1, query, base) > base.ttl();
  }

  private static long ttlFor(int buckets, String query, Retention base) {
    return BucketLength.of(query)
        .map(one -> new BucketLength(buckets * one.count(), one.unit(), one.zone()))
        .map(bucket -> multipleThatCovers(base.ttl(), base.unit(), bucket))
        .orElse(base.ttl());
  }

  /** Advises one TTL for all views of the base. */
  private static SfException rejection(String view, String query, Retention base, ViewList all) {
    long enough =
        Stream.concat(Stream.of(query), directViews(all, base.name()).map(MaterializedView::sql))
            .mapToLong(one -> ttlFor(/* buckets= */ 2, one, base))
            .max()
            .orElseThrow();
    BucketLength bucket = BucketLength.of(query).orElseThrow();
    return new SfException(
        ErrorCode.VIEW_HISTORY_LOST,
        ("materialized view '%s' has buckets of %s, so a TTL of %s is too short for '%s'. QuestDB"
                + " computes a bucket again for each new row, without the rows that have expired."
                + " To accept such aggregates, set allow=%s. Otherwise the TTL must be at least %s."
                + " To cover the buckets, run: ALTER %s %s SET TTL %s %s")
            .formatted(
                view,
                text(bucket.count(), bucket.unit()),
                text(base.ttl(), base.unit()),
                base.name(),
                ErrorCode.VIEW_HISTORY_LOST,
                SAFE_TTL,
                base.isView() ? "MATERIALIZED VIEW" : "TABLE",
                Sql.identifier(base.name()),
                enough,
                base.unit().name()));
  }

  /** A TTL must be a multiple of the partition size, which any multiple of the present one is. */
  private static long multipleThatCovers(long ttl, ChronoUnit unit, BucketLength bucket) {
    LocalDateTime start = LocalDateTime.of(2023, 7, 1, 0, 0); // before a long month and a leap day
    LocalDateTime end = start.plus(bucket.count(), bucket.unit());
    long units = unit.between(start, end);
    boolean hasRest = !Duration.between(start.plus(units, unit), end).isZero();
    return ttl * Math.max(1, Math.floorDiv(units + (hasRest ? 1 : 0) + ttl - 1, ttl));
  }

  private static String text(long count, ChronoUnit unit) {
    String plural = unit.name().toLowerCase(Locale.ROOT);
    return count + " " + (count == 1 ? plural.substring(0, plural.length() - 1) : plural);
  }
}
