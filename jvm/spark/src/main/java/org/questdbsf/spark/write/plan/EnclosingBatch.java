package org.questdbsf.spark.write.plan;

import java.io.Serializable;
import java.util.UUID;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/**
 * The micro-batch whose {@code foreachBatch} makes a write.
 *
 * @param runId changes when the stream restarts; null if it is unknown
 */
public record EnclosingBatch(String streamId, long number, UUID runId) implements Serializable {

  /**
   * Stands for the query's id in the row ids of a write in {@code foreachBatch}. A checkpoint may
   * be resumed by a later release, so this must never change.
   */
  public static String idOwner(String streamId, SfOptions options) {
    return streamId + options.text(SfOption.SENDER_ID).map(name -> "/" + name).orElse("");
  }
}
