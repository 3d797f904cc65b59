package org.questdbsf.exact;

import java.util.Optional;
import org.questdbsf.replay.Transaction;
import org.questdbsf.sender.Sender;

/** The rows of a large append to one table, cut into <i>groups</i> that each fit a transaction. */
public interface HeldGroups {
  /**
   * The rows after those of the earlier groups; empty if there are none, or if they would not fill
   * a group and more may come.
   *
   * @param rowLimit a group has fewer rows, unless it is a single frame
   */
  Optional<Group> next(long rowLimit);

  /** Whether the write will get no more rows, and all of them are in groups. */
  boolean areAllCut();

  /** Lets the next group begin with the first row. The earlier groups must be closed. */
  void rewind();

  /** Why the rows must be staged instead; empty if nothing is known against groups. */
  Optional<String> obstacle();

  /** Consecutive frames, with the sender that commits them. */
  interface Group extends Stageable {
    /** Has no hash. */
    Part part();

    /** Publishes the frames on a new sender; empty if there is an {@link #obstacle} now. */
    Optional<Transaction> begin() throws InterruptedException;

    /** The sender of the last {@link #begin}. */
    Sender sender();

    /** Stops that sender, if there is one. The server rolls back what it has not committed. */
    void close();
  }
}
