package org.questdbsf.spark.write;

import java.util.List;
import java.util.LongSummaryStatistics;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.report.TaskReport;
import org.slf4j.Logger;

/** Advises fewer tasks for a batch whose rows reached QuestDB in many small transactions. */
final class TinyTasks {
  private static final Logger LOG = EscapingLogger.of(TinyTasks.class);
  private static final int MANY_TASKS = 32;
  private static final int FEW_ROWS = 500;

  private TinyTasks() {}

  /** Logs the advice once for each target. A task without rows costs the server nothing. */
  static void advise(SfOptions options, List<TaskReport> reports) {
    LongSummaryStatistics rows =
        reports.stream().mapToLong(r -> r.output().rows()).filter(n -> n > 0).summaryStatistics();
    if (rows.getCount() >= MANY_TASKS
        && rows.getAverage() < FEW_ROWS
        && EngineContext.shared().warnOnce().isFirst(TinyTasks.class, options.target())) {
      LOG.warn(
          "{} tasks wrote only {} rows to {}. Each task is a transaction in QuestDB, so fewer are"
              + " faster. Call coalesce(2) before the write, or lower spark.sql.shuffle.partitions;"
              + " a stream keeps that setting in its checkpoint. See `questdb-sf manual"
              + " performance`.",
          rows.getCount(),
          rows.getSum(),
          options.target());
    }
  }
}
