package org.questdbsf.spark.driver;

import org.questdbsf.Stable;
import org.questdbsf.spark.report.SfEvent;

/**
 * Receives events on the driver; see {@link SfHandlers}. Called for one event at a time on its own
 * thread, so it may be slow, throw, and use Spark.
 */
@FunctionalInterface
@Stable
public interface SfEventHandler {
  /** Called once for each event that was not dropped from the handler's queue. */
  void onEvent(SfEvent event);
}
