package org.questdbsf.qwp.encode;

import org.questdbsf.error.ErrorCode;
import org.questdbsf.qwp.Varint;

/**
 * Tracks which slots of a column are filled and which are null. Ending a row without a value costs
 * nothing: the nulls are filled in lazily, when the column is next written or encoded.
 */
final class ColumnRows {
  private static final int FORGOTTEN = Integer.MAX_VALUE;

  private final TableBlock block;
  private final ColumnStore store;
  private final CellLocation place;
  private final NullMap nulls = new NullMap();
  private int filled;
  private int born; // the row at which the column was added

  ColumnRows(TableBlock block, ColumnStore store, CellLocation place) {
    this.block = block;
    this.store = store;
    this.place = place;
    this.born = block.rows();
  }

  ColumnStore store() {
    return store;
  }

  /** Fills skipped rows with nulls and returns whether the current row still needs a value. */
  boolean open() {
    int row = block.rows();
    if (filled == row) {
      return true;
    }
    if (filled > row) {
      checkAttached();
      return false;
    }
    fillNulls(row);
    return true;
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

  private void checkAttached() {
    if (filled == FORGOTTEN) {
      throw new IllegalStateException(
          place + ": the block has forgotten this column; ask it for the column again");
    }
  }

  /** Returns the first slot for a bulk fill. The rows count only after {@link #took}. */
  int openMany() {
    if (!open()) {
      throw place.error(ErrorCode.NAME_INVALID, "was given twice; names differ by more than case");
    }
    return filled;
  }

  /** Completes a bulk fill and marks its null rows, if the type has a null bitmap. */
  void took(SourceRows source) {
    if (store.hasNull() && source.hasNulls()) {
      nulls.set(source, filled);
    }
    filled += source.rows();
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
    born = 0;
    place.atSourceRow(-1);
    nulls.clear();
    store.clear();
  }

  void forget() {
    filled = FORGOTTEN;
  }

  /**
   * Whether the rows [from, to) omit this column, because it is not writable or was added after
   * them. Adding a column must not increase the size of earlier rows.
   */
  boolean omitted(int from, int to) {
    settle();
    return to <= born || !store.writable(to - from - nullsIn(from, to));
  }

  /**
   * Whether a message with only this row omits the column regardless of later rows. A later row may
   * set the scale or precision that makes an all-null column writable.
   */
  boolean omittedAlone(int row) {
    settle();
    return row < born || isNull(row) && !store.writable(0) && store.writable(1);
  }

  /** Exact bytes of the column's data for the rows [from, to). */
  long bytes(int from, int to) {
    settle();
    int rows = to - from;
    int nullRows = nullsIn(from, to);
    long bitmap = flagged(nullRows) ? (rows + 7L) >> 3 : 0;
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
    settle();
    if (isNull(row)) {
      return 1 + 1 + store.bytes(nulls, row, row, 0);
    }
    long body =
        store instanceof SymbolStore symbols
            ? Varint.size(own.idOf(block.dictionary(), symbols.id(row)))
            : store.bytes(nulls, row, row + 1, 1);
    // A later geohash may force a bitmap for the whole column.
    return 1 + (store instanceof GeohashStore ? 1 : 0) + body;
  }

  /** Whether a completed or current row is null. Always false for a type without a null bitmap. */
  private boolean isNull(int row) {
    return store.hasNull() && (row >= filled || nulls.isNull(row));
  }

  void write(WireBuffer out, int from, int to) {
    settle();
    int nullRows = nullsIn(from, to);
    boolean flagged = flagged(nullRows);
    out.putByte(flagged ? 1 : 0);
    if (flagged) {
      nulls.write(out, from, to);
    }
    store.write(out, nulls, from, to, to - from - nullRows);
  }

  /** Whether this is a SYMBOL column. */
  boolean symbols() {
    return store instanceof SymbolStore;
  }

  /** Resets the symbol ids. Call {@link #renumber} for each row that is still needed. */
  void forgetIds() {
    settle();
    store.clear();
  }

  /** Replaces a row's symbol id with its id in the new dictionary. */
  void renumber(int row, NewIds ids) {
    if (row < filled && !nulls.isNull(row)) {
      SymbolStore symbols = (SymbolStore) store;
      symbols.put(row, ids.of(symbols.id(row)));
    }
  }

  /** Size of a row's value in bytes, including a symbol's text. May slightly overestimate. */
  long valueBytes(int row, SymbolDictionary dictionary) {
    if (row >= filled || nulls.isNull(row)) {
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
    settle();
    if (from > 0 || to < block.rows()) {
      return symbols.highest(nulls, from, to) + 1;
    }
    boolean valueAfter = filled > to && !nulls.isNull(to);
    return symbols.highest(!valueAfter) + 1;
  }

  private boolean flagged(int nullRows) {
    return nullRows > 0 || store.needsBitmap();
  }

  private boolean all(int from, int to) {
    return from == 0 && to == filled;
  }

  private int nullsIn(int from, int to) {
    return all(from, to) ? nulls.count() : nulls.count(from, to);
  }

  private void settle() {
    if (filled < block.rows()) {
      fillNulls(block.rows());
    }
  }
}
