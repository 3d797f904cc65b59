package org.questdbsf.testserver;

import io.netty.buffer.ByteBuf;
import io.questdb.cairo.sql.RecordCursor;
import io.questdb.cairo.sql.RecordMetadata;
import java.util.ArrayList;
import java.util.List;

/** Cuts the rows of a cursor into RESULT_BATCH frames. Holds one batch at a time. */
final class ResultBatches {
  static final int MAX_ROWS = 16_384;

  /** The real server's send buffer, less room for the headers. */
  private static final int MAX_BYTES = (2 << 20) - 64;

  private final long request;
  private final RecordCursor cursor;
  private final ResultSymbols symbols;
  private final ResultCells cells;
  private final List<ResultColumn> columns = new ArrayList<>();
  private long batches;
  private long totalRows;

  /** Whether the cursor stands on a row that is in no batch yet. */
  private boolean onRow;

  ResultBatches(long request, RecordMetadata metadata, RecordCursor cursor, ResultSymbols symbols)
      throws RefusedException {
    this.request = request;
    this.cursor = cursor;
    this.symbols = symbols;
    this.cells = new ResultCells(symbols);
    for (int i = 0; i < metadata.getColumnCount(); i++) {
      columns.add(new ResultColumn(metadata.getColumnName(i), metadata.getColumnType(i)));
    }
    onRow = cursor.hasNext();
  }

  /** A result without rows still has one batch, for the schema. */
  boolean hasNext() {
    return onRow || batches == 0;
  }

  long count() {
    return batches;
  }

  ByteBuf next(int maxRows) throws RefusedException {
    int rows = 0;
    for (; onRow && rows < maxRows && addRow(); rows++) {
      onRow = cursor.hasNext();
    }
    if (onRow && rows == 0) {
      throw new RefusedException(ReadFrames.LIMIT, "a single row exceeds the send buffer");
    }
    int count = rows;
    ByteBuf frame = ReadFrames.batch(request, batches, out -> write(count, out));
    batches++;
    totalRows += rows;
    return frame;
  }

  ByteBuf end() {
    return ReadFrames.end(request, batches - 1, totalRows);
  }

  /** Adds the cursor's row, unless the batch would become too large. */
  private boolean addRow() {
    int unsent = symbols.unsent();
    long bytes = 0;
    for (int i = 0; i < columns.size(); i++) {
      columns.get(i).add(cells, cursor.getRecord(), i);
      bytes += columns.get(i).maxBytes();
    }
    if (bytes + symbols.deltaBytes() <= MAX_BYTES) {
      return true;
    }
    columns.forEach(ResultColumn::removeLast);
    symbols.keepUnsent(unsent);
    return false;
  }

  private void write(int rows, ByteBuf out) {
    symbols.writeDelta(out);
    ReadFrames.text(out, ""); // the table's name
    ReadFrames.varint(out, rows);
    if (batches == 0) {
      ReadFrames.varint(out, columns.size());
      columns.forEach(column -> column.writeSchema(out));
    }
    columns.forEach(column -> column.drainTo(out));
  }
}
