package org.questdbsf.net;

import java.io.Serializable;

/**
 * The connections that an application may open to one server. One is the driver's, which takes a
 * second for SQL if one is left over or the budget is ample. The executors get equal shares of the
 * rest: one connection for SQL, and WebSockets.
 */
public record ConnectionBudget(int maxConnections, int executors) implements Serializable {
  /** Three quarters of what a server accepts by default. */
  public static final int DEFAULT = ConnectionLimit.DEFAULT * 3 / 4;

  private static final int AMPLE_SHARE = 16;

  /** The driver's commit of held rows opens a WebSocket, and a connection for its lookups. */
  private static final int FOR_COMMIT = 2;

  /** The WebSockets of one executor. They leave room for the driver's commit, if they can. */
  public int webSockets() {
    return Math.max(1, shareOf(maxConnections - FOR_COMMIT) - 1);
  }

  /**
   * The WebSockets that the driver may keep open for the groups of its appends. An eighth of the
   * budget is left to the application's other writes.
   *
   * @param writers how many tasks of a write may run at once
   */
  public int forGroups(int writers) {
    int ofExecutors = executors + Math.min(writers, executors * webSockets());
    return Math.max(0, maxConnections - maxConnections / 8 - ofExecutors - FOR_COMMIT - 1);
  }

  /** Whether the budget is too small for all executors to be connected at once. */
  public boolean isScarce() {
    return shareOf(maxConnections) < 2;
  }

  /** Whether the driver may keep a connection for SQL. */
  public boolean hasSpare() {
    int each = (maxConnections - 1) / Math.max(1, executors);
    return each >= AMPLE_SHARE || each > 1 && (maxConnections - 1) % Math.max(1, executors) > 0;
  }

  private int shareOf(int connections) {
    return (connections - (hasSpare() ? 2 : 1)) / Math.max(1, executors);
  }
}
