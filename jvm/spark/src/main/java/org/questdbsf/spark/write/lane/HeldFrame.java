package org.questdbsf.spark.write.lane;

import java.io.Serializable;
import javax.annotation.Nullable;
import org.questdbsf.metadata.TimeSpan;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.frame.FrameCopy;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.spark.report.RowRange;

/**
 * A frame that carries its own symbols.
 *
 * @param rows those of the block from which it was cut
 * @param times of that block
 * @param bytes null if they are in the driver's {@link Spill}
 * @param position where they are there
 */
public record HeldFrame(
    RowRange rows, TimeSpan times, Size size, @Nullable byte[] bytes, long position)
    implements Serializable {

  /**
   * What the driver must know before it reads the frame.
   *
   * @param growth see {@link FrameCopy#growthOf}
   */
  public record Size(int rows, int symbols, int bytes, long growth) implements Serializable {
    static Size of(StoredFrame frame, int bytes) {
      return new Size(frame.rows(), frame.symbolEnd(), bytes, FrameCopy.growthOf(frame));
    }
  }

  public boolean isSpilled() {
    return bytes == null;
  }

  HeldFrame spilledTo(long where) {
    return new HeldFrame(rows, times, size, null, where);
  }

  /** In lower case. */
  public String table() {
    return Names.fold(rows.table());
  }
}
