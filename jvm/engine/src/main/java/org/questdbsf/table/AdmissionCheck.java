package org.questdbsf.table;

import java.util.function.Consumer;
import org.questdbsf.net.Endpoint;

/**
 * Decides whether frames may be sent on a connection. One admission check belongs to one send loop,
 * which calls {@link #admit} on its own thread after each connect, before the first frame.
 */
public interface AdmissionCheck {
  /** Lets everything through. */
  AdmissionCheck ADMIT_ALL =
      new AdmissionCheck() {
        @Override
        public void admit(Endpoint endpoint) {}

        @Override
        public long version() {
          return 0;
        }
      };

  /**
   * Called on a new connection before anything is sent on it. May block for as long as its own
   * requests to the server take.
   *
   * @throws AdmissionDenied if nothing may be sent
   */
  void admit(Endpoint endpoint) throws AdmissionDenied, InterruptedException;

  /** The result of a table lookup. */
  enum LookResult {
    /** All tables are unchanged. */
    SAME,
    /**
     * At least one table was replaced or altered since this connection first wrote to it. Further
     * frames need a new connection: the server loses rows sent through one that wrote to the old
     * table.
     */
    REPLACED,
    /** The server did not say. */
    UNKNOWN
  }

  /**
   * Called on a connection that was admitted, when {@link #version} has grown since: what was
   * checked on this connection need not be checked again.
   *
   * @return whether a table that was checked before has been replaced
   * @throws AdmissionDenied if nothing more may be sent
   */
  default LookResult admitMore(Endpoint endpoint) throws AdmissionDenied, InterruptedException {
    admit(endpoint);
    return LookResult.SAME;
  }

  /**
   * Called when an acknowledgement does not account for a table's rows: the table was replaced, or
   * the server lost the rows in another way. Loop's thread only.
   */
  default void unproven(Endpoint endpoint, String table) {}

  /** Whether {@link #admitAgain} can verify the identity of all tables on this server. */
  default boolean identifiesTables(Endpoint endpoint) {
    return false;
  }

  /**
   * Whether {@link #admitAgain} should be called before the next frame. The loop's thread, before
   * each frame; cheap.
   *
   * @param quiet whether all that was sent is acknowledged
   * @param now nanoseconds of the clock
   */
  default boolean isDue(boolean quiet, long now) {
    return false;
  }

  /**
   * The maximum age, in nanoseconds, of a lookup reused from another loop.
   *
   * @param quiet whether all that was sent is acknowledged
   */
  default long mayBeOld(boolean quiet) {
    return 0;
  }

  /**
   * Called on a connection that was admitted, to see whether what was found still holds.
   *
   * @param since the earliest acceptable start of the lookup, by the clock
   * @throws AdmissionDenied if nothing more may be sent
   */
  default LookResult admitAgain(Endpoint endpoint, long since)
      throws AdmissionDenied, InterruptedException {
    return LookResult.SAME;
  }

  /** Sets the listener for notices. Called once, before the first {@link #admit}. */
  default void onNotice(Consumer<String> listener) {}

  /**
   * Grows when there is more to check than at the last call of {@link #admit} or {@link
   * #admitMore}. Any thread; cheap: the loop reads it before each frame.
   */
  long version();
}
