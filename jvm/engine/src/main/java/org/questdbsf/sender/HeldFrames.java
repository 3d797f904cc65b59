package org.questdbsf.sender;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.questdbsf.deliver.Delivery;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.FrameCopy;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.replay.Transaction;

/**
 * Lets rows be encoded by one {@link Sender} and sent by another, in another process. A <i>held
 * frame</i> carries all its symbols, so it depends on no other frame. The senders must have no
 * slot. Producer's thread only.
 */
public final class HeldFrames {
  private final Delivery delivery;
  private final FramePublisher publisher;

  public HeldFrames(Sender sender) {
    this.delivery = sender.delivery();
    this.publisher = sender.publisher();
  }

  /** Turns a block's completed rows into held frames, and clears the block. Publishes nothing. */
  public List<byte[]> encode(TableBlock block) {
    return publisher.encodeApart(block);
  }

  /** Publishes a held frame for another table, with a column that numbers its rows. */
  public void publish(StoredFrame frame, String table, FrameCopy.Numbers numbers)
      throws InterruptedException {
    try {
      publisher.publishCopy(frame, table, numbers);
    } finally {
      delivery.checkError();
    }
  }

  /**
   * Publishes held frames as a transaction, which must fit into the sender's ring. All earlier
   * frames must be acknowledged. Without frames, the transaction only finds a server for its turn.
   */
  public Transaction begin(List<StoredFrame> frames) throws InterruptedException {
    Map<String, Long> oldest = new LinkedHashMap<>();
    frames.forEach(frame -> oldest.merge(frame.table(), frame.oldestMicros(), Math::min));
    return begin(oldest, frames);
  }

  /**
   * As {@link #begin(List)}, but reads each element once, so the list may load its frames.
   *
   * @param oldestByTable the earliest timestamp of each table, in microseconds
   */
  public Transaction begin(Map<String, Long> oldestByTable, List<StoredFrame> frames)
      throws InterruptedException {
    Transaction transaction = delivery.beginTransaction(Math.max(1, frames.size()));
    try {
      publisher.publishTogether(oldestByTable, frames);
    } finally {
      delivery.checkError();
    }
    return transaction;
  }

  /** After a transaction: opens the new connection that the next one needs, in the background. */
  public void connectAhead() {
    delivery.connectAhead();
  }

  /**
   * Waits until a transaction needs a verdict or is acknowledged, at most this long.
   *
   * @throws org.questdbsf.error.SfException the sender's terminal error
   */
  public void awaitTurn(Transaction transaction, long millis) throws InterruptedException {
    delivery.awaitTurn(transaction, TimeUnit.MILLISECONDS.toNanos(millis));
  }
}
