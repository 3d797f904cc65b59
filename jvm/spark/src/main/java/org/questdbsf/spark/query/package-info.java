/**
 * What Spark's interfaces do not tell a connector about its query.
 *
 * <p>A {@code WriteTarget} gets its {@link org.questdbsf.spark.query.WritePlan} from the extension,
 * or else from {@code PlanLookup}. {@code StreamPlan} describes a stream, with the {@code
 * Dependencies} among its columns, and {@code BatchResults} follows its results through {@code
 * foreachBatch}. {@code Lineage} and {@code ColumnOrigin} find each {@code QuestDbRead} that rows
 * come from. {@code Randomness}, {@code StableKeys} and {@code OtherRun} say what a second run may
 * change.
 *
 * <p>{@code GatherRule} and {@code OwnShuffle} handle the connector's own shuffles, and {@code
 * MultiInsert} orders the writes of one statement.
 *
 * <p>The rules of {@code internals} apply.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.query;
