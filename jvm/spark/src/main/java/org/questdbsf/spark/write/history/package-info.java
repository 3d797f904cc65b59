/**
 * What a stream's checkpoint knows about earlier attempts of a micro-batch.
 *
 * <p>{@link org.questdbsf.spark.write.history.CommitHistory} tells an exactly-once append whether
 * it may be a repeat. {@code OutcomeAlerts} keeps the questions that only the user can answer.
 *
 * <p>Must not depend on: Spark, or the driver's state.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.history;
