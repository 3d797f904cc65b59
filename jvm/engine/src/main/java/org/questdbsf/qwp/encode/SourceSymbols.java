package org.questdbsf.qwp.encode;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import org.questdbsf.qwp.LittleEndian;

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

  /**
   * For a column without indexes, remembers the ids of its shortest texts, such as tickers, sides
   * and countries. Such a text is one word, so a hit takes one multiplication and one comparison,
   * which is half the work of {@link SymbolDictionary#find}. Do not use it after the dictionary was
   * rolled back.
   */
  static final class Recent {
    /** Fewer rows do not repay the table. */
    static final int MIN_ROWS = 1024;

    private static final int BITS = 11;

    private final long[] keys = new long[1 << BITS];
    private final int[] ids = new int[1 << BITS];
    private SymbolDictionary known;

    /**
     * Writes the ids of the first texts, four bytes each, and returns their number. Stops at a text
     * that is long or new to the dictionary, and when too few texts repeat.
     *
     * @param starts where each text begins and the last ends; {@code texts} begins with the first,
     *     and has a word to spare at its end
     */
    int find(
        byte[] texts, int[] starts, int count, SymbolDictionary dictionary, byte[] out, int slot) {
      if (dictionary != known) {
        Arrays.fill(keys, 0);
        known = dictionary;
      }
      int i = hits(texts, starts, 0, count, out, slot);
      for (int misses = 0; i < count && misses < 64 + i / 8; misses++) {
        int at = starts[i] - starts[0];
        int length = starts[i + 1] - starts[i];
        int id = length < Long.BYTES ? dictionary.find(texts, at, length) : -1;
        if (id < 0) {
          break;
        }
        long key = key(texts, at, length);
        keys[place(key)] = key;
        ids[place(key)] = id;
        i = hits(texts, starts, i, count, out, slot);
      }
      return i;
    }

    /** Returns the first text that is not remembered. This loop must stay free of calls. */
    private int hits(byte[] texts, int[] starts, int from, int to, byte[] out, int slot) {
      int first = starts[0];
      for (int i = from; i < to; i++) {
        int length = starts[i + 1] - starts[i];
        long key = key(texts, starts[i] - first, length);
        int place = place(key);
        if (length >= Long.BYTES || keys[place] != key) {
          return i;
        }
        LittleEndian.putInt(out, slot + i << 2, ids[place]);
      }
      return to;
    }

    /** The text's bytes, and a set bit above them. So no key is 0, and a final NUL counts. */
    private static long key(byte[] texts, int at, int length) {
      long end = 1L << 8 * length;
      return LittleEndian.getLong(texts, at) & end - 1 | end;
    }

    private static int place(long key) {
      return (int) (key * 0x9E3779B97F4A7C15L >>> 64 - BITS);
    }
  }
}
