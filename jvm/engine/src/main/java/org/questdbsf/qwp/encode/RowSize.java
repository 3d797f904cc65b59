package org.questdbsf.qwp.encode;

import org.questdbsf.qwp.Varint;

/**
 * Measures one finished or current row. Visits all columns, so it is exact but slower than {@link
 * TableBlock#rowBytes()}. Producer thread only.
 */
public final class RowSize {
  private final SymbolDictionary own = new SymbolDictionary();

  /**
   * Returns the size of a message with only this row, its columns and its symbols. Later rows and
   * columns cannot increase it: for a geohash column, or one whose scale is still unknown, the
   * result already includes the byte or two that they could add.
   */
  public long messageBytes(TableBlock block, int row) {
    own.rollbackTo(0);
    long bytes = WireBuffer.stringBytes(block.tableUtf8) + Varint.size(1);
    int written = 0;
    for (int i = 0; i < block.columnCount(); i++) {
      ColumnBuffer column = block.columnAt(i);
      if (!column.rows.omittedAlone(row)) {
        bytes += WireBuffer.stringBytes(column.nameUtf8) + 1 + column.rows.bytesAlone(row, own);
        written++;
      }
    }
    bytes += Varint.size(written);
    return bytes + MessageEncoder.overheadBytes(own, 0, own.size());
  }

  /** Names the column with the row's largest value and gives its size, for error messages. */
  public static String largestValue(TableBlock block, int row) {
    ColumnBuffer largest = null;
    long most = -1;
    for (int i = 0; i < block.columnCount(); i++) {
      ColumnBuffer column = block.columnAt(i);
      long bytes = column.rows.valueBytes(row, block.dictionary());
      if (bytes > most) {
        most = bytes;
        largest = column;
      }
    }
    return largest == null ? "no column" : "column '" + largest.name() + "' with " + most;
  }
}
