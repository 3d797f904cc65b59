package org.questdbsf.views;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/**
 * Asks one host for its materialized views and live views, in one statement.
 *
 * <p>A server before 10.0 rejects any statement that has {@code live_views()}. So until a host has
 * shown a live view, the statement asks {@code tables()} whether there is one.
 */
public final class ViewListing {
  private static final String MATERIALIZED =
      "SELECT view_name, base_table_name, view_status = 'invalid', invalidation_reason,"
          + " refresh_base_table_txn, last_refresh_start_timestamp, last_refresh_finish_timestamp,"
          + " refresh_type = 'immediate' AND period_length = 0, view_sql,"
          + " cast(refresh_limit AS long), refresh_limit_unit, cast(now() AS long),"
          + " base_table_txn, null::string, null::long, null::long FROM materialized_views()";

  /** Its rows have no name. */
  private static final String ANY_LIVE =
      " UNION ALL SELECT null::string, null::string, false, null::string, null::long,"
          + " null::timestamp, null::timestamp, false, null::string, null::long, null::string,"
          + " null::long, null::long, null::string, null::long, null::long"
          + " FROM tables() WHERE table_type = 'L'";

  /** Lists the live views. One whose files the server cannot read has only a name and a status. */
  public static final String LIVE =
      "SELECT view_name, coalesce(base_table_name, ''),"
          + " view_status NOT IN ('creating', 'seeding', 'active'),"
          + " coalesce(invalidation_reason, view_status),"
          + " CASE WHEN view_status IN ('creating', 'seeding') THEN -1L"
          + " ELSE last_processed_seqtxn END,"
          + " null::timestamp, null::timestamp, true, coalesce(view_sql, ''), null::long,"
          + " null::string, cast(now() AS long), last_processed_seqtxn + lag_seqtxn, view_status,"
          + " flush_every_interval * CASE flush_every_interval_unit WHEN 'MILLISECOND' THEN 1"
          + " WHEN 'SECOND' THEN 1000 WHEN 'MINUTE' THEN 60000 WHEN 'HOUR' THEN 3600000"
          + " ELSE 86400000 END - lag_micros / 1000,"
          + " cast(view_lower_bound_timestamp AS long) FROM live_views()";

  private volatile boolean hasShownLiveViews;

  private ViewListing() {}

  static ViewList run(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    return sql.server().host(host).part(ViewListing.class, ViewListing::new).list(sql, host);
  }

  private ViewList list(SqlOverHttp sql, Endpoint host) throws SqlFailure, InterruptedException {
    ViewList partial = null;
    if (!hasShownLiveViews) {
      partial = parse(sql.query(host, MATERIALIZED + ANY_LIVE).rows());
      if (!partial.hidesLiveViews()) {
        return partial;
      }
    }
    try {
      ViewList all = parse(sql.query(host, MATERIALIZED + " UNION ALL " + LIVE).rows());
      hasShownLiveViews = true;
      return all;
    } catch (SqlFailure e) {
      if (!e.isPermanent() && !e.isDenied()) {
        throw e;
      }
      hasShownLiveViews = false;
      return partial != null ? partial : parse(sql.query(host, MATERIALIZED + ANY_LIVE).rows());
    }
  }

  private static ViewList parse(List<List<Object>> rows) {
    return new ViewList(
        rows.stream().filter(row -> row.get(0) != null).map(ViewListing::view),
        /* hidesLiveViews= */ rows.stream().anyMatch(row -> row.get(0) == null));
  }

  private static MaterializedView view(List<Object> row) {
    return new MaterializedView(
        (String) row.get(0),
        (String) row.get(1),
        (Boolean) row.get(2),
        (String) row.get(3),
        row.get(4) instanceof Long txn ? txn : -1,
        row.get(12) instanceof Long txn ? txn : -1,
        row.get(5),
        row.get(6),
        (Boolean) row.get(7),
        (String) row.get(8),
        new MaterializedView.RefreshLimit(
            row.get(9) instanceof Long count ? count : 0, (String) row.get(10), (Long) row.get(11)),
        row.get(13) == null ? null : live(row));
  }

  private static MaterializedView.Live live(List<Object> row) {
    return new MaterializedView.Live(
        row.get(14) instanceof Long millis ? Math.max(0, millis) : 0,
        row.get(15) instanceof Long micros ? Instant.EPOCH.plus(micros, ChronoUnit.MICROS) : null);
  }
}
