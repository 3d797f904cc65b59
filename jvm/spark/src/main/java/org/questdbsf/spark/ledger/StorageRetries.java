package org.questdbsf.spark.ledger;

import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.questdbsf.spark.deadletter.DeadLetterDir;

/**
 * Decides when failed work on a ledger's files is retried, on which thread, and when to warn. The
 * caller is the stream's thread, which may have credentials that the background thread lacks.
 */
final class StorageRetries {
  private static final long MIN_PAUSE_MILLIS = 200;
  private static final long MAX_PAUSE_MILLIS = 60_000;
  private static final int MAX_SILENT_FAILURES = 4;

  /** A stream that has ended must not keep a thread for ever. */
  private static final int MAX_FAILURES_AFTER_END = 20;

  private final LedgerStorage files;
  private final Consumer<String> warnings;
  private volatile boolean needsCaller; // set by a failure, cleared by a save in the background
  private volatile boolean warned; // never cleared
  @Nullable private String cause; // why the latest failure happened; null before any failure
  private boolean callerHasAccess; // the latest save ran on the caller's thread
  private int failures; // since the latest save
  private int failuresAfterEnd; // since the stream's end; a save does not reset this

  StorageRetries(LedgerStorage files, Consumer<String> warnings) {
    this.files = files;
    this.warnings = warnings;
  }

  /** Whether the background thread has failed since its last save. Any thread. */
  boolean needsCaller() {
    return needsCaller;
  }

  void saved(boolean byCaller) {
    needsCaller = byCaller;
    callerHasAccess = byCaller;
    failures = 0;
  }

  /** Records a failure, and returns whether to retry in the background. */
  boolean failed(Exception e, boolean byCaller, boolean ended) {
    cause = DeadLetterDir.shown(e);
    needsCaller = true;
    failures++;
    boolean hasTriedEnough = ended || failures > MAX_SILENT_FAILURES;
    boolean noThreadCanSave = !callerHasAccess && hasTriedEnough;
    if (byCaller || noThreadCanSave) {
      warn(e);
    }
    if (!ended) {
      return true;
    }
    failuresAfterEnd++;
    return failuresAfterEnd < MAX_FAILURES_AFTER_END;
  }

  long pauseMillis() {
    int doublings = Math.min(failures - 1, 10);
    return Math.min(MAX_PAUSE_MILLIS, MIN_PAUSE_MILLIS << doublings);
  }

  /** What follows "unknown" in the health of a stream whose ledger is unread. */
  String untilRead() {
    return "until the ledger in " + files + " is read" + (cause == null ? "" : ": " + cause);
  }

  /** Warns once in a run. Any thread. */
  void warn(Exception e) {
    if (!warned) {
      warned = true;
      warnings.accept(
          "The ledger in %s cannot be kept, so a loss of rows on the server may go unnoticed: %s. Let the driver read and write there; see questdb-sf manual losses."
              .formatted(files, DeadLetterDir.shown(e)));
    }
  }
}
