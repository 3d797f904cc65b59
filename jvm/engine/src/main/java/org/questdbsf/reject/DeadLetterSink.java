package org.questdbsf.reject;

import java.io.IOException;

/**
 * Stores refused frames and oversized rows. They are dropped only after {@link #store} has put the
 * bytes and the reason on stable storage. Called on the send loop's thread for frames and on the
 * producer's thread for rows.
 */
public interface DeadLetterSink {
  /** The placeholder FSN for a row that was never in a frame. */
  long NO_FRAME = -1;

  /** Begins the error's message if the rows were written with that setting. A stored format. */
  String WITHOUT_RECORD = "(record_types=off) ";

  /** The sink takes no more rows that do not fit their table, so their sender must halt. */
  final class Full extends IOException {
    private static final long serialVersionUID = 1L;

    public Full(String why) {
      super(why);
    }
  }

  /**
   * Writes a frame and why it was refused, and forces both.
   *
   * @param slot name of the slot or lane
   * @param fsn FSN of the frame, which may repeat after a crash; or {@link #NO_FRAME} for a row,
   *     which must be stored even if it equals an earlier one
   * @param frame one QWP message; not retained after the call
   * @param error why it is dropped
   * @return the dead letter's location, for display
   * @throws IOException if it is not on stable storage: the frame must not be dropped
   */
  String store(String slot, long fsn, byte[] frame, SenderError error) throws IOException;
}
