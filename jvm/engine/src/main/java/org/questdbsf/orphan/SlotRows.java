package org.questdbsf.orphan;

import java.io.IOException;
import java.util.BitSet;
import java.util.Set;
import java.util.stream.LongStream;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.order.OrderFile;
import org.questdbsf.qwp.frame.FramePeek;
import org.questdbsf.slot.dir.Slot;
import org.questdbsf.slot.io.DiskIo;

/**
 * The row counts of the frames that waited in a slot at its adoption. Immutable.
 *
 * <p>A slot does not record its writer's tasks, but a task ends with a flush. So the frames are
 * divided into bursts: a burst ends with a frame that is not full, or with its batch.
 */
public final class SlotRows {
  /** The size of a frame before any server has told its limit, as in an outage. */
  private static final int OFFLINE_FRAME_BYTES = 120 << 10;

  private final long firstFsn;
  private final long[] rowsBefore; // for each frame, and for the slot's end
  private final BitSet burstStarts;

  private SlotRows(long firstFsn, long[] rowsBefore, BitSet burstStarts) {
    this.firstFsn = firstFsn;
    this.rowsBefore = rowsBefore;
    this.burstStarts = burstStarts;
  }

  /**
   * Reads a slot that is open, and not yet being sent.
   *
   * @param writer says when a frame is full
   * @throws SfException DISK_FAILED
   */
  public static SlotRows read(Slot slot, SenderConfig writer, DiskIo io)
      throws InterruptedException {
    long firstFsn = slot.ring().ackedFsn() + 1;
    long fullRows = writer.frameRows();
    // A writer cuts frames by an estimate of their size, which errs on the large side.
    long fullBytes = Math.min(writer.frameBytes(), OFFLINE_FRAME_BYTES) / 2;
    Set<Long> batchStarts = batchStarts(slot, io);
    LongStream.Builder rowsBefore = LongStream.builder().add(0);
    long[] total = {0};
    BitSet burstStarts = new BitSet();
    burstStarts.set(0);
    slot.ring()
        .forEachRecovered((fsn, bytes, length) -> {
          if (fsn >= firstFsn) {
            long rows = WaitingRows.rowsOf(FramePeek.at(bytes, 0, length));
            total[0] += rows;
            rowsBefore.add(total[0]);
            boolean full = rows >= fullRows || length >= fullBytes;
            burstStarts.set((int) (fsn + 1 - firstFsn), !full || batchStarts.contains(fsn + 1));
          }
        });
    return new SlotRows(firstFsn, rowsBefore.build().toArray(), burstStarts);
  }

  private static Set<Long> batchStarts(Slot slot, DiskIo io) {
    try {
      return OrderFile.read(slot.directory(), io).keySet();
    } catch (IOException e) {
      throw new SfException(
          ErrorCode.DISK_FAILED, "cannot read the order of " + slot.directory() + ": " + e, e);
    }
  }

  public long total() {
    return rowsBefore[rowsBefore.length - 1];
  }

  /** The first frame of a frame's burst. */
  public long burstOf(long fsn) {
    return firstFsn + burstStarts.previousSetBit((int) (fsn - firstFsn));
  }

  /** The rows from one frame through another. */
  public long between(long fromFsn, long toFsn) {
    return rowsBefore[(int) (toFsn + 1 - firstFsn)] - rowsBefore[(int) (fromFsn - firstFsn)];
  }
}
