package org.questdbsf.views;

import java.time.Duration;
import java.time.LocalDateTime;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.questdbsf.metadata.ServerUnits;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * Finds the views whose buckets are longer than the TTL of their base. Each new row makes the
 * server compute its whole bucket again, from the rows that have not expired yet.
 */
final class ShortTtl {
  private ShortTtl() {}

  /**
   * A warning for each such view among these. All warnings of a base advise the same TTL, so that
   * following one does not undo another. Sends no request for an empty list.
   */
  static List<String> warnings(
      SqlOverHttp sql, Endpoint host, ViewList all, List<MaterializedView> views)
      throws SqlFailure, InterruptedException {
    if (views.isEmpty()) {
      return List.of();
    }
    String query =
        views.stream()
            .map(view -> Sql.literal(Names.fold(view.base())))
            .distinct()
            .collect(
                Collectors.joining(
                    ", ",
                    "SELECT table_name, cast(ttlValue AS long), ttlUnit, table_type = 'M' FROM"
                        + " tables() WHERE ttlValue > 0 AND lower(table_name) IN (",
                    ")"));
    List<String> warnings = new ArrayList<>();
    for (List<Object> row : sql.query(host, query).rows()) {
      String base = (String) row.get(0);
      ChronoUnit unit = ServerUnits.parse((String) row.get(2), "the TTL of table '" + base + "'");
      long ttl = (Long) row.get(1);
      Predicate<MaterializedView> isOfBase =
          view -> Names.fold(view.base()).equals(Names.fold(base));
      long enough =
          all.over(base).stream()
              .filter(isOfBase)
              .flatMap(view -> BucketLength.of(view.sql()).stream())
              .mapToLong(bucket -> multipleThatCovers(ttl, unit, bucket))
              .max()
              .orElse(ttl);
      for (MaterializedView view : views) {
        if (isOfBase.test(view)) {
          warning(view, ttl, enough, unit, (Boolean) row.get(3)).ifPresent(warnings::add);
        }
      }
    }
    return warnings;
  }

  private static Optional<String> warning(
      MaterializedView view, long ttl, long enough, ChronoUnit unit, boolean isOverView) {
    BucketLength bucket = BucketLength.of(view.sql()).orElse(null);
    if (bucket == null || multipleThatCovers(ttl, unit, bucket) == ttl) {
      return Optional.empty();
    }
    return Optional.of(
        ("Materialized view '%s' has buckets of %s, but the TTL of '%s' is %s. QuestDB computes a"
             + " bucket again for each new row, without the rows that have expired, so the view's"
             + " aggregates lose them. To keep rows for the longest bucket, run: ALTER %s %s SET"
             + " TTL %s %s")
            .formatted(
                view.name(),
                text(bucket.count(), bucket.unit()),
                view.base(),
                text(ttl, unit),
                isOverView ? "MATERIALIZED VIEW" : "TABLE",
                Sql.identifier(view.base()),
                enough,
                unit.name()));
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
