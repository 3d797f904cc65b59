package org.questdbsf.read;

import java.util.List;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.result.ResultType;

/**
 * Chooses how many rows a server may put into one batch, and tells when a query needs a new choice.
 *
 * <p>A server collects that many rows and sends as many as fit its send buffer, by default 2 MiB.
 * It frees their memory only when a whole batch fits. While batches are cut, it therefore keeps all
 * that it has sent, and at 2 GiB in one column it crashes. The number is fixed for a connection.
 */
public final class BatchSize {
  /** Half of the default send buffer, so that rows may be twice as wide as expected. */
  private static final int TARGET_BYTES = 1 << 20;

  private static final int MAX_ROWS = 16_384;

  /** Limits what one batch takes on the server if values are suddenly much longer. */
  private static final int MAX_ROWS_OF_VARYING_WIDTH = 2_048;

  /** The width to expect if nothing is known, as for a view. */
  private static final int UNKNOWN_WIDTH = 8_192;

  /** A larger size is worth a new query after this many batches that were nearly empty. */
  private static final int SMALL_BATCHES = 512;

  private static final int SMALL_BYTES = TARGET_BYTES / 16;

  private final int maxRows;
  private int rows;
  private int smallestCut;
  private long keptBytes;
  private int smallBatches;

  /**
   * Makes the first choice.
   *
   * @param rowBytes the expected width of a row with texts, binaries or arrays; 0 if it is unknown
   * @param limit the user's upper limit
   */
  BatchSize(List<ResultType> columns, long rowBytes, int limit) {
    // One more byte for each column covers its null bitmap; 8 cover a symbol's id or an offset.
    long fixed = columns.stream().mapToLong(column -> widthOf(column) + 1).sum();
    boolean varies = columns.stream().anyMatch(column -> varies(column.type()));
    maxRows = fitting(fixed, Math.min(limit, varies ? MAX_ROWS_OF_VARYING_WIDTH : MAX_ROWS));
    rows = varies ? fitting(rowBytes > 0 ? rowBytes : UNKNOWN_WIDTH, maxRows) : maxRows;
  }

  private static int widthOf(ResultType column) {
    return column.type().width() > 0 ? column.type().width() : Long.BYTES;
  }

  /** Whether the size of a batch depends on the values of this type. */
  public static boolean varies(QwpType type) {
    return switch (type) {
      case VARCHAR, BINARY, DOUBLE_ARRAY, LONG_ARRAY -> true;
      default -> false;
    };
  }

  private static int fitting(long width, int most) {
    return (int) Math.max(1, Math.min(most, TARGET_BYTES / width));
  }

  /** The rows for a new query, corrected by what the last query has shown. */
  int forNewQuery() {
    rows = wanted();
    keptBytes = 0;
    smallBatches = 0;
    return rows;
  }

  /** The rows that a new query would get. */
  int wanted() {
    if (keptBytes > 0) {
      return Math.max(1, smallestCut / 2);
    }
    return isTooSmall() ? Math.min(maxRows, rows * (TARGET_BYTES / SMALL_BYTES)) : rows;
  }

  /**
   * Notes a batch that was not the last of its query.
   *
   * @param bytes its size without new symbols, which end a batch early but leave nothing behind
   */
  void note(int batchRows, long bytes) {
    if (batchRows < rows) {
      smallestCut = keptBytes == 0 ? batchRows : Math.min(smallestCut, batchRows);
      keptBytes += bytes;
    } else {
      keptBytes = 0;
    }
    smallBatches = batchRows == rows && bytes < SMALL_BYTES ? smallBatches + 1 : 0;
  }

  /** The bytes of the cut batches since the last whole one, which the server still keeps. */
  long keptBytes() {
    return keptBytes;
  }

  /** Whether batches have long been much smaller than they may be. */
  boolean isTooSmall() {
    return smallBatches >= SMALL_BATCHES && rows < maxRows;
  }
}
