package org.questdbsf.spark.driver;

import org.apache.spark.SparkEnv;
import org.questdbsf.Stable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.report.SfEvent;

/**
 * The event handlers on the driver. Each has its own bounded queue and daemon thread, so a slow
 * handler blocks neither queries nor other handlers. A registration never outlives its Spark
 * application. Thread-safe.
 */
@Stable
public final class SfHandlers {
  private SfHandlers() {}

  /**
   * Adds a handler.
   *
   * @param errorsOnly whether it receives {@link SfEvent.Kind#ERROR} only
   * @param capacity the queue size in events, at least 1
   * @throws SfException SPARK_UNSUPPORTED if no Spark application runs in this JVM
   */
  public static SfRegistration add(SfEventHandler handler, boolean errorsOnly, int capacity) {
    String application = application();
    if (application == null) {
      throw new SfException(
          ErrorCode.SPARK_UNSUPPORTED,
          "Cannot add a handler: no Spark application is running in this JVM; create a session"
              + " first.");
    }
    if (capacity < 1) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "A handler's queue capacity must be at least 1, but is " + capacity + ".");
    }
    SfRegistration added = new SfRegistration(handler, errorsOnly, application, capacity);
    DriverJvm.here().handlers.add(added);
    added.start();
    return added;
  }

  /**
   * Like {@link #add}, for Python.
   *
   * @param token passed with each event, so that Python can authenticate the caller
   */
  public static SfRegistration addText(
      SfTextHandler handler, String token, boolean errorsOnly, int capacity) {
    return add(event -> handler.onEvent(token, event.toJson()), errorsOnly, capacity);
  }

  /**
   * Queues the event for all interested handlers; never waits.
   *
   * @return the number of interested handlers
   */
  static int fire(SfEvent event, SfRegistration.OutcomeCounter outcome) {
    String application = application();
    int interested = 0;
    for (SfRegistration one : DriverJvm.here().handlers) {
      if (!one.belongsTo(application)) {
        one.remove();
      } else if (one.wants(event)) {
        one.offer(event, outcome);
        interested++;
      }
    }
    return interested;
  }

  static void fire(SfEvent event) {
    fire(event, SfRegistration.OutcomeCounter.NONE);
  }

  private static String application() {
    return SparkEnv.get() == null ? null : SparkEnv.get().conf().get("spark.app.id", null);
  }
}
