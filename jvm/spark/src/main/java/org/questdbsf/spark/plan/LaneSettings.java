package org.questdbsf.spark.plan;

import java.io.Serializable;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.table.RetentionFloor;
import org.questdbsf.table.TableSpec;
import org.questdbsf.table.TableSpec.OnMissingTable;

/**
 * The settings that a task needs to borrow a lane. Sent to the executors.
 *
 * @param options the options of the query
 * @param config the engine's settings as the driver validated them; lanes use {@link #senderConfig}
 * @param plan how rows are written
 * @param streaming false for a batch write
 * @param queryId Spark's id of the query, for names and messages
 * @param run higher for each run that the driver starts, so also after a restart of a stream
 * @param senderId family of the slots
 * @param onMissing what lanes do if a table is missing
 * @param ttlFloorMicros oldest time that the table's TTL kept when the query started; {@code
 *     RetentionFloor.NONE} if there is none or it is not known
 * @param emptied whether the table was emptied for this write
 */
public record LaneSettings(
    SfOptions options,
    SenderConfig config,
    RowPlan plan,
    boolean streaming,
    String queryId,
    long run,
    String senderId,
    OnMissingTable onMissing,
    long ttlFloorMicros,
    boolean emptied)
    implements Serializable {

  /**
   * The key under which tasks share lanes: those of one streaming query, or of batch writes with
   * the same options. An overwrite gets its own lanes, because earlier lanes hold a TTL floor based
   * on the table's old rows. Contains secrets; never display it.
   */
  public String identity() {
    String owner = streaming || emptied ? queryId : options.commitOn().onDisk() ? senderId : "";
    return streaming + "|" + owner + "|" + options.identity() + "|" + onMissing + "|" + plan;
  }

  /** Returns these settings for a truncated table, whose old TTL floor no longer applies. */
  public LaneSettings forEmptied() {
    return new LaneSettings(
        options,
        config,
        plan,
        streaming,
        queryId,
        run,
        senderId,
        onMissing,
        RetentionFloor.NONE,
        true);
  }

  /** The engine's settings, with segments sized for this executor's number of lanes. */
  public SenderConfig senderConfig(int lanes) {
    long segment = SenderSettings.segmentBytes(options, config.totalBytes(), lanes);
    return config.with(ConnectKey.SF_MAX_SEGMENT_BYTES, Long.toString(segment));
  }

  /** The requirements on a table for these rows. */
  public TableSpec table(String name) {
    return SenderSettings.table(options, plan, name, onMissing);
  }

  @Override
  public String toString() {
    return "LaneSettings[" + options + ", sender_id=" + senderId + ", query=" + queryId + "]";
  }
}
