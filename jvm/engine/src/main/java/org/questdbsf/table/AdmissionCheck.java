package org.questdbsf.table;

import java.util.function.Consumer;
import org.questdbsf.net.Endpoint;

/**
 * Decides whether frames may be sent on a connection. One admission check belongs to one send loop.
 */
public interface AdmissionCheck {
  /** Admits every connection. */
  AdmissionCheck ADMIT_ALL = (endpoint, lostAt, notices) -> TableWatch.NONE;

  /**
   * Called by the loop on a new connection, before anything is sent on it. May block for as long as
   * its own requests to the server take.
   *
   * @param lostAt when this loop last lost a connection or failed to make one, in clock
   *     nanoseconds; what was learnt before is void
   * @return the watch for this connection
   * @throws AdmissionDenied if nothing may be sent
   */
  TableWatch admit(Endpoint endpoint, long lostAt, Consumer<String> notices)
      throws AdmissionDenied, InterruptedException;

  /**
   * Whether the producer waits for a server before it makes frames. The loop then connects as if it
   * had some.
   */
  default boolean isAwaited() {
    return false;
  }
}
