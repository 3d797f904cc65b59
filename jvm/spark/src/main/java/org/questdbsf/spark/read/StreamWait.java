package org.questdbsf.spark.read;

import org.apache.spark.sql.SparkSession;
import org.questdbsf.net.HostRound;
import org.questdbsf.net.Retry;
import org.questdbsf.spark.internals.Streams;

/**
 * Ends a micro-batch's wait for a server when its stream has been stopped. That wait has no limit,
 * and Spark interrupts it only once. User code can swallow that interrupt, and Spark's own thread
 * class ignores an attempt to restore it while the first is still being delivered.
 *
 * @param reader the only thread to interrupt; a commit on another one has a grace period
 */
record StreamWait(String stream, Thread reader, Retry.Observer reports) implements Retry.Observer {
  @Override
  public void waits(HostRound round, long waitedMillis, long limitMillis) {
    reports.waits(round, waitedMillis, limitMillis);
    if (reader.equals(Thread.currentThread()) && isStopped()) {
      reader.interrupt();
    }
  }

  private boolean isStopped() {
    return Streams.find(SparkSession.active(), stream).filter(one -> !one.isActive()).isPresent();
  }

  @Override
  public void ended() {
    reports.ended();
  }
}
