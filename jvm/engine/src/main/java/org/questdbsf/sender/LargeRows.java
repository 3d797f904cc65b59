package org.questdbsf.sender;

import java.io.IOException;
import java.util.Arrays;
import org.questdbsf.config.Policy;
import org.questdbsf.deliver.SendLoopContext;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.reject.Category;
import org.questdbsf.reject.DeadLetterSink;
import org.questdbsf.reject.ErrorPolicy;
import org.questdbsf.reject.Refusal.Hope;
import org.questdbsf.reject.SenderError;
import org.questdbsf.replay.SymbolEpochs;

/**
 * Handles rows that no longer fit a frame because the servers lowered their caps. They follow the
 * policy for frames that do not fit their table. If it is to drop, each row that no host accepts is
 * stored as a dead letter, counted and reported, and later rows proceed. Otherwise all rows wait,
 * as they do if some host has a larger cap or has not yet advertised one. Producer's thread only.
 */
final class LargeRows {
  private final SendLoopContext context;
  private final Policy policy;

  LargeRows(SendLoopContext context) {
    this.context = context;
    boolean canKeep = context.deadLetters() != null;
    this.policy =
        new ErrorPolicy(context.config(), context.defaults(), canKeep)
            .of(Category.LOCAL_FAILURE, Hope.NONE);
  }

  /**
   * Drops a block's first unpublished row.
   *
   * @throws SfException FRAME_TOO_LARGE if the row is not dropped
   */
  void setAside(TableBlock block, long bytes, SfException tooLarge) {
    if (policy != Policy.DROP || !context.sizeLimit().fitsNoHost(bytes)) {
      throw tooLarge;
    }
    long next = context.ring().publishedFsn() + 1;
    SenderError error =
        new SenderError(
            Category.LOCAL_FAILURE,
            Policy.DROP,
            -1,
            -1,
            next,
            next - 1,
            block.table(),
            1,
            tooLarge.getMessage(),
            null,
            context.clock().now(),
            null);
    String keptIn = context.deadLetters() == null ? null : keep(block, error);
    block.published(block.published() + 1);
    context.counters().rowsDropped.increment();
    context.inbox().offer(error.withDeadLetter(keptIn));
  }

  private String keep(TableBlock block, SenderError error) {
    try {
      byte[] message = message(block);
      return context.deadLetters().store(context.name(), DeadLetterSink.NO_FRAME, message, error);
    } catch (IOException | RuntimeException e) { // third-party file systems throw both
      throw new SfException(
          ErrorCode.FRAME_TOO_LARGE,
          error.message() + "; not dropped, because it cannot be kept: " + e,
          e);
    }
  }

  /** Encodes a message with only the first unpublished row and its symbols. */
  private static byte[] message(TableBlock block) {
    int row = block.published();
    SymbolDictionary own = SymbolEpochs.dictionary();
    block.moveTo(own);
    MessageEncoder encoder = new MessageEncoder();
    encoder.encode(block, row, row + 1, own, 0, block.symbolLimit(row, row + 1));
    return Arrays.copyOf(encoder.array(), encoder.length());
  }
}
