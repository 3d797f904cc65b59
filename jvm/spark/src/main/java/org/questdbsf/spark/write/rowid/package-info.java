/**
 * The values of {@code sf_row_id}, by which a repeated micro-batch replaces its own rows. A later
 * release may resume a checkpoint, so the id that a row gets must never change.
 *
 * <p>{@code IdColumns} says what part each column has in an id, and {@code RandomColumns} which
 * columns a retry may change. On the driver, {@link org.questdbsf.spark.write.rowid.RowIdOrder}
 * chooses the shuffle and the sort. In a task, {@code OrderedWriter} checks that order and
 * completes it with a {@code TieHash}, and {@link org.questdbsf.spark.write.rowid.RowIds} then
 * numbers the rows. {@code NullIds} serves the writes that have no such order, and {@code
 * NullKafkaKeys} the tables whose rows Kafka identifies instead.
 *
 * <p>Must not depend on: lanes, or {@code write}, which puts these parts together.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.rowid;
