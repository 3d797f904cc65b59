package org.questdbsf.spark;

import org.questdbsf.Stable;

/**
 * Adds event handlers that use the old event types.
 *
 * @deprecated import {@link org.questdbsf.spark.driver.SfHandlers}
 */
@Deprecated
@Stable
public final class SfHandlers {
  private SfHandlers() {}

  /**
   * As {@link org.questdbsf.spark.driver.SfHandlers#add}, for the kinds in {@link SfEvent.Kind}.
   */
  public static SfRegistration add(SfEventHandler handler, boolean errorsOnly, int capacity) {
    return new SfRegistration(
        org.questdbsf.spark.driver.SfHandlers.add(
            event -> SfEvent.of(event).ifPresent(handler::onEvent), errorsOnly, capacity));
  }
}
