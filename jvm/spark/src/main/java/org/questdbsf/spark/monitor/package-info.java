/**
 * Follows the writes of an application on the driver, and brings their events to {@code
 * monitor.state}.
 *
 * <p>To add a metric, declare it in {@code report.SfMetric}, and run {@code make reference}. Count
 * it in {@code SenderCounters} and {@code Lane.addTo} for a sender, in {@code SfDataWriter.counts}
 * and {@code TaskReport.Output} for a task, or with {@code DriverState.counted} on the driver. To
 * show it in the SQL tab, give it a label, and add it to {@code report.SfCustomMetrics}.
 *
 * <p>{@link org.questdbsf.spark.monitor.QueryRegistry} with its {@code DriverLoop} is the way to
 * the state. A write reports through its {@code WriteRun}, and waits out an outage in the {@code
 * OutageGate}. {@code StreamWatch} follows a stream, with {@code SlotLookout} and {@code LastRows}.
 * {@code VisibilityWait} is {@code await_visible}. The {@code HandlerList} has a {@code
 * HandlerQueue} for each of the user's handlers. Python calls {@code QueryRegistry} and {@code
 * VisibilityWait} by name.
 *
 * <p>Threads: the loop has one, and so has each handler, each watched server, and each stream with
 * {@code sf_dir} on a cluster.
 *
 * <p>Must not depend on: lanes. This package sees only their reports, even in local mode.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.monitor;
