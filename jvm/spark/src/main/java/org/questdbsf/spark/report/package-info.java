/**
 * The metrics and events: what executors report to the driver, and what users see of it. The
 * query's progress is built by {@code QuerySnapshot} in {@code monitor.state}.
 *
 * <p>Reading order: {@link org.questdbsf.spark.report.SfMetric} (the table of metrics) with {@link
 * org.questdbsf.spark.report.MetricValues} and {@link org.questdbsf.spark.report.MetricSum}; {@link
 * org.questdbsf.spark.report.TaskReport}, which carries a {@link
 * org.questdbsf.spark.report.Snapshot} with its {@link org.questdbsf.spark.report.Health} and its
 * {@link org.questdbsf.spark.report.SlotStatus}; the {@link org.questdbsf.spark.report.Verdict};
 * {@link org.questdbsf.spark.report.SfEvent} with {@link org.questdbsf.spark.report.SfErrorEvent}
 * and {@link org.questdbsf.spark.report.WriteSummary}; {@link
 * org.questdbsf.spark.report.SfCustomMetrics} for Spark's SQL tab; {@code StagedStep} and {@code
 * ReadWarning} for staged writes and reads; {@code QueryLabel}, which names a stream in messages.
 *
 * <p>Values only: {@code monitor.executor} counts, {@code monitor.state} aggregates, and this
 * package depends on neither.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.report;
