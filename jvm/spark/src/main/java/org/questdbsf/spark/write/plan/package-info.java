/**
 * The write plan: derived from options and schema before the first row, and sent to the executors.
 *
 * <p>Reading order: {@link org.questdbsf.spark.write.plan.FlatSchema} (structs and names) and
 * {@code ImpliedOptions}; {@link org.questdbsf.spark.write.plan.SchemaCheck} with {@code
 * TypeChoice}, {@link org.questdbsf.spark.write.plan.SparkType} and {@link
 * org.questdbsf.convert.ColumnType}; its result {@link org.questdbsf.spark.write.plan.RowPlan},
 * with a {@code ColumnPlan} per column; {@link org.questdbsf.spark.write.plan.SenderSettings} (the
 * sink's options as the engine's); {@link org.questdbsf.spark.write.plan.LaneSettings}, which holds
 * all of it; {@code TaskSlots} (how many tasks run at once on an executor).
 *
 * <p>{@link org.questdbsf.spark.write.plan.TypesToRecord} says which new columns get a recorded
 * type, and {@link org.questdbsf.spark.write.plan.RecordedColumns} fits a plan to those that have
 * one. {@code TextColumns} finds the columns that a table stores as text.
 *
 * <p>{@code Route} says how the rows reach their table. It follows from {@code ExactWrites} and
 * {@code TxnOptions}.
 *
 * <p>To support another Spark type, change {@code SparkType} and {@code TypeChoice} here, {@code
 * write.encode.FieldWriters}, and {@code read.ReadSchema}.
 *
 * <p>{@code ConversionAdvice} names the conversion for a refused column. {@code Moves} recognizes a
 * restart with another address or login. {@code RowGuards} has the checks that are left to tasks.
 *
 * <p>Must not depend on: lanes, or the running of a write.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.plan;
