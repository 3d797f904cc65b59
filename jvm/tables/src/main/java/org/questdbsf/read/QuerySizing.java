package org.questdbsf.read;

import java.util.function.BooleanSupplier;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * Bounds the memory that the queries of one {@link SelectCursor} take, on the server and here. A
 * query's batch size is fixed and its symbol dictionary only grows, so the remedy for both is a new
 * query. This class asks for one by throwing {@link QueryInterrupted}.
 */
final class QuerySizing {
  /** Bytes that the server may send ahead: a few batches. */
  private static final long WINDOW = 4 << 20;

  /** For each millisecond of a round trip, so that the distance does not limit the rate. */
  private static final long WINDOW_PER_MILLI = 400 << 10;

  /** Also for a result that cannot be continued, so that it arrives within the server's limit. */
  static final long MAX_WINDOW = 32 << 20;

  /** Above this size of the symbol dictionary, a new query starts a new one if that is safe. */
  private static final long SYMBOL_BYTES = 8 << 20;

  private static final long MAX_SYMBOL_BYTES = 128 << 20;

  /** Above this many bytes that the server keeps, a new query begins if that is safe. */
  private static final long KEPT_BYTES = 4 << 20;

  private static final long MAX_KEPT_BYTES = 16 << 20;

  /** A smaller batch was not cut to fit a send buffer. */
  private static final int MIN_CUT_BYTES = 32 << 10;

  private final BatchSize batchSize;
  private final ReadPosition position;
  private final BooleanSupplier canContinue;
  private int heldBytes;

  /** Asks {@code canContinue} only if a new query would help, because it may cost a lookup. */
  QuerySizing(BatchSize batchSize, ReadPosition position, BooleanSupplier canContinue) {
    this.batchSize = batchSize;
    this.position = position;
    this.canContinue = canContinue;
  }

  /** See {@link BatchSize#forNewQuery}. */
  int rowsForNewQuery() {
    return batchSize.forNewQuery();
  }

  /** How many bytes the server may send ahead. */
  long window(long roundTripMillis) {
    long far = roundTripMillis * WINDOW_PER_MILLI;
    return position.isOrdered() ? Math.max(WINDOW, Math.min(far, MAX_WINDOW)) : MAX_WINDOW;
  }

  /** Ends a query whose symbol dictionary is too large. */
  void limitSymbols(long bytes) throws QueryInterrupted {
    if (position.hasAdvanced()
        && (bytes > MAX_SYMBOL_BYTES || (bytes > SYMBOL_BYTES && canContinue.getAsBoolean()))) {
      throw new QueryInterrupted(
          "its symbols take " + bytes + " bytes (cast the column to VARCHAR)", true);
    }
  }

  /**
   * Notes that a batch has arrived, so the one that is held back was not the last of its query.
   *
   * @param heldRows 0 if the new batch is the first
   * @param newBytes the size of the new batch's values
   */
  void noteBatch(int heldRows, int newBytes) throws QueryInterrupted {
    if (heldRows > 0) {
      batchSize.note(heldRows, heldBytes);
      resizeBatches();
    }
    heldBytes = newBytes;
  }

  /** Ends a query whose batches have the wrong size; see {@link BatchSize}. */
  private void resizeBatches() throws QueryInterrupted {
    long kept = batchSize.keptBytes();
    boolean canRestart = position.rows() == 0 && heldBytes > MIN_CUT_BYTES;
    if (kept > MAX_KEPT_BYTES && !position.isOrdered()) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          ("after %s rows, the rows became so wide that the server keeps them all in memory, which"
                  + " can crash it. Set max_batch_rows=%s.")
              .formatted(position.rows(), batchSize.wanted()));
    }
    if (kept > (canRestart ? 0 : MAX_KEPT_BYTES)
        || ((kept > KEPT_BYTES || batchSize.isTooSmall()) && canContinue.getAsBoolean())) {
      throw new QueryInterrupted("the rows need max_batch_rows=" + batchSize.wanted(), false);
    }
  }
}
