package org.questdbsf.qwp.encode;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.Varint;
import org.questdbsf.runtime.StandIns;

/**
 * Buffers the rows of one table by column. To add a row, put values into columns, then call {@link
 * #endRow()} or {@link #cancelRow()}. Columns keep the order in which they were first requested.
 * The designated timestamp goes last (docs/internals/protocol.md, "Messages and frames"). Columns
 * and capacity outlive {@link #clear()}, so that a steady stream allocates nothing.
 *
 * <p>Producer thread only. More than {@link QwpLimits#MAX_FRAME_ROWS} rows may be buffered; a
 * message takes at most that many of them.
 */
public final class TableBlock {
  private static final byte[] NO_NAME = {};

  /** Per-column overhead in a one-row message, in bytes: lengths, type, nulls and offsets. */
  private static final int COLUMN_OVERHEAD = 16;

  /** Bytes for the counts that precede the columns. Each count takes at most five. */
  private static final int MESSAGE_OVERHEAD = 32;

  final byte[] tableUtf8;
  private final String table;
  private final int maxNameBytes;
  private final List<ColumnBuffer> columns = new ArrayList<>();
  private final Map<String, ColumnBuffer> bySpelling = new HashMap<>();
  private final Map<String, ColumnBuffer> byFoldedName = new HashMap<>();
  private SymbolDictionary dictionary;
  private ColumnBuffer designated;
  private int rows;
  private int expected;
  private int columnsEnded;
  private boolean designatedEnded;
  private int published;
  private int columnsBefore; // as ended, before the last row
  private boolean designatedBefore;
  private int columnsAdded;
  private int columnsAnnounced; // column count at the last noteColumns()
  private long columnBytes; // size of a row with names, without variable-length values
  private long variableBytes; // size of the current row's variable-length values

  /**
   * @param table name of the table
   * @param dictionary assigns symbol ids
   * @param maxNameBytes maximum name length in UTF-8 bytes; {@link QwpLimits#MAX_NAME_BYTES} in a
   *     server's default settings
   * @throws SfException NAME_INVALID if QuestDB would not accept the table's name
   */
  public TableBlock(String table, SymbolDictionary dictionary, int maxNameBytes) {
    this.table = table;
    this.tableUtf8 = Names.table(table, maxNameBytes);
    this.dictionary = Objects.requireNonNull(dictionary, "dictionary");
    this.maxNameBytes = maxNameBytes;
  }

  public String table() {
    return table;
  }

  /** The dictionary that assigns this block's symbol ids. */
  public SymbolDictionary dictionary() {
    return dictionary;
  }

  /** Rows ended since the last {@link #clear()}. */
  public int rows() {
    return rows;
  }

  /**
   * Finds a column, ignoring case, or adds it with nulls for earlier rows. Lookup is fastest if
   * every row requests its columns in the same order.
   *
   * @throws SfException TYPE_CONFLICT if the column exists with another type, NAME_INVALID if
   *     QuestDB would not accept the name, LIMIT_EXCEEDED beyond {@link QwpLimits#MAX_COLUMNS},
   *     TYPE_UNSUPPORTED for LONG_ARRAY
   */
  public ColumnBuffer column(String name, QwpType type) {
    ColumnBuffer column;
    if (expected < columns.size() && columns.get(expected).name().equals(name)) {
      column = columns.get(expected++);
    } else {
      column = find(name);
      if (column == null) {
        column = add(name, type);
      }
      expected = column.ordinal + 1;
    }
    return ofType(column, type);
  }

  /**
   * Finds or adds the designated timestamp column. Without one, the server assigns timestamps. The
   * server's handling of a null timestamp is unspecified, so set it in all rows of a block or in
   * none.
   *
   * @param type TIMESTAMP (µs) or TIMESTAMP_NANOS
   * @throws SfException TYPE_CONFLICT if the column exists with the other type
   */
  public ColumnBuffer designated(QwpType type) {
    if (type != QwpType.TIMESTAMP && type != QwpType.TIMESTAMP_NANOS) {
      throw new IllegalArgumentException("a designated timestamp cannot be " + type);
    }
    if (designated == null) {
      checkColumnLimit();
      designated = new ColumnBuffer(this, "", NO_NAME, -1, type);
      columnBytes += rowBytes(designated);
      columnsAdded++;
    }
    return ofType(designated, type);
  }

  /** The columns in order, excluding the designated timestamp. */
  public List<ColumnBuffer> columns() {
    return Collections.unmodifiableList(columns);
  }

  /** Type of the designated timestamp, or null if no row has one yet. */
  public QwpType designatedType() {
    return designated == null ? null : designated.type();
  }

  /**
   * The earliest designated time of the ended rows [from, to); the largest long if none has one.
   */
  public long oldestMicros(int from, int to) {
    return designated == null ? Long.MAX_VALUE : oldestOf(designated, from, to);
  }

  /**
   * As {@link #oldestMicros}, for the checks of the table. Without a designated timestamp, any
   * timestamp column counts, because the server takes the one that has the name of the table's.
   */
  public long oldestPossibleMicros(int from, int to) {
    long oldest = oldestMicros(from, to);
    for (int i = 0; designated == null && i < columns.size(); i++) {
      QwpType type = columns.get(i).type();
      if (type == QwpType.TIMESTAMP || type == QwpType.TIMESTAMP_NANOS) {
        oldest = Math.min(oldest, oldestOf(columns.get(i), from, to));
      }
    }
    return oldest;
  }

  private static long oldestOf(ColumnBuffer times, int from, int to) {
    long oldest = Long.MAX_VALUE;
    boolean sparse = times.hasNulls(from, to);
    for (int row = from; row < to; row++) {
      if (!sparse || !times.hasNulls(row, row + 1)) {
        oldest = Math.min(oldest, times.microsAt(row));
      }
    }
    return oldest;
  }

  /** The counterpart of {@link #oldestMicros}; the smallest long if no row has a time. */
  public long newestMicros(int from, int to) {
    long newest = Long.MIN_VALUE;
    boolean sparse = designated != null && designated.hasNulls(from, to);
    for (int row = from; designated != null && row < to; row++) {
      if (!sparse || !designated.hasNulls(row, row + 1)) {
        newest = Math.max(newest, designated.microsAt(row));
      }
    }
    return newest;
  }

  /** Whether a column was added since {@link #noteColumns}. Cheap. */
  public boolean hasNewColumns() {
    return columnCount() != columnsAnnounced;
  }

  /** A number that changes whenever a column is added or removed. */
  public int columnChanges() {
    return 2 * columnsAdded - columnCount();
  }

  /** Marks the columns as announced. Call it between rows. */
  public void noteColumns() {
    columnsAnnounced = columnCount();
  }

  private ColumnBuffer find(String name) {
    ColumnBuffer column = bySpelling.get(name);
    return column != null ? column : byFoldedName.get(Names.fold(name));
  }

  private ColumnBuffer add(String name, QwpType type) {
    if (type == QwpType.LONG_ARRAY) {
      throw new SfException(
          ErrorCode.TYPE_UNSUPPORTED,
          ("table '%s', column '%s': QuestDB stores arrays of doubles only, and would misread longs"
                  + " as doubles; write them as DOUBLE_ARRAY or as text")
              .formatted(table, name));
    }
    byte[] utf8 = Names.column(table, name, maxNameBytes);
    checkColumnLimit();
    ColumnBuffer column =
        new ColumnBuffer(this, name, utf8, columns.size(), Objects.requireNonNull(type));
    columns.add(column);
    columnsAdded++;
    columnBytes += rowBytes(column);
    bySpelling.put(name, column);
    byFoldedName.put(Names.fold(name), column);
    return column;
  }

  private void checkColumnLimit() {
    if (columnCount() >= QwpLimits.MAX_COLUMNS) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          "table '"
              + StandIns.shown(table)
              + "' would have more than "
              + QwpLimits.MAX_COLUMNS
              + " columns");
    }
  }

  private static ColumnBuffer ofType(ColumnBuffer column, QwpType type) {
    if (column.type() != type) {
      throw column.cell.error(ErrorCode.TYPE_CONFLICT, "was requested as " + type);
    }
    return column;
  }

  /** Upper bound on a column's bytes for one row, excluding a variable-length value. */
  private static long rowBytes(ColumnBuffer column) {
    return COLUMN_OVERHEAD + column.nameUtf8.length + Math.max(8, column.type().width());
  }

  /** Adds the size of a variable-length value to the current row's estimate. */
  void addRowBytes(long bytes) {
    variableBytes += bytes;
  }

  /**
   * Returns a cheap upper bound on the size of a message with only the current row, its columns and
   * its symbols. It can be far too high for a wide table, so check with {@link RowSize} before
   * refusing a row.
   */
  public long rowBytes() {
    return MessageHeader.SIZE + MESSAGE_OVERHEAD + tableUtf8.length + columnBytes + variableBytes;
  }

  /**
   * Switches to another dictionary. Unpublished rows get new ids in row order, so the earliest rows
   * use the lowest ids.
   */
  public void moveTo(SymbolDictionary fresh) {
    if (fresh == dictionary) {
      return;
    }
    List<ColumnRows> symbols =
        columns.stream().filter(c -> c.type() == QwpType.SYMBOL).map(c -> c.rows).toList();
    symbols.forEach(ColumnRows::resetIds);
    int[] newIds = null; // new id + 1, indexed by old id; an empty block allocates no array
    for (int row = published; row <= rows; row++) { // includes the current row
      for (int i = 0; i < symbols.size(); i++) {
        if (symbols.get(i).hasValue(row)) {
          SymbolStore store = (SymbolStore) symbols.get(i).store();
          int id = store.id(row);
          newIds = newIds == null ? new int[dictionary.size()] : newIds;
          if (newIds[id] == 0) {
            newIds[id] = fresh.idOf(dictionary, id) + 1;
          }
          store.put(row, newIds[id] - 1);
        }
      }
    }
    dictionary = fresh;
  }

  /** Ends the current row; columns that got no value become null. */
  public void endRow() {
    endRows(1);
    variableBytes = 0;
  }

  /**
   * Ends {@code count} rows filled by {@link BulkColumn}. Columns that got no values become null.
   */
  public void endRows(int count) {
    rows = Math.addExact(rows, count);
    expected = 0;
    columnsBefore = columnsEnded;
    designatedBefore = designatedEnded;
    columnsEnded = columns.size();
    designatedEnded = designated != null;
  }

  /** Makes the row that {@link #endRow} has just ended the current one, so it can be cancelled. */
  public void reopenRow() {
    rows--;
    columnsEnded = columnsBefore;
    designatedEnded = designatedBefore;
  }

  /** Discards the current row's values and keeps the columns. */
  public void cancelRow() {
    for (int i = 0; i < columnCount(); i++) {
      columnAt(i).cancel();
    }
    expected = 0;
    variableBytes = 0;
  }

  /**
   * Like {@link #cancelRow()}, but also removes the columns that the row added. A refused row must
   * not add columns to a table or determine their types. The removed buffers throw if used again.
   */
  public void cancelRowAndItsColumns() {
    cancelRow();
    while (columns.size() > columnsEnded) {
      ColumnBuffer column = columns.remove(columns.size() - 1);
      column.rows.detach();
      columnBytes -= rowBytes(column);
      bySpelling.remove(column.name());
      byFoldedName.remove(Names.fold(column.name()));
    }
    if (designated != null && !designatedEnded) {
      designated.rows.detach();
      columnBytes -= rowBytes(designated);
      designated = null;
    }
  }

  /** Exact size of the table block for all ended rows that are not published; O(columns). */
  public long encodedBytes() {
    return encodedBytes(published, rows);
  }

  /**
   * Exact size of the table block of the rows [fromRow, toRow); walks rows only in columns that
   * hold symbols or nulls.
   */
  public long encodedBytes(int fromRow, int toRow) {
    Objects.checkFromToIndex(fromRow, toRow, rows);
    long bytes = WireBuffer.stringBytes(tableUtf8) + Varint.size(toRow - fromRow);
    int written = 0;
    for (int i = 0; i < columnCount(); i++) {
      ColumnBuffer column = columnAt(i);
      if (!column.rows.omitted(fromRow, toRow)) {
        bytes += WireBuffer.stringBytes(column.nameUtf8) + 1 + column.rows.bytes(fromRow, toRow);
        written++;
      }
    }
    return bytes + Varint.size(written);
  }

  /** One more than the highest symbol id in the ended, unpublished rows, or 0; O(columns). */
  public int symbolLimit() {
    return symbolLimit(published, rows);
  }

  /**
   * Like {@link #symbolLimit()} for the rows [fromRow, toRow); walks the rows of symbol columns.
   */
  public int symbolLimit(int fromRow, int toRow) {
    Objects.checkFromToIndex(fromRow, toRow, rows);
    int limit = 0;
    for (int i = 0; i < columns.size(); i++) {
      limit = Math.max(limit, columns.get(i).rows.symbolLimit(fromRow, toRow));
    }
    return limit;
  }

  /**
   * The number of leading rows already published as frames. They are no longer needed, but stay in
   * the block until {@link #clear()}.
   */
  public int published() {
    return published;
  }

  /** Marks all rows before {@code row} as published. */
  public void published(int row) {
    published = Objects.checkIndex(row, rows + 1);
  }

  /**
   * Discards all rows, including the current one. Keeps columns, geohash precision and capacity.
   */
  public void clear() {
    for (int i = 0; i < columnCount(); i++) {
      columnAt(i).clear();
    }
    rows = 0;
    published = 0;
    expected = 0;
    variableBytes = 0;
  }

  /** Writes the table block of the rows [from, to). */
  void write(WireBuffer out, int from, int to) {
    Objects.checkFromToIndex(from, to, rows);
    if (to - from > QwpLimits.MAX_FRAME_ROWS) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          "%s rows of table '%s' in one message; the limit is %s"
              .formatted(to - from, table, QwpLimits.MAX_FRAME_ROWS));
    }
    out.putString(tableUtf8);
    out.putVarint(to - from);
    int written = 0;
    for (int i = 0; i < columnCount(); i++) {
      written += columnAt(i).rows.omitted(from, to) ? 0 : 1;
    }
    out.putVarint(written);
    for (int i = 0; i < columnCount(); i++) {
      ColumnBuffer column = columnAt(i);
      if (!column.rows.omitted(from, to)) {
        out.putString(column.nameUtf8);
        out.putByte(column.type().code());
      }
    }
    for (int i = 0; i < columnCount(); i++) {
      ColumnRows data = columnAt(i).rows;
      if (!data.omitted(from, to)) {
        data.write(out, from, to);
      }
    }
  }

  int columnCount() {
    return columns.size() + (designated == null ? 0 : 1);
  }

  ColumnBuffer columnAt(int i) {
    return i < columns.size() ? columns.get(i) : designated;
  }
}
