package org.questdbsf.admission;

import java.time.Instant;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.questdbsf.error.CauseKind;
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
   * Receives the ring's watermark, before any other call.
   *
   * @param isReleased tells the producer whether an acknowledged frame can never be sent again
   */
  default void trackWatermark(LongSupplier ackedFsn, LongPredicate isReleased) {}

  /**
   * Learns that a table's rows wait until this frame is acknowledged. Call it before the frame can
   * be sent. One lookup covers all tables that wait, so a flush should announce its tables first.
   *
   * @param oldestMicros their earliest designated time; the smallest long if that is unknown
   */
  default void expect(String table, long fsn, long oldestMicros) {}

  /**
   * Why the producer waits for a server before it makes frames, or null if it does not. The loop
   * then connects as if it had some.
   */
  default Wait awaited() {
    return null;
  }

  /** Whether the rows for a table were written with {@code record_types=off}. Any thread. */
  default boolean ignoresRecord(String table) {
    return false;
  }

  /** The failure of a producer's lookup, and when it first failed. */
  record Wait(Instant since, String cause, CauseKind causeKind) {}
}
