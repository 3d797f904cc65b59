/**
 * What the driver observes while a write runs. Each watch passes its findings to a callback.
 *
 * <p>{@code JobWatch} follows a Spark job, and {@code Duplicates} tells what its retries may have
 * duplicated. {@code ServerWatch} and {@code ExecutorProbe} try a server during an outage. {@code
 * LogPositions} and {@code ViewsWait} tell when rows are visible.
 *
 * <p>Must not depend on: the registry in {@code monitor}.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.monitor.watch;
