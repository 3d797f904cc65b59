package org.questdbsf.spark.report;

import java.io.Serializable;

/**
 * Identifies the task that wrote some rows.
 *
 * @param queryId Spark's id of the query, or of the batch write
 * @param batch the micro-batch, −1 in a batch write
 * @param partition the partition, from 0
 */
public record TaskRef(String queryId, long batch, int partition) implements Serializable {}
