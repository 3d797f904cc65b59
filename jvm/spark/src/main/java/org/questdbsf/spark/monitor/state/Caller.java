package org.questdbsf.spark.monitor.state;

/**
 * Identifies who has made a write, or who waits for written rows with {@code await_visible}.
 * Clients of Spark Connect share a driver, and each waits only for its own writes.
 *
 * @param client numbers a session of Spark Connect; 0 for {@link #APPLICATION}
 */
public record Caller(long client) {
  /** The driver's own program, with all its sessions. */
  public static final Caller APPLICATION = new Caller(0);

  /** Whether this caller's {@code await_visible} waits for the batch writes of a writer. */
  boolean covers(Caller writer) {
    return equals(APPLICATION) || equals(writer);
  }
}
