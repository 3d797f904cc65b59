package org.questdbsf.spark.driver;

/** Like {@link SfEventHandler}, for Python: a single call carries the whole event. */
@FunctionalInterface
public interface SfTextHandler {
  /**
   * Called once for each event that was not dropped from the handler's queue.
   *
   * @param token the registration's token, which proves that this JVM is the caller
   * @param json the result of {@code SfEvent.toJson}
   */
  void onEvent(String token, String json);
}
