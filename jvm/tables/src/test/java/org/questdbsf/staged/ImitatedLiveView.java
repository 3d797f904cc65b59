package org.questdbsf.staged;

import static org.questdbsf.metadata.Sql.literal;

import java.util.concurrent.atomic.AtomicLong;
import org.questdbsf.fixture.SqlGateway;

/** Makes a gateway list the table {@code _v} as a live view. A test sets its rows and its state. */
final class ImitatedLiveView {
  volatile String base;
  volatile String query;
  volatile String status = "active";
  volatile long processed = Integer.MAX_VALUE;
  volatile int flushMinutes = 1;
  private final AtomicLong microsSinceFlush = new AtomicLong();

  ImitatedLiveView(SqlGateway gateway, String table) {
    base = table;
    query = "SELECT ts, sum(v) OVER w v FROM t WINDOW w AS (PARTITION BY k ANCHOR DAILY '00:00')";
    String name = literal(table + "_v");
    gateway.restate =
        statement ->
            statement
                .replace("table_type = 'L'", "table_name = " + name)
                .replaceAll(
                    "table_type IN \\('M', ?'L'\\)",
                    "(table_type = 'M' OR table_name = %s)".formatted(name))
                .replace("live_views()", listing(name));
  }

  private String listing(String name) {
    return ("(SELECT %s::string view_name, %s::string base_table_name, %s::string view_sql,"
            + " %s::string view_status, null::string invalidation_reason, %sL"
            + " last_processed_seqtxn, 0L lag_seqtxn, %sL lag_micros, %sL flush_every_interval,"
            + " 'MINUTE'::string flush_every_interval_unit, null::timestamp"
            + " view_lower_bound_timestamp FROM long_sequence(1))")
        .formatted(
            name,
            literal(base),
            literal(query),
            literal(status),
            processed,
            microsSinceFlush.addAndGet(1000),
            flushMinutes);
  }
}
