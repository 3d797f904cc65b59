package org.questdbsf.table;

import java.util.ArrayList;
import java.util.List;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.net.sql.SqlResult;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Truncates a table. The server preserves ordering, so rows sent afterwards are kept. */
public final class TableTruncation {
  private static final Logger LOG = LoggerFactory.getLogger(TableTruncation.class);

  /** The maximum number of polls for the truncation to be applied. */
  private static final int MAX_POLLS = 200;

  private static final long PAUSE_MILLIS = 50;

  private TableTruncation() {}

  /**
   * Runs TRUNCATE TABLE on each host until one succeeds, since replicas refuse it. Blocks
   * interruptibly.
   *
   * @param hosts the hosts of one database, at least one
   * @throws SfException if no host succeeds: TABLE_MISMATCH if any refused, CONNECT_FAILED if none
   *     answered
   */
  public static void run(SqlOverHttp sql, List<Endpoint> hosts, String table)
      throws InterruptedException {
    String statement = "TRUNCATE TABLE " + TableDdl.identifier(table);
    List<String> failures = new ArrayList<>();
    boolean refused = false;
    for (Endpoint host : hosts) {
      try {
        sql.query(host, statement);
        LOG.info("Table '{}' was truncated on {}: {}", table, host, statement);
        awaitApplied(sql, host, table);
        return;
      } catch (SqlFailure e) {
        failures.add(host + ": " + e.describe());
        refused |= e.httpStatus() != 0;
      }
    }
    throw new SfException(
        refused ? ErrorCode.TABLE_MISMATCH : ErrorCode.CONNECT_FAILED,
        ("cannot truncate table '%s' with %s: %s. No row was written; use mode(\"append\"), or run"
                + " the statement yourself.")
            .formatted(table, statement, String.join("; ", failures)));
  }

  /**
   * Waits, for a bounded time, until the server has applied the truncation. Until then a lookup
   * finds the old newest row, and rows that the TTL keeps would be refused.
   */
  private static void awaitApplied(SqlOverHttp sql, Endpoint host, String table)
      throws InterruptedException {
    String query =
        "SELECT writerTxn, sequencerTxn FROM wal_tables() WHERE name = " + TableDdl.literal(table);
    Long target = null;
    for (int poll = 0; poll < MAX_POLLS; poll++) {
      try {
        SqlResult found = sql.query(host, query);
        if (found.rows().isEmpty()) {
          return; // not a WAL table: applied immediately
        }
        long applied = ((Number) found.value(0, "writerTxn")).longValue();
        target = target == null ? ((Number) found.value(0, "sequencerTxn")).longValue() : target;
        if (applied >= target) {
          return;
        }
      } catch (SqlFailure e) {
        LOG.warn("Cannot check whether table '{}' is empty yet: {}", table, e.getMessage());
        return;
      }
      Thread.sleep(PAUSE_MILLIS);
    }
    LOG.warn("Table '{}' is not empty yet and may be suspended. Sending rows anyway.", table);
  }
}
