package org.questdbsf.spark.report;

import java.io.Serializable;

/**
 * Identifies one run of a query.
 *
 * @param queryId Spark's id of the query or batch write; a stream keeps it when it restarts
 * @param number higher for each run that the driver starts
 */
public record RunId(String queryId, long number) implements Serializable {}
