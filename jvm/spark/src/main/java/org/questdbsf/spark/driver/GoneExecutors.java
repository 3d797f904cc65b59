package org.questdbsf.spark.driver;

import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;

/** Listens for removed executors, which send no further reports. One per application. */
public final class GoneExecutors extends SparkListener {
  private GoneExecutors() {}

  public static void listen(SparkContext context) {
    if (DriverJvm.here().listening.add(context)) {
      context.addSparkListener(new GoneExecutors());
    }
  }

  @Override
  public void onExecutorRemoved(SparkListenerExecutorRemoved removed) {
    QueryRegistry.gone(removed.executorId());
  }
}
