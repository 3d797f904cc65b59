package org.questdbsf.sender;

import java.lang.ref.WeakReference;
import org.questdbsf.qwp.encode.TableBlock;

/** Stands for a block with the columns that it has now. It does not keep the block alive. */
final class Layout {
  private final WeakReference<TableBlock> block;
  private final int columnChanges;

  /** Null stands for no block. */
  Layout(TableBlock block) {
    this.block = new WeakReference<>(block);
    this.columnChanges = block == null ? 0 : block.columnChanges();
  }

  boolean isOf(TableBlock other) {
    return block.refersTo(other) && columnChanges == other.columnChanges();
  }
}
