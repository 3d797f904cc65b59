/**
 * Measures the pools of an executor, and reports them to the driver.
 *
 * <p>{@link org.questdbsf.spark.monitor.executor.MeteredPool} measures a pool, with its {@code
 * PoolHealth}. {@code ReportedPools} lists the pools and has their totals. {@code Reporter} builds
 * a run's report from its {@code CounterSeries} with a {@code SnapshotReader}, and {@code
 * ReportPublisher} sends reports between commits.
 *
 * <p>Must not depend on: the driver's state, or {@code store}, whose rows it sees as a {@code
 * Backlog}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.monitor.executor;
