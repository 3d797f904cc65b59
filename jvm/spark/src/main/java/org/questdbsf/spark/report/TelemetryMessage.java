package org.questdbsf.spark.report;

import java.io.Serializable;

/**
 * An executor's report about a query, sent to the driver between commits.
 *
 * @param queryId Spark's id of the query that used the pool last
 */
public record TelemetryMessage(String queryId, TaskReport report) implements Serializable {}
