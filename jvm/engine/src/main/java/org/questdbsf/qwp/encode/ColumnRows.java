package org.questdbsf.qwp.encode;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.qwp.Varint;

/**
 * Tracks which slots of a column are filled and which are null. Ending a row without a value costs
 * nothing: the nulls are filled in lazily, when the column is next written or encoded.
 */
final class ColumnRows {
  private static final int DETACHED = Integer.MAX_VALUE;

  private final TableBlock block;
  private final ColumnStore store;
  private final CellLocation cell;
  private final NullMap nulls = new NullMap();
  private int filled;
  private int addedAtRow;

  ColumnRows(TableBlock block, ColumnStore store, CellLocation cell) {
    this.block = block;
    this.store = store;
    this.cell = cell;
    this.addedAtRow = block.rows();
  }

  ColumnStore store() {
    return store;
  }

  /** Fills skipped rows with nulls and returns whether the current row still needs a value. */
  boolean open() {
    if (filled == block.rows()) {
      return true;
    }
    if (filled == DETACHED) {
      throw detached();
    }
    padWithNulls();
    return filled == block.rows();
  }

  /** The slot of the current row. */
  int slot() {
    return filled;
  }

  /** Marks the current row's slot as filled. */
  void next() {
    filled++;
  }

  void nextNull() {
    fillNulls(filled + 1);
  }

  private void fillNulls(int to) {
    store.skip(filled, to);
    if (store.hasNull()) {
      nulls.set(filled, to);
    }
    filled = to;
  }

  /** Returns the first slot for a bulk fill. The rows count only after {@link #endBulk}. */
  int beginBulk() {
    if (!open()) {
      throw cell.error(
          ErrorCode.NAME_INVALID, "was given twice; names must differ by more than case");
    }
    return filled;
  }

  /** Completes a bulk fill and marks its null rows, if the type has a null bitmap. */
  void endBulk(SourceRows source) {
    if (store.hasNull() && source.hasNulls()) {
      nulls.set(source, filled);
    }
    filled += source.rows();
  }

  /** Marks a null for each set bit, starting this many slots after the filled ones. */
  void markNulls(int ahead, long bits) {
    if (bits != 0) {
      nulls.mark(filled + ahead, bits);
    }
  }

  /** Counts slots that were filled in place. Mark their nulls first. */
  void keep(int slots) {
    store.keep(nulls, filled, filled + slots);
    filled += slots;
  }

  /** Discards the current row's value. */
  void cancel() {
    if (filled > block.rows()) {
      filled--;
      if (nulls.isNull(filled)) {
        nulls.unset(filled);
      } else {
        store.drop(filled);
      }
    }
  }

  void clear() {
    filled = 0;
    addedAtRow = 0;
    cell.atSourceRow(-1);
    nulls.clear();
    store.clear();
  }

  void detach() {
    filled = DETACHED;
  }

  /**
   * Whether the rows [from, to) omit this column, because it is not writable or was added after
   * them. Adding a column must not increase the size of earlier rows.
   */
  boolean omitted(int from, int to) {
    padWithNulls();
    return to <= addedAtRow || !store.writable(to - from - nullsIn(from, to));
  }

  /**
   * Whether a message with only this row omits the column regardless of later rows. A later row may
   * set the scale or precision that makes an all-null column writable.
   */
  boolean omittedAlone(int row) {
    padWithNulls();
    return row < addedAtRow || isNull(row) && !store.writable(0) && store.writable(1);
  }

  /** Exact bytes of the column's data for the rows [from, to). */
  long bytes(int from, int to) {
    padWithNulls();
    int rows = to - from;
    int nullRows = nullsIn(from, to);
    long bitmap = hasBitmap(nullRows) ? (rows + 7L) >> 3 : 0;
    long body =
        all(from, to) && store instanceof SymbolStore symbols
            ? symbols.bytes()
            : store.bytes(nulls, from, to, rows - nullRows);
    return 1 + bitmap + body;
  }

  /**
   * Bytes of the column's data in a message with only this row.
   *
   * @param own the dictionary of that message
   */
  long bytesAlone(int row, SymbolDictionary own) {
    padWithNulls();
    if (isNull(row)) {
      return 1 + 1 + store.bytes(nulls, row, row, 0);
    }
    long body =
        store instanceof SymbolStore symbols
            ? Varint.size(own.idOf(block.dictionary(), symbols.id(row)))
            : store.bytes(nulls, row, row + 1, 1);
    // A later geohash may force a bitmap for the whole column.
    return 1 + (store instanceof GeohashStore || store.needsBitmap() ? 1 : 0) + body;
  }

  /** Whether a completed or current row is null. Always false for a type without a null bitmap. */
  private boolean isNull(int row) {
    return store.hasNull() && !hasValue(row);
  }

  void write(WireBuffer out, int from, int to) {
    padWithNulls();
    int nullRows = nullsIn(from, to);
    boolean hasBitmap = hasBitmap(nullRows);
    out.putByte(hasBitmap ? 1 : 0);
    if (hasBitmap) {
      nulls.write(out, from, to);
    }
    store.write(out, nulls, from, to, to - from - nullRows);
  }

  /** Resets the symbol ids. Store a new id for each row that is still needed. */
  void resetIds() {
    padWithNulls();
    store.clear();
  }

  boolean hasNulls(int from, int to) {
    padWithNulls();
    return nullsIn(from, to) > 0;
  }

  /** Whether a row is filled and not marked as null. */
  boolean hasValue(int row) {
    return row < filled && !nulls.isNull(row);
  }

  /** Size of a row's value in bytes, including a symbol's text. May slightly overestimate. */
  long valueBytes(int row, SymbolDictionary dictionary) {
    if (!hasValue(row)) {
      return 0;
    }
    if (store instanceof SymbolStore ids) {
      return dictionary.encodedBytes(ids.id(row), ids.id(row) + 1);
    }
    return store.bytes(nulls, row, row + 1, 1);
  }

  /** One more than the highest symbol id in the rows [from, to), or 0 if there is none. */
  int symbolLimit(int from, int to) {
    if (!(store instanceof SymbolStore symbols)) {
      return 0;
    }
    padWithNulls();
    if (from > 0 || to < block.rows()) {
      return symbols.highest(nulls, from, to) + 1;
    }
    return symbols.highest(!hasValue(to)) + 1;
  }

  private boolean hasBitmap(int nullRows) {
    return nullRows > 0 || store.needsBitmap();
  }

  private boolean all(int from, int to) {
    return from == 0 && to == filled;
  }

  private int nullsIn(int from, int to) {
    return all(from, to) ? nulls.count() : nulls.count(from, to);
  }

  private void padWithNulls() {
    if (filled < block.rows()) {
      fillNulls(block.rows());
    }
  }

  private IllegalStateException detached() {
    return new IllegalStateException(
        cell + ": the column was removed; request it from the block again");
  }
}
