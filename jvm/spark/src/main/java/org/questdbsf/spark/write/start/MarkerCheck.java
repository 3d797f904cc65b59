package org.questdbsf.spark.write.start;

import javax.annotation.Nullable;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.exact.MarkerTables;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.spark.options.ExactWrites;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.slf4j.Logger;

/** Rejects an exactly-once append at its start if its user cannot have marker tables. */
final class MarkerCheck {
  private static final Logger LOG = EscapingLogger.of(MarkerCheck.class);

  private MarkerCheck() {}

  /**
   * Creates the marker tables if the write will need them. Any passing failure is left to the
   * commit.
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
      if (MarkerTables.isForbidden(e)) {
        throw MarkerTables.unavailable(options.target(), e.describe());
      }
      LOG.debug("Cannot prepare the marker tables yet.", e);
    }
  }

  /**
   * Reads what the markers of a batch write will say about its table. Call it after the start's own
   * changes to the table. Any failure is left to the commit.
   */
  static void countAhead(SfOptions options, SqlOverHttp sql, Endpoint host, TableDescription table)
      throws InterruptedException {
    try {
      if (table.dedupKeys().isEmpty() && ExactWrites.apply(options)) {
        MarkerTables.countAhead(sql, host, table.name());
      }
    } catch (SqlFailure e) {
      LOG.debug("Cannot count the table's statements yet.", e);
    }
  }
}
