package org.questdbsf.qwp.encode;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;

/**
 * Symbols in the caller's memory, in Arrow's dictionary layout: one index per row, plus the texts.
 * A text gets an id on first use, and a new id if the dictionary changes.
 */
public final class SourceSymbols {
  private static final int UNKNOWN = -1;

  private final ByteBuffer indexes;
  private final int width;
  private final SourceSpans texts;
  private final SourceRows entries;
  private final int[] ids;
  private SymbolDictionary known; // the dictionary that ids refers to; null before the first row

  /**
   * @param indexes one per row, of 1, 2, 4 or 8 bytes
   * @param width bytes per index
   * @param texts the dictionary
   * @param entries the dictionary's rows; none of them null
   */
  public SourceSymbols(ByteBuffer indexes, int width, SourceSpans texts, SourceRows entries) {
    if (entries.firstNull() >= 0) {
      throw new IllegalArgumentException("a dictionary with a null entry");
    }
    this.indexes = SourceRows.littleEndian(indexes);
    this.width = width;
    this.texts = Objects.requireNonNull(texts);
    this.entries = entries;
    this.ids = new int[entries.rows()];
  }

  /** Returns the symbol id for the source row at {@code at}. */
  int id(int at, SymbolDictionary dictionary, CellLocation cell) {
    long index = BulkColumn.integer(indexes, at, width, /* signed= */ width >= 4);
    if (index < 0 || index >= ids.length) {
      throw cell.invalid(
          "index " + index + " is outside a dictionary of " + ids.length + " entries");
    }
    if (dictionary != known) {
      Arrays.fill(ids, UNKNOWN);
      known = dictionary;
    }
    int id = ids[(int) index];
    return id == UNKNOWN ? resolve((int) index, dictionary, cell) : id;
  }

  private int resolve(int index, SymbolDictionary dictionary, CellLocation cell) {
    int[] starts = texts.starts(entries.part(index, 1), cell);
    int length = starts[1] - starts[0];
    int id = dictionary.idOf(texts.bytes(starts[0], starts[1]), 0, length, cell);
    ids[index] = id;
    return id;
  }
}
