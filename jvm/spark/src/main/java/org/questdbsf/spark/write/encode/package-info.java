/**
 * Encodes Spark's rows as columns of a {@code TableBlock}. To support a new type, see {@code
 * write.plan} first. The hot path: code here runs once for each value.
 *
 * <p>Reading order: {@link org.questdbsf.spark.write.encode.RowEncoder} with {@link
 * org.questdbsf.spark.write.encode.RowFault}; {@code FieldWriters}, which reads each column for its
 * {@code ColumnConverter}; {@code TimeWriters} with {@code internals.NanosTimestamps}, {@code
 * ArrayWriter}, {@link org.questdbsf.spark.write.encode.JsonText}; {@link
 * org.questdbsf.spark.write.encode.DesignatedRange}, which checks designated timestamps; {@link
 * org.questdbsf.spark.write.encode.RowRun}, which collects rows so that they can be encoded by
 * column.
 *
 * <p>Must not depend on: anything that knows where a block goes (a lane, a sender, a slot).
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.encode;
