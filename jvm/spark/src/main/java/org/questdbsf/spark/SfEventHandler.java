package org.questdbsf.spark;

import org.questdbsf.Stable;

/**
 * A handler of the old event type.
 *
 * @deprecated import {@link org.questdbsf.spark.driver.SfEventHandler}
 */
@Deprecated
@FunctionalInterface
@Stable
public interface SfEventHandler {
  /** Receives one event at a time, on the handler's own thread. */
  void onEvent(SfEvent event);
}
