package org.questdbsf.spark.write.start;

import javax.annotation.Nullable;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.exact.AppendKey;
import org.questdbsf.exact.MarkerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.ExactWrites;
import org.questdbsf.spark.write.plan.TxnOptions;
import org.slf4j.Logger;

/** What an exactly-once append asks of the marker tables before its tasks start. */
final class MarkerCheck {
  private static final Logger LOG = EscapingLogger.of(MarkerCheck.class);

  private MarkerCheck() {}

  /**
   * Creates the marker tables if the write will need them, or rejects a user who may not. Any
   * passing failure is left to the commit.
   *
   * @param table null if it is missing, or if the user may not look it up
   */
  static void run(
      SfOptions options,
      SqlOverHttp sql,
      Endpoint host,
      @Nullable TableDescription table,
      boolean isMissing)
      throws InterruptedException {
    boolean needsMarkers =
        table != null
            ? table.dedupKeys().isEmpty()
            : (!isMissing || options.mayCreateTable()) && !options.isSet(SfOption.DEDUP_KEYS);
    try {
      if (needsMarkers && ExactWrites.apply(options)) {
        MarkerTables.prepare(sql, host);
      }
    } catch (SqlFailure e) {
      MarkerTables.requireAllowed(options.target(), e);
      LOG.debug("Cannot prepare the marker tables yet.", e);
    }
  }

  /** Whether the write's {@code txnVersion} is stored in a table whose TTL may have removed it. */
  static boolean mayHaveExpired(
      SfOptions options, SqlOverHttp sql, Endpoint host, @Nullable TableDescription table)
      throws InterruptedException {
    if (table == null || table.ttl().isEmpty() || !options.isSet(SfOption.TXN_VERSION)) {
      return false;
    }
    AppendKey key =
        AppendKey.PLAIN.withVersion(options.get(SfOption.TXN_APP_ID), TxnOptions.version(options));
    try {
      return MarkerTables.hasCommitted(sql, host, key, table.name());
    } catch (SqlFailure e) {
      LOG.debug("Cannot look txnVersion={} up yet.", key.batch(), e);
      return false;
    }
  }
}
