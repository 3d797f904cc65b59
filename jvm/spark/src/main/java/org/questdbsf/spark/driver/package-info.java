/**
 * The driver's side of a query run: what is checked before a row is sent, and what executors told.
 *
 * <p>Reading order: {@link org.questdbsf.spark.driver.StartCheck} with {@code FirstConnect} (the
 * first attempt to reach a server), {@link org.questdbsf.spark.driver.StreamRules} and {@link
 * org.questdbsf.spark.driver.SparkUse} (what is refused), and {@link
 * org.questdbsf.spark.driver.PlanPreview} (the same for Python, without a write); {@link
 * org.questdbsf.spark.driver.QueryRegistry} (the queries of this driver), {@link
 * org.questdbsf.spark.driver.QueryRun} (one run: its ledger, refreshed before it is shown; {@code
 * SfTable.metrics()} calls it) and {@link org.questdbsf.spark.driver.DriverLedger} (what is known
 * of one); {@link org.questdbsf.spark.driver.BatchRun} (one batch write, with {@code JobFailure}
 * and {@code FailureCause} for why it failed) and {@link org.questdbsf.spark.driver.Overwrite};
 * {@link org.questdbsf.spark.driver.QueryEndListener} and {@link
 * org.questdbsf.spark.driver.GoneExecutors}, which hear of ends; {@link
 * org.questdbsf.spark.driver.SfHandlers} and {@link org.questdbsf.spark.driver.SfRegistration},
 * which tell handlers of users; {@link org.questdbsf.spark.driver.SinkException}, the form that
 * errors have where Spark's callers see them, with their {@code SqlState}. Python calls {@code
 * QueryRegistry}, {@code PlanPreview} and {@code SfHandlers} by name.
 *
 * <p>What this room has once in a JVM is in {@code DriverJvm}.
 *
 * <p>{@link org.questdbsf.spark.driver.SchemaCommand} is a program: the same checks without a
 * query.
 *
 * <p>Threads: each handler has one of its own.
 *
 * <p>Must not depend on: lanes. What they do reaches this room as reports, also in local mode.
 */
package org.questdbsf.spark.driver;
