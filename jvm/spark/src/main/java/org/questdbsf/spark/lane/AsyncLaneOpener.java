package org.questdbsf.spark.lane;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/**
 * Opens a lane off the task's thread, because an interrupt would close files in use. If the task is
 * interrupted, the open continues and a callback gets the result.
 */
final class AsyncLaneOpener {
  /** The task was interrupted; the open continues. */
  static final class AbandonedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    AbandonedException(InterruptedException cause) {
      super(cause);
    }

    InterruptedException interrupt() {
      return (InterruptedException) getCause();
    }
  }

  private AsyncLaneOpener() {}

  /**
   * Opens a lane and waits for it.
   *
   * @param late receives the lane or the failure if the task was interrupted
   * @throws AbandonedException when the task is interrupted
   * @throws SfException if no lane can be opened
   */
  static Lane open(LaneOpener opener, BiConsumer<Lane, Throwable> late) {
    CompletableFuture<Lane> opening = Housekeeper.call(opener::open);
    try {
      return opening.get();
    } catch (InterruptedException e) {
      opening.whenComplete(late);
      throw new AbandonedException(e);
    } catch (ExecutionException e) {
      throw reason(e.getCause());
    }
  }

  private static SfException reason(Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null && !(cause instanceof SfException)) {
      cause = cause.getCause();
    }
    if (cause instanceof SfException known) {
      return new SfException(known.code(), known.detail(), known);
    }
    return new SfException(
        ErrorCode.DISK_FAILED, "no slot can be opened in sf_dir: " + cause + ".", cause);
  }
}
