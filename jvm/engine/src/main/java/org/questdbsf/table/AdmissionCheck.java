package org.questdbsf.table;

import java.util.function.Consumer;
import org.questdbsf.net.Endpoint;

/**
 * Decides whether frames may be sent on a connection. One admission check belongs to one send loop,
 * which calls {@link #admit} on its own thread after each connect, before the first frame.
 */
public interface AdmissionCheck {
  /** Admits every connection. */
  AdmissionCheck ADMIT_ALL = endpoint -> {};

  /**
   * Called on a new connection before anything is sent on it. May block for as long as its own
   * requests to the server take.
   *
   * @throws AdmissionDenied if nothing may be sent
   */
  void admit(Endpoint endpoint) throws AdmissionDenied, InterruptedException;

  /**
   * As {@link #admit(Endpoint)}, but may use what other loops have recently learnt.
   *
   * @param lostAt when this loop last lost a connection or failed to make one, in clock
   *     nanoseconds; what was learnt before is void
   */
  default void admit(Endpoint endpoint, long lostAt) throws AdmissionDenied, InterruptedException {
    admit(endpoint);
  }

  /** The result of a table lookup. */
  enum LookupResult {
    /** All tables are unchanged. */
    SAME,
    /**
     * At least one table was replaced since this connection first wrote to it. Further frames need
     * a new connection: the server may lose rows sent through one that wrote to the old table.
     */
    REPLACED,
    /**
     * The tables are the same, but a column was removed or has another type. Sent frames are safe.
     * Further frames need a new connection: the server applies the next one to the old columns.
     */
    ALTERED,
    /** The lookup was inconclusive. */
    UNKNOWN
  }

  /**
   * Checks new requirements on an admitted connection after {@link #version} has increased. Earlier
   * checks on this connection need not be repeated.
   *
   * @return whether a table that was checked before has been replaced
   * @throws AdmissionDenied if nothing more may be sent
   */
  default LookupResult admitMore(Endpoint endpoint) throws AdmissionDenied, InterruptedException {
    admit(endpoint);
    return LookupResult.SAME;
  }

  /** Watches the admitted tables for changes. */
  default TableWatch watch() {
    return TableWatch.NONE;
  }

  /** Returns the schema match for an admitted table's frames, or null to send them unconverted. */
  default SchemaMatch match(Endpoint endpoint, String table) {
    return null;
  }

  /** Sets the listener for notices. Called once, before the first {@link #admit}. */
  default void onNotice(Consumer<String> listener) {}

  /**
   * Returns a counter that increases when {@link #admit} or {@link #admitMore} has new requirements
   * to check. Any thread. Must be cheap: the loop reads it before each frame.
   */
  default long version() {
    return 0;
  }
}
