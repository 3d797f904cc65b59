package org.questdbsf.spark.losses;

import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.net.Backoff;
import org.questdbsf.spark.deadletter.DeadLetterDir;

/**
 * Decides when a failed read or save of a {@linkplain org.questdbsf.spark ledger} is retried, on
 * which thread, and when to warn.
 *
 * <p>A background thread normally does that work. Some storage gives credentials only to the
 * stream's own thread, so after a failure that thread tries too. {@code KeeperTasks} lets only one
 * of them in at a time; methods marked "any thread" need no such guard.
 */
final class StorageRetries {
  private static final long MIN_PAUSE_MILLIS = 200;
  private static final long MAX_PAUSE_MILLIS = 60_000;
  private static final int MAX_SILENT_FAILURES = 4;

  /** A stream that has ended must not keep a thread for ever. */
  private static final int MAX_FAILURES_AFTER_END = 20;

  private final LedgerStorage files;
  private final Consumer<Warning> warnings;
  private volatile boolean needsStreamThread;
  private volatile boolean warned; // never cleared
  @Nullable private String cause; // why the latest failure happened; null before any failure
  private boolean streamThreadHasAccess; // the latest save ran on that thread
  private int failures; // since the latest save
  private int failuresAfterEnd; // since the stream's end; a save does not reset this

  StorageRetries(LedgerStorage files, Consumer<Warning> warnings) {
    this.files = files;
    this.warnings = warnings;
  }

  /** Whether the stream's thread should try the next save. Any thread. */
  boolean needsStreamThread() {
    return needsStreamThread;
  }

  /** Records a successful save. If the stream's thread made it, it makes the next one too. */
  void saved(boolean onStreamThread) {
    needsStreamThread = onStreamThread;
    streamThreadHasAccess = onStreamThread;
    failures = 0;
  }

  /**
   * Records a failure, and returns whether to retry in the background. A failure on the stream's
   * thread warns at once. Background failures do not warn while that thread's saves make up for
   * them.
   *
   * @param ended whether the stream has ended
   */
  boolean failed(Exception e, boolean onStreamThread, boolean ended) {
    cause = DeadLetterDir.shown(e);
    needsStreamThread = true;
    failures++;
    boolean hasTriedEnough = ended || failures > MAX_SILENT_FAILURES;
    boolean noThreadCanSave = !streamThreadHasAccess && hasTriedEnough;
    if (onStreamThread || noThreadCanSave) {
      warn(e);
    }
    if (!ended) {
      return true;
    }
    failuresAfterEnd++;
    return failuresAfterEnd < MAX_FAILURES_AFTER_END;
  }

  long pauseMillis() {
    return Backoff.doubled(MIN_PAUSE_MILLIS, MAX_PAUSE_MILLIS, failures - 1L);
  }

  /** Completes the health text, as in "unknown until the ledger in X is read". */
  String unreadReason() {
    return "until the ledger in " + files + " is read" + (cause == null ? "" : ": " + cause);
  }

  /** Warns once in a run. Any thread. */
  void warn(Exception e) {
    if (!warned) {
      warned = true;
      warnings.accept(
          new Warning(
              WarningCode.LOSS_DETECTION_OFF,
              "The ledger in %s cannot be read or saved, so data loss on the server may not be detected: %s. Give the driver read and write access to that directory; see questdb-sf manual losses."
                  .formatted(files, DeadLetterDir.shown(e))));
    }
  }
}
