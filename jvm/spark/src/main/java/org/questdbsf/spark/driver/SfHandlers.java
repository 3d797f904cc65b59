package org.questdbsf.spark.driver;

import org.questdbsf.Stable;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.report.ReadWarning;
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
   * <p>An outage that ends a write causes one {@link SfEvent.Kind#ERROR}, with the category {@code
   * OUTAGE}. An outage that the write survives causes only {@link SfEvent.Kind#HEALTH} events, one
   * for each change of the write's health.
   *
   * @param errorsOnly whether it receives {@link SfEvent.Kind#ERROR} only
   * @param capacity the queue size in events, at least 1
   * @throws SfException SPARK_UNSUPPORTED if no Spark application runs in this JVM
   */
  public static SfRegistration add(SfEventHandler handler, boolean errorsOnly, int capacity) {
    ReadWarning.sendThrough(QueryRegistry.shared()::receive); // the application may never write
    return new SfRegistration(
        QueryRegistry.shared().handlers().add(handler::onEvent, errorsOnly, capacity));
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
}
