/**
 * The driver's side of a write: checks before the first row, and all input and output of the state
 * in {@code org.questdbsf.spark.state}.
 *
 * <p>Reading order: {@link org.questdbsf.spark.driver.StartCheck} with {@code ConnectRefusal},
 * {@code SparkRules} and {@code ForeachBatchRules} (the checks), and {@code PlanPreview} and {@code
 * SchemaCommand} (the same without a write); {@link org.questdbsf.spark.driver.SfTables} with its
 * {@code TablePreparation}; {@link org.questdbsf.spark.driver.QueryRegistry} with its {@code
 * DriverLoop} (the way to the state); {@code WriteRun}, {@code BatchJob} and {@code OutageGate}
 * (the events of a write); {@code StagedRun} with its {@code StoppableCommit} and {@code StepLog}
 * (the steps and the end of a staged write); {@code JobWatch}, {@code Duplicates} and {@code
 * DuplicateCheck} (what retries may have duplicated); {@code RowIdClaims} (the writes of a {@code
 * foreachBatch}); {@code StreamWatch} with {@code SlotLookout} and {@code LastRows} (the events of
 * a stream); {@link org.questdbsf.spark.driver.SfDelivery} with its {@code VisibilityWait}; {@link
 * org.questdbsf.spark.driver.SfHandlers} (users' handlers); {@code SinkException} (errors as
 * Spark's callers see them). Python calls {@code QueryRegistry}, {@code PlanPreview}, {@code
 * SfTables}, {@code VisibilityWait} and {@code SfHandlers} by name.
 *
 * <p>Threads: the loop has one, and so has each handler, each watched server, each staged write,
 * and each stream with {@code sf_dir} on a cluster.
 *
 * <p>Must not depend on: lanes. This package sees only their reports, even in local mode.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.driver;
