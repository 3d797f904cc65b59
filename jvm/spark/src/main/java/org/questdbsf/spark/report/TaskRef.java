package org.questdbsf.spark.report;

import java.io.Serializable;

/**
 * Identifies the task that wrote some rows.
 *
 * @param queryId Spark's id of the query, or of the batch write
 * @param batch the micro-batch, −1 in a batch write
 * @param partition the partition, from 0
 * @param attempt names the dead letters of this attempt; null without {@code dead_letter_dir}
 */
public record TaskRef(String queryId, long batch, int partition, String attempt)
    implements Serializable {

  /** A task without dead letters. */
  public TaskRef(String queryId, long batch, int partition) {
    this(queryId, batch, partition, null);
  }

  @Override
  public String toString() {
    return "TaskRef[queryId=%s, batch=%s, partition=%s]".formatted(queryId, batch, partition);
  }
}
