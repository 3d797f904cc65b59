package org.questdbsf.spark.plan;

import org.questdbsf.config.SenderConfig;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.table.RetentionFloor;
import org.questdbsf.table.TableSpec.OnMissingTable;

/** Builds the settings that a driver with one task slot would send, without asking a server. */
public final class Planned {
  private Planned() {}

  public static LaneSettings settings(
      SfOptions options,
      RowPlan plan,
      boolean streaming,
      String queryId,
      String senderId,
      OnMissingTable onMissing) {
    SenderConfig config = SenderSettings.of(options, streaming, senderId, 1);
    return new LaneSettings(
        options, config, plan, streaming, queryId, senderId, onMissing, RetentionFloor.NONE, false);
  }
}
