package org.questdbsf.reject;

import java.util.regex.Pattern;

/**
 * How often a running server has refused a frame, as a message states it. Spark passes the failure
 * of a task or a stream only as text, so the driver has to find the count there again.
 */
public record RefusalCount(long refusals, long millis) {
  private static final String FORM = "refused %s times in %s ms";
  private static final Pattern ANY = Pattern.compile(FORM.formatted("\\d+", "\\d+"));

  /** Whether a message has the text of any count. */
  public static boolean isIn(String message) {
    return ANY.matcher(message).find();
  }

  /** The words for a message. */
  public String describe() {
    return FORM.formatted(refusals, millis);
  }
}
