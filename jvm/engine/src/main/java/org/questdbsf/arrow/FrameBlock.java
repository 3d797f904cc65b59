package org.questdbsf.arrow;

import org.questdbsf.error.SfException;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.sender.Sender;

/**
 * The block of one table, filled with one frame's worth of rows at a time. The publisher then need
 * not split it, and can measure and encode it without visiting each row.
 */
final class FrameBlock {
  private static final int FIRST_ROWS = 2_048;
  private static final double FILL = 0.97;

  private final Sender sender;
  private final TableBlock block;
  private double bytesPerRow;

  FrameBlock(Sender sender, String table) {
    this.sender = sender;
    this.block = sender.newBlock(table);
  }

  String table() {
    return block.table();
  }

  /** Returns the empty block, attached to the dictionary for the next frame. */
  TableBlock empty() {
    block.moveTo(sender.dictionary());
    return block;
  }

  /** How many of the rows left should go into the next frame. */
  int rows(int left) {
    long fitting =
        bytesPerRow == 0 ? FIRST_ROWS : (long) (sender.frameBytes() * FILL / bytesPerRow);
    return (int) Math.max(1, Math.min(left, Math.min(fitting, sender.frameRows())));
  }

  /**
   * Publishes the block's rows, which must be complete.
   *
   * @param number the first row's number in error messages
   * @throws SfException FRAME_TOO_LARGE if a row fits no frame; earlier rows are published
   */
  void publish(long number) throws InterruptedException {
    bytesPerRow = (double) sender.frameBytes(block) / block.rows();
    sender.publish(block, number);
  }

  long rowsPublished() {
    return sender.counters().rowsWritten();
  }
}
