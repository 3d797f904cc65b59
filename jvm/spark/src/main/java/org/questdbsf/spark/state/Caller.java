package org.questdbsf.spark.state;

/**
 * Who has made a write, or waits for a write's rows.
 *
 * @param client numbers a session of Spark Connect
 */
public record Caller(long client) {
  /** The driver's own program, with all its sessions. */
  public static final Caller APPLICATION = new Caller(0);

  /** Whether this caller's {@code await_visible} waits for the batch writes of a writer. */
  boolean covers(Caller writer) {
    return equals(APPLICATION) || equals(writer);
  }
}
