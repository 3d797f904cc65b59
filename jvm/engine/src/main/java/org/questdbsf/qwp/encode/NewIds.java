package org.questdbsf.qwp.encode;

import java.util.List;

/** Copies symbols to another dictionary and maps their old ids to the new ones. */
final class NewIds {
  private final SymbolDictionary from;
  private final SymbolDictionary to;
  private int[] known = {}; // new id + 1, indexed by old id; 0 if not yet mapped

  NewIds(SymbolDictionary from, SymbolDictionary to) {
    this.from = from;
    this.to = to;
  }

  /** Renumbers symbols in row order, from {@code fromRow} through the current row. */
  void give(List<ColumnBuffer> columns, int fromRow, int rows) {
    List<ColumnRows> symbols =
        columns.stream().map(ColumnBuffer::rows).filter(ColumnRows::symbols).toList();
    symbols.forEach(ColumnRows::forgetIds);
    for (int row = fromRow; row <= rows; row++) {
      for (int i = 0; i < symbols.size(); i++) {
        symbols.get(i).renumber(row, this);
      }
    }
  }

  int of(int id) {
    if (known.length == 0) {
      known = new int[from.size()]; // lazy, so that an empty block allocates no array
    }
    if (known[id] == 0) {
      known[id] = to.idOf(from, id) + 1;
    }
    return known[id] - 1;
  }
}
