/**
 * The driver's side of a query run: checks before the first row, and the executors' reports.
 *
 * <p>Reading order: {@link org.questdbsf.spark.driver.StartCheck} with {@code ConnectRefusal} (the
 * first attempt to reach a server), {@link org.questdbsf.spark.driver.SparkRules} (unsupported
 * uses), and {@link org.questdbsf.spark.driver.PlanPreview} (the same for Python, without a write);
 * {@link org.questdbsf.spark.driver.QueryRegistry} (the queries of this driver), {@link
 * org.questdbsf.spark.driver.WriteRun} (one run: its settings and its ledger) and {@link
 * org.questdbsf.spark.driver.DriverLedger} (its counters and its verdict, with the {@code Backlog}
 * behind {@code undelivered_rows}, the {@code Diagnosis}, the words of {@code Advice} and the
 * {@code Announcer}), which {@code RunViews} turns into a {@link
 * org.questdbsf.spark.driver.WriteView}; {@code StreamWatch} (a stream's end, its reads, its {@code
 * SlotLookout} and its {@code StreamLedger}) and {@code LastRows}; {@link
 * org.questdbsf.spark.driver.SfDelivery} with its {@code VisibilityWait}; {@link
 * org.questdbsf.spark.driver.BatchJob} (the job of a batch write, with {@code FailureCause} for why
 * it failed); {@link org.questdbsf.spark.driver.SfHandlers}, {@code HandlerList} and {@link
 * org.questdbsf.spark.driver.SfRegistration}, which call users' handlers; {@link
 * org.questdbsf.spark.driver.SinkException}, errors as Spark's callers see them. Python calls
 * {@code QueryRegistry}, {@code PlanPreview}, {@code VisibilityWait} and {@code SfHandlers} by
 * name.
 *
 * <p>All state that outlives a run is in the {@code QueryRegistry}.
 *
 * <p>{@link org.questdbsf.spark.driver.SchemaCommand} is a program: the same checks without a
 * query.
 *
 * <p>Threads: each handler has one of its own, and so has a lookout while it asks executors.
 *
 * <p>Must not depend on: lanes. This package sees only their reports, even in local mode.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.driver;
