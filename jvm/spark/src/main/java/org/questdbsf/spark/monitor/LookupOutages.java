package org.questdbsf.spark.monitor;

import java.util.UUID;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.query.PlanLookup;
import org.questdbsf.spark.report.OutageCause;

/** Tells the handlers of a write that an outage has ended while the catalog looked up its table. */
public final class LookupOutages {
  private LookupOutages() {}

  /** Takes any error of such a lookup. The write has no id yet, so it gets one here. */
  public static void report(String table, RuntimeException error) {
    if (error instanceof SinkException own
        && OutageCause.isOutage(own.error())
        && !PlanLookup.explains()) {
      String writeId = UUID.randomUUID().toString();
      String cause = own.error().getMessage();
      QueryRegistry.shared()
          .loop
          .await(state -> state.outageErrors().lookupFailed(writeId, table, cause));
    }
  }
}
