package org.questdbsf.spark.write.lane;

import java.io.Serializable;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.frame.StoredFrame;
import org.questdbsf.spark.report.RowRange;

/** A frame that carries its own symbols, with the rows of the block from which it was cut. */
public record HeldFrame(RowRange rows, byte[] bytes) implements Serializable {
  public StoredFrame open() {
    return StoredFrame.selfContained(bytes);
  }

  /** In lower case. */
  public String table() {
    return Names.fold(rows.table());
  }
}
