package org.questdbsf.sender;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.questdbsf.qwp.encode.TableBlock;

/**
 * The blocks that hold rows, and their total size. Only blocks that have changed are measured
 * again, so a row costs the same however many tables a sender has. Producer's thread only.
 */
final class FilledBlocks {
  private final ToLongFunction<TableBlock> size;
  private final Map<TableBlock, Long> sizes = new LinkedHashMap<>();
  private final Set<TableBlock> changed = new HashSet<>();
  private TableBlock last; // is in both
  private long bytes;

  FilledBlocks(ToLongFunction<TableBlock> size) {
    this.size = size;
  }

  /** Records that a block has got a row. */
  @SuppressWarnings("ReferenceEquality")
  void grew(TableBlock block) {
    if (block != last) {
      last = block;
      sizes.putIfAbsent(block, 0L);
      changed.add(block);
    }
  }

  /** In the order of their first rows. */
  Collection<TableBlock> blocks() {
    return sizes.keySet();
  }

  long bytes() {
    for (TableBlock block : changed) {
      long now = size.applyAsLong(block);
      bytes += now - sizes.put(block, now);
    }
    changed.clear();
    last = null;
    return bytes;
  }

  /** Forgets the blocks that a flush has emptied, and returns the number of rows that are left. */
  int flushed() {
    sizes.keySet().removeIf(block -> block.rows() == 0);
    sizes.replaceAll((block, before) -> 0L);
    changed.clear();
    changed.addAll(sizes.keySet());
    last = null;
    bytes = 0;
    return changed.stream().mapToInt(block -> block.rows() - block.published()).sum();
  }
}
