package org.questdbsf.spark;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.function.Executable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.error.SinkException;

/** Asserts that an action throws our exception with the expected message. */
public final class Errors {
  private Errors() {}

  public static SfException of(ErrorCode code, Executable action, String... words) {
    SfException e = within(assertThrows(RuntimeException.class, action));
    assertEquals(code, e.code(), e.getMessage());
    says(e.getMessage(), words);
    return e;
  }

  public static void says(String message, String... words) {
    for (String word : words) {
      assertTrue(message.contains(word), "'" + word + "' is not in: " + message);
    }
  }

  /** Our exception among the causes of what Spark throws. */
  static SfException within(Throwable thrown) {
    for (Throwable t = thrown; t != null; t = t.getCause()) {
      if (t instanceof SfException ours) {
        return ours;
      }
      if (t instanceof SinkException ours) {
        return ours.error();
      }
    }
    throw new AssertionError("no SfException among the causes", thrown);
  }
}
