/**
 * The input of a write's task with {@code json_column}, which passes the rows of each message to
 * the task's lane.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.json.write;
