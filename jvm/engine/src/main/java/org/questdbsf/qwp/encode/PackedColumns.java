package org.questdbsf.qwp.encode;

import java.util.Arrays;
import java.util.List;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.Utf8;

/**
 * Fills columns from a run of packed rows, with one tight loop for each column.
 *
 * <p>A packed row consists of little-endian words of eight bytes. The first words hold one bit for
 * each field, set for a null. One word for each field follows: a number in its low bytes, or the
 * length of a text in its low half and the text's offset from the row's start in its high half.
 *
 * <p>This class refuses nothing. It stops before the first row with a value that may need a
 * decision, and the caller gives that row to {@link ColumnBuffer}. For each run, call {@link
 * #read}, then {@link #addSymbols} for the rows in order, then {@link #keep}. Producer thread only.
 */
public final class PackedColumns {
  /** Short texts are read as whole words, so this many bytes must follow the last row. */
  public static final int SLACK = 2 * Long.BYTES;

  /** An empty array with more dimensions is larger in a frame than in its row. */
  public static final int MAX_DIMENSIONS = 3;

  /**
   * The source of one column: of booleans, numbers, times, text, bytes or arrays of doubles.
   *
   * @param index the field's position in the row
   * @param bytes the width of a number in the row; a floating-point number has that of its column
   * @param factor converts an integer to the column's unit
   * @param digits the most digits of a decimal
   * @param parameter the scale of a decimal or the dimensions of an array, in row and column alike
   */
  public record Field(
      ColumnBuffer column, int index, int bytes, long factor, int digits, int parameter) {
    /** A field that is neither a decimal nor an array. */
    public Field(ColumnBuffer column, int index, int bytes, long factor) {
      this(column, index, bytes, factor, 0, 0);
    }
  }

  private final Cursor[] cursors;
  private final Cursor[] symbols;
  private final Cursor designated;
  private final FixedStore times;
  private final int[] hashes = new int[64];

  private byte[] data;
  private int[] starts;
  private int nullWords; // of one row
  private long[] nulls = {}; // for each 64 rows, one word for each field
  private boolean newSymbols;

  /** A column's limits, and its first slot in the current run. */
  private static final class Cursor {
    final ColumnRows rows;
    final ColumnBuffer column;
    final int index;
    final int unusedBits;
    final long factor;
    final long min;
    final long max;
    final long reserved;
    final long alsoReserved;
    final int parameter;
    final PackedDecimals decimals; // null for other types
    final PackedArrays arrays; // null for other types
    int slot;

    Cursor(Field field) {
      column = field.column;
      rows = column.rows;
      index = field.index;
      unusedBits = Long.SIZE - Byte.SIZE * field.bytes;
      factor = field.factor;
      parameter = field.parameter;
      decimals =
          rows.store() instanceof DecimalStore
              ? new PackedDecimals(field.bytes > Long.BYTES, field.digits)
              : null;
      arrays = rows.store() instanceof ArrayStore ? new PackedArrays(parameter) : null;
      IntegerRange range =
          switch (column.type()) {
            case DOUBLE, FLOAT -> new IntegerRange(Long.MIN_VALUE, Long.MAX_VALUE);
            case BOOLEAN -> new IntegerRange(0, 1);
            default -> column.range;
          };
      min = range.min() / factor;
      max = range.max() / factor;
      reserved = reserved(column.type(), Double.NEGATIVE_INFINITY, Long.MIN_VALUE);
      // Integer.MIN_VALUE is reserved in a LONG column too, because ColumnBuffer.putUnchecked must
      // see it to mark the column's nulls.
      alsoReserved = reserved(column.type(), Double.POSITIVE_INFINITY, Integer.MIN_VALUE);
    }

    private static long reserved(QwpType type, double infinity, long integer) {
      return switch (type) {
        case DOUBLE -> Double.doubleToRawLongBits(infinity);
        case FLOAT -> Float.floatToRawIntBits((float) infinity);
        default -> integer;
      };
    }

    boolean isPlain(long value) {
      return value >= min && value <= max && value != reserved && value != alsoReserved;
    }
  }

  /** The fields' columns belong to one block. New symbols get their ids in this order. */
  public PackedColumns(List<Field> fields) {
    cursors = fields.stream().map(Cursor::new).toArray(Cursor[]::new);
    symbols =
        Arrays.stream(cursors)
            .filter(cursor -> cursor.column.type() == QwpType.SYMBOL)
            .toArray(Cursor[]::new);
    designated =
        Arrays.stream(cursors).filter(cursor -> cursor.column.ordinal < 0).findAny().orElse(null);
    times = designated == null ? null : (FixedStore) designated.rows.store();
  }

  /**
   * Copies values behind the block's ended rows, where they do not count until {@link #keep}.
   *
   * @param rowStarts the offset of each row in {@code packed}
   * @param fields the number of fields in a row
   * @return the number of leading rows whose values need no decision
   */
  public int read(byte[] packed, int[] rowStarts, int rows, int fields) {
    data = packed;
    starts = rowStarts;
    nullWords = fields + 63 >> 6;
    newSymbols = false;
    readNulls(rows);
    int plain = rows;
    for (Cursor cursor : cursors) {
      cursor.slot = cursor.rows.beginBulk();
      ColumnStore store = cursor.rows.store();
      if (cursor == designated || !store.hasNull()) {
        plain = firstNull(cursor, plain);
      }
      if (store instanceof SymbolStore ids) {
        findSymbols(cursor, ids, plain);
      } else if (store instanceof DecimalStore decimals) {
        plain = decimals.beginRun(cursor.parameter) ? copyDecimals(cursor, decimals, plain) : 0;
      } else if (store instanceof ArrayStore arrays) {
        plain = arrays.beginRun(cursor.parameter) ? copyArrays(cursor, arrays, plain) : 0;
      } else if (store instanceof FixedStore numbers) {
        numbers.ensureSlots(cursor.slot + (long) plain);
        plain =
            cursor.unusedBits == 0 && cursor.factor == 1 && numbers.width == Long.BYTES
                ? copyWords(cursor, numbers, plain)
                : convertNumbers(cursor, numbers, plain);
      } else {
        plain = copySpans(cursor, (SpanStore) store, plain);
      }
    }
    return plain;
  }

  /** Turns the null bits of each row into the null bits of each field. */
  private void readNulls(int rows) {
    int size = (rows + 63 & ~63) * nullWords;
    if (nulls.length < size) {
      nulls = new long[size];
    }
    for (int first = 0, at = 0; first < rows; first += 64) {
      int count = Math.min(64, rows - first);
      for (int word = 0; word < nullWords; word++, at += 64) {
        long any = 0;
        for (int i = 0; i < count; i++) {
          long bits = LittleEndian.getLong(data, starts[first + i] + (word << 3));
          nulls[at + i] = bits;
          any |= bits;
        }
        Arrays.fill(nulls, at + count, at + 64, 0);
        if (any != 0) {
          transpose(nulls, at);
        }
      }
    }
  }

  /** Transposes 64 words of 64 bits, by swapping ever smaller squares across the diagonal. */
  private static void transpose(long[] words, int at) {
    long mask = 0xFFFF_FFFFL;
    for (int side = 32; side > 0; side >>= 1, mask ^= mask << side) {
      for (int i = 0; i < 64; i = i + side + 1 & ~side) {
        long swapped = (words[at + i] >>> side ^ words[at + i + side]) & mask;
        words[at + i] ^= swapped << side;
        words[at + i + side] ^= swapped;
      }
    }
  }

  /** The null bits of the 64 rows among which this row is. */
  private long nulls(Cursor cursor, int row) {
    return nulls[(row & ~63) * nullWords + cursor.index];
  }

  private boolean isNull(Cursor cursor, int row) {
    return (nulls(cursor, row) >>> row & 1) != 0;
  }

  private int firstNull(Cursor cursor, int rows) {
    for (int first = 0; first < rows; first += 64) {
      if (nulls(cursor, first) != 0) {
        return Math.min(rows, first + Long.numberOfTrailingZeros(nulls(cursor, first)));
      }
    }
    return rows;
  }

  /** The offset of a field's word in its row. */
  private int offset(Cursor cursor) {
    return nullWords + cursor.index << 3;
  }

  /** Also copies the words of null cells: that is cheaper than a branch. */
  private int copyWords(Cursor cursor, FixedStore store, int rows) {
    byte[] source = data;
    byte[] target = store.data;
    int[] rowStarts = starts;
    int offset = offset(cursor);
    int slot = cursor.slot;
    long reserved = cursor.reserved;
    long alsoReserved = cursor.alsoReserved;
    for (int row = 0; row < rows; row++) {
      long value = LittleEndian.getLong(source, rowStarts[row] + offset);
      if ((value == reserved || value == alsoReserved) && !isNull(cursor, row)) {
        return row;
      }
      LittleEndian.putLong(target, slot + row << 3, value);
    }
    return rows;
  }

  private int convertNumbers(Cursor cursor, FixedStore store, int rows) {
    int offset = offset(cursor);
    for (int row = 0; row < rows; row++) {
      long word = LittleEndian.getLong(data, starts[row] + offset);
      long value = word << cursor.unusedBits >> cursor.unusedBits;
      if (!cursor.isPlain(value) && !isNull(cursor, row)) {
        return row;
      }
      store.putInteger(cursor.slot + row, value * cursor.factor);
    }
    return rows;
  }

  private int copyDecimals(Cursor cursor, DecimalStore store, int rows) {
    store.ensureSlots(cursor.slot + (long) rows);
    int offset = offset(cursor);
    for (int row = 0; row < rows; row++) {
      long word = LittleEndian.getLong(data, starts[row] + offset);
      if (!isNull(cursor, row)
          && !cursor.decimals.copy(data, starts[row], word, store, cursor.slot + row)) {
        return row;
      }
    }
    return rows;
  }

  private int copyArrays(Cursor cursor, ArrayStore store, int rows) {
    int offset = offset(cursor);
    int[] ends = store.ends(cursor.slot + rows);
    int first = store.reserve(0);
    int at = first;
    for (int row = 0; row < rows; row++) {
      if (!isNull(cursor, row)) {
        long cell = LittleEndian.getLong(data, starts[row] + offset);
        int bytes = (int) cell;
        store.reserve((long) at - first + cursor.arrays.headerBytes() + bytes);
        at = cursor.arrays.copy(data, starts[row] + (int) (cell >>> 32), bytes, store.data, at);
        if (at == PackedArrays.NOT_PLAIN) {
          return row;
        }
      }
      ends[cursor.slot + row] = at;
    }
    return rows;
  }

  private int copySpans(Cursor cursor, SpanStore store, int rows) {
    byte[] source = data;
    int[] rowStarts = starts;
    int offset = offset(cursor);
    int slot = cursor.slot;
    int[] ends = store.ends(slot + rows);
    int first = store.reserve(0);
    byte[] target = store.data;
    int at = first;
    for (int row = 0; row < rows; row++) {
      long keep = (nulls(cursor, row) >>> row & 1) - 1;
      long cell = LittleEndian.getLong(source, rowStarts[row] + offset) & keep;
      int from = rowStarts[row] + (int) (cell >>> 32);
      int length = (int) cell;
      if (target.length - at - SLACK < length) {
        store.reserve((long) at - first + length + SLACK);
        target = store.data;
      }
      if (length <= SLACK) {
        LittleEndian.putLong(target, at, LittleEndian.getLong(source, from));
        LittleEndian.putLong(target, at + 8, LittleEndian.getLong(source, from + 8));
      } else {
        System.arraycopy(source, from, target, at, length);
      }
      at += length;
      ends[slot + row] = at;
    }
    if (cursor.column.type() == QwpType.BINARY || Utf8.isAscii(target, first, at - first)) {
      return rows;
    }
    for (int row = 0, from = first; row < rows; from = ends[slot + row++]) {
      if (Utf8.invalidAt(target, from, ends[slot + row] - from) != Utf8.VALID) {
        return row;
      }
    }
    return rows;
  }

  /** Stores the id of each known symbol, −1 for a new one and 0 for a null. */
  private void findSymbols(Cursor cursor, SymbolStore store, int rows) {
    store.ensureSlots(cursor.slot + (long) rows);
    SymbolDictionary dictionary = cursor.column.block.dictionary();
    byte[] source = data;
    byte[] target = store.data;
    int[] rowStarts = starts;
    int offset = offset(cursor);
    int slot = cursor.slot;
    Arrays.fill(target, slot << 2, slot + rows << 2, (byte) 0);
    int all = 0;
    for (int first = 0; first < rows; first += 64) {
      long values = NullMap.lowest(~nulls(cursor, first), rows - first);
      if (dictionary.isLarge()) {
        prefetch(dictionary, offset, first, values);
      }
      for (; values != 0; values &= values - 1) {
        int row = first + Long.numberOfTrailingZeros(values);
        long cell = LittleEndian.getLong(source, rowStarts[row] + offset);
        int id = dictionary.find(source, rowStarts[row] + (int) (cell >>> 32), (int) cell);
        LittleEndian.putInt(target, slot + row << 2, id);
        all |= id;
      }
    }
    newSymbols |= all < 0;
  }

  private void prefetch(SymbolDictionary dictionary, int offset, int first, long values) {
    int count = 0;
    for (long bits = values; bits != 0; bits &= bits - 1) {
      int start = starts[first + Long.numberOfTrailingZeros(bits)];
      long cell = LittleEndian.getLong(data, start + offset);
      hashes[count++] = SymbolDictionary.hash(data, start + (int) (cell >>> 32), (int) cell);
    }
    dictionary.prefetch(hashes, count);
  }

  /**
   * Adds the new symbols of one row of the run to the dictionary.
   *
   * @throws org.questdbsf.error.SfException if the dictionary refuses one
   */
  public void addSymbols(int row) {
    if (!newSymbols) {
      return;
    }
    for (Cursor cursor : symbols) {
      SymbolStore store = (SymbolStore) cursor.rows.store();
      if (!isNull(cursor, row) && store.id(cursor.slot + row) < 0) {
        long cell = LittleEndian.getLong(data, starts[row] + offset(cursor));
        int from = starts[row] + (int) (cell >>> 32);
        int id = cursor.column.block.dictionary().idOf(data, from, (int) cell);
        store.putInteger(cursor.slot + row, id);
      }
    }
  }

  /** A row's designated timestamp, if it is among the fields. The caller must check its range. */
  public long time(int row) {
    return LittleEndian.getLong(times.data, designated.slot + row << 3);
  }

  /** Makes the values of the run's first rows count. The caller ends those rows in the block. */
  public void keep(int rows) {
    for (Cursor cursor : cursors) {
      for (int first = 0; first < rows; first += 64) {
        cursor.rows.markNulls(first, NullMap.lowest(nulls(cursor, first), rows - first));
      }
      cursor.rows.keep(rows);
    }
    data = null; // the block outlives the caller's buffer
  }
}
