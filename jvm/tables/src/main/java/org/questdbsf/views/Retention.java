package org.questdbsf.views;

import static org.questdbsf.metadata.Sql.identifier;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.ServerUnits;
import org.questdbsf.metadata.Sql;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.qwp.Names;

/**
 * How long a table or a materialized view keeps its rows.
 *
 * @param ttl in units; 0 if it has none
 * @param time its designated timestamp
 */
record Retention(
    String name, boolean isView, long ttl, ChronoUnit unit, String time, String partitionBy) {

  /** Those of some views and their bases, by lower-case name. Sends nothing for an empty list. */
  static Map<String, Retention> of(SqlOverHttp sql, Endpoint host, List<MaterializedView> views)
      throws SqlFailure, InterruptedException {
    return ofNames(
        sql, host, views.stream().flatMap(view -> Stream.of(view.name(), view.base())).toList());
  }

  static Map<String, Retention> ofNames(SqlOverHttp sql, Endpoint host, List<String> tables)
      throws SqlFailure, InterruptedException {
    if (tables.isEmpty()) {
      return Map.of();
    }
    String names =
        tables.stream()
            .map(name -> Sql.literal(Names.fold(name)))
            .distinct()
            .collect(Collectors.joining(", "));
    String query =
        "SELECT table_name, table_type = 'M', cast(ttlValue AS long), ttlUnit, designatedTimestamp,"
            + " partitionBy FROM tables() WHERE lower(table_name) IN (%s)".formatted(names);
    Map<String, Retention> found = new HashMap<>();
    for (List<Object> row : sql.query(host, query).rows()) {
      found.put(Names.fold((String) row.get(0)), of(row));
    }
    return found;
  }

  private static Retention of(List<Object> row) {
    String name = (String) row.get(0);
    long ttl = row.get(2) instanceof Long count ? count : 0;
    ChronoUnit unit =
        ttl > 0
            ? ServerUnits.parse((String) row.get(3), "the TTL of table '" + name + "'")
            : ChronoUnit.HOURS;
    return new Retention(
        name, (Boolean) row.get(1), ttl, unit, (String) row.get(4), (String) row.get(5));
  }

  /** The start of the first partition that the TTL keeps, once the table has a row of this time. */
  Optional<Instant> keptFrom(Instant newest, Instant now) {
    Instant from = newest.isBefore(now) ? newest : now;
    Instant cutoff = from.atOffset(ZoneOffset.UTC).minus(ttl, unit).toInstant();
    return PartitionUnit.find(partitionBy)
        .filter(unused -> ttl > 0 && cutoff.isAfter(Instant.EPOCH))
        .map(size -> size.start(cutoff));
  }

  /** The time of the last row. */
  Optional<Instant> newest(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    return timeOfRow(sql, host, "LIMIT -1");
  }

  Optional<Instant> newestBefore(Instant end, SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    return timeOfRow(sql, host, "WHERE s.%s < '%s' LIMIT -1".formatted(identifier(time), end));
  }

  Optional<Instant> oldest(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    return timeOfRow(sql, host, "LIMIT 1");
  }

  /** The start of the first partition that has rows. */
  Optional<Instant> firstPartition(SqlOverHttp sql, Endpoint host)
      throws SqlFailure, InterruptedException {
    return oldest(sql, host)
        .flatMap(first -> PartitionUnit.find(partitionBy).map(size -> size.start(first)));
  }

  private Optional<Instant> timeOfRow(SqlOverHttp sql, Endpoint host, String clauses)
      throws SqlFailure, InterruptedException {
    String query =
        "SELECT cast(cast(t AS timestamp) AS long) FROM (SELECT s.%s t FROM %s s %s)"
            .formatted(identifier(time), identifier(name), clauses);
    return sql.query(host, query).rows().stream()
        .findFirst()
        .map(row -> Instant.EPOCH.plus((Long) row.get(0), ChronoUnit.MICROS));
  }
}
