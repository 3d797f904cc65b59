package org.questdbsf.spark.write.start;

import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.StreamPlan;

/** Runs the checks of a stream's first micro-batch before the catalog creates its table. */
public final class StreamRehearsal {
  private StreamRehearsal() {}

  /** Throws if the stream would be refused. Creates nothing. */
  public static void run(SfOptions options, LogicalWriteInfo info, StreamPlan stream)
      throws InterruptedException {
    SparkRules.check(options, stream);
    if (!HiddenTime.isServers(options.text(SfOption.TIMESTAMP))) { // which the sink cannot plan
      new DryRun(options, info.schema(), true, info.queryId()).rehearse();
    } else if (options.on(SfOption.EXACTLY_ONCE) || options.on(SfOption.REQUIRE_DEDUP)) {
      // Keys need the rows' own time.
      OptionRules.requireTimestamp(options.without(SfOption.TIMESTAMP));
    }
  }
}
