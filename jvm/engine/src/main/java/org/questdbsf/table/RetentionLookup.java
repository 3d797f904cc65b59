package org.questdbsf.table;

import java.util.regex.Pattern;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableCache;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.metadata.TableDescription.Ttl;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.slf4j.Logger;

/** Asks a server for what a table's {@link RetentionFloor} depends on. */
record RetentionLookup(SqlOverHttp sql, Endpoint endpoint, TableDescription table) {
  private static final Logger LOG = EscapingLogger.of(RetentionLookup.class);
  private static final long NANOS_IN_MICRO = 1000;

  /** The start of {@code build()} on the open-source server, which has no storage policies. */
  private static final Pattern OPEN_SOURCE =
      Pattern.compile("Build Information: QuestDB (?!.*(?i:enterprise))");

  /**
   * Updates a floor. QuestDB Enterprise turns a TTL into a storage policy, which {@code tables()}
   * does not show; there the requested one stands in.
   *
   * @param requested the option {@code ttl}, or null
   */
  void update(RetentionFloor floor, String requested) throws SqlFailure, InterruptedException {
    TableCache cache = TableCache.of(sql, endpoint);
    Ttl ttl = table.retention();
    if (requested != null && ttl.value() == 0 && cache.once(table, "policy", this::mayHavePolicy)) {
      ttl = TableDdl.parseTtl(requested);
    }
    boolean expires = ttl.value() > 0 && table.designated().isPresent();
    long newest = expires ? cache.once(table, "newest", this::newest) : RetentionFloor.NONE;
    floor.update(ttl.value(), ttl.unit(), newest);
  }

  private boolean mayHavePolicy() throws SqlFailure, InterruptedException {
    try {
      return sql.query(endpoint, "SELECT build()").rows().stream()
          .noneMatch(row -> OPEN_SOURCE.matcher(String.valueOf(row.get(0))).lookingAt());
    } catch (SqlFailure e) {
      if (e.isPermanent()) {
        return false;
      }
      throw e;
    }
  }

  private long newest() throws SqlFailure, InterruptedException {
    String designated = table.designated().orElseThrow();
    String query =
        "SELECT cast(max(%s) AS long) newest FROM %s"
            .formatted(Sql.identifier(designated), Sql.identifier(table.name()));
    SqlResult max;
    try {
      max = sql.query(endpoint, query);
    } catch (SqlFailure e) {
      if (!e.isNoSql()) {
        throw e;
      }
      if (sql.context().warnOnce().isFirst(RetentionLookup.class, endpoint + " " + table.name())) {
        LOG.warn(
            "Table '{}' on {} has a TTL, but this user cannot read its newest time: {}. The server"
                + " may discard old rows unnoticed; grant SELECT on {}.",
            table.name(),
            endpoint,
            e.describe(),
            designated);
      }
      return RetentionFloor.NONE;
    }
    if (max.rows().isEmpty() || !(max.value(0, "newest") instanceof Long newest)) {
      return RetentionFloor.NONE;
    }
    boolean nanos = "TIMESTAMP_NS".equals(table.columns().get(designated));
    return nanos ? Math.floorDiv(newest, NANOS_IN_MICRO) : newest;
  }
}
