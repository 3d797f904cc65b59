package org.questdbsf.spark.write.start;

import java.util.Optional;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.HostRound;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.internals.Streams;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.QueryLabel;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.slf4j.Logger;

/** Logs the start of a write that has passed its {@link StartCheck}. */
final class StartLog {
  private static final Logger LOG = EscapingLogger.of(StartLog.class);

  private StartLog() {}

  /**
   * Takes the outage to warn of. The state logs that of a {@code foreachBatch}, but learns of a
   * staged write only after its wait.
   */
  static void log(LaneSettings write, FlatSchema flat, Optional<HostRound> outage) {
    SfOptions options = write.options();
    boolean streaming = write.streaming();
    outage.ifPresent(failures ->
        WarningLog.warn(
            LOG,
            WarningCode.SERVER_UNAVAILABLE,
            "No server was reached at the start: {}. The {} continues and {}. Try: questdb-sf check"
                + " {}",
            failures.describe(),
            streaming ? "stream" : "batch write",
            options.commitOn().onDisk()
                ? "its rows wait in " + options.get(SfOption.SF_DIR)
                : "waits for the server",
            write.config().endpoints().get(0)));
    LOG.info(
        "{} {} to {} at {}. {}",
        streaming ? "Query" : "Batch write",
        QueryLabel.of(streaming ? Streams.name(write.queryId()) : null, write.queryId()),
        options.target(),
        write.config().endpoints(),
        options.commitOn().describe());
    LOG.info("Columns: {}", write.plan().describe());
    if (!flat.renamed().isEmpty()) {
      LOG.info("Renamed columns: {}", flat.renamed());
    }
  }
}
