package org.questdbsf.staged.ending;

import java.time.Instant;
import java.util.Optional;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.RowSet;
import org.questdbsf.server.StagingSql;
import org.questdbsf.staged.claim.Heartbeat;
import org.questdbsf.staged.ending.Outcome.Change;
import org.questdbsf.staged.ending.Outcome.Staged;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.StagedRequest;
import org.questdbsf.staged.request.StagingTables;
import org.slf4j.Logger;

/**
 * Derives from the {@link Outcome} of a staged write which of its temporary tables stay, what its
 * error says, and what the user should do. Only {@link #of} asks the server.
 *
 * @param createsTarget whether the write was to create its table
 * @param lostLock whether another write has taken over
 * @param lostRows whether the server has lost rows of the staging table
 */
public record Ending(
    Outcome outcome,
    StagingTables names,
    Endpoint host,
    boolean createsTarget,
    boolean lostLock,
    boolean lostRows) {
  private static final Logger LOG = EscapingLogger.of(Ending.class);

  private static final String RERUN_READS_NEW_ROWS =
      "This write reads the rows that it replaces, so a rerun may read its new rows and apply a"
          + " change twice. To restore the missing rows, run a DELETE on the table that matches no"
          + " row. Then run the write again only if the table still has the old rows.";

  /** What the server can tell about a write that has failed. */
  public interface Lookup {
    /** Whether another write is known to have taken the lock over. */
    boolean wasLost();

    /** Whether the staging table is known to lack some of the rows that the claim names. */
    boolean hasLostStagedRows();
  }

  /** Unlike {@link #of}, does not ask the server for a lost lock or lost rows. */
  public static Ending withoutLookup(Outcome outcome, StagedRequest request, Endpoint host) {
    return new Ending(
        outcome,
        request.names(),
        host,
        request.isCreation(),
        /* lostLock= */ false,
        /* lostRows= */ false);
  }

  /** Looks up whether a lost lock explains the failure, and whether the staged rows are intact. */
  public static Ending of(Outcome outcome, StagedRequest request, Endpoint host, Lookup lock) {
    Change change = outcome.change();
    TargetState state = outcome.state();
    boolean canAsk = outcome.hasFailed() && !(outcome.failure() instanceof InterruptedException);
    boolean neededLock =
        change instanceof Change.InPlace
            ? state != TargetState.REPLACED
            : change instanceof Change.None && outcome.failure() instanceof SqlFailure;
    boolean promisesRows =
        (state == TargetState.INCOMPLETE && change instanceof Change.InPlace)
            || (state == TargetState.UNKNOWN
                && (change instanceof Change.Append
                    || change instanceof Change.Upsert
                    || change instanceof Change.Merge));
    return new Ending(
        outcome,
        request.names(),
        host,
        request.isCreation(),
        /* lostLock= */ canAsk && neededLock && lock.wasLost(),
        /* lostRows= */ canAsk && promisesRows && lock.hasLostStagedRows());
  }

  /** The error of a write that has met an obstacle before its change. */
  public static StagedFailure before(Obstacle obstacle, StagedRequest request, Endpoint host) {
    return withoutLookup(Outcome.stopped(obstacle), request, host).error();
  }

  /** Describes a write that was to create its table, and has left everything as it was. */
  public static String notCreated(String reason, String advice) {
    return "%s, so nothing was written. %s".formatted(reason, advice);
  }

  /** Whether the temporary tables may hold the only copy of some rows. */
  boolean keepsTables() {
    return switch (outcome.state()) {
      case REPLACED -> false;
      // Other writers may have reached the new table while it had the target's name.
      case UNCHANGED -> outcome.change() instanceof Change.Swap;
      case INCOMPLETE -> outcome.change() instanceof Change.InPlace;
      case UNKNOWN -> true;
    };
  }

  /**
   * Whether the next write needs the claim, to finish this one or not to repeat it. After a rename,
   * the names of the tables tell how far it came, and an upsert can be repeated.
   */
  boolean keepsClaim() {
    Change change = outcome.change();
    return keepsTables()
        && (change instanceof Change.InPlace
            || change instanceof Change.Append
            || change instanceof Change.None);
  }

  /** Throws the write's error, if it has failed. */
  public void raise() throws InterruptedException {
    Exception failure = outcome.failure();
    if (failure == null) {
      return;
    }
    boolean isUnchanged = outcome.state() == TargetState.UNCHANGED;
    if (failure instanceof InterruptedException interrupt && isUnchanged) {
      if (keepsTables()) {
        LOG.error("{}", message());
      }
      throw interrupt;
    }
    boolean isFromStep = failure instanceof Obstacle || failure instanceof SqlFailure;
    if (failure instanceof RuntimeException complete && isUnchanged && !isFromStep && !lostLock) {
      throw complete;
    }
    throw error();
  }

  private StagedFailure error() {
    Throwable cause = outcome.failure() instanceof Obstacle ? null : outcome.failure();
    boolean isRejection = outcome.state() == TargetState.UNCHANGED && ownAdvice().isPresent();
    var error = new StagedFailure(code(), message(), cause, outcome.state(), advice(), isRejection);
    if (outcome.failure() instanceof Obstacle obstacle && !lostLock) {
      error.withFactsOf(obstacle);
    }
    return error;
  }

  private ErrorCode code() {
    Change change = outcome.change();
    boolean repeatMayHarm =
        change instanceof Change.Append
            || change instanceof Change.Creation
            || change instanceof Change.Merge;
    if (lostLock) {
      return ErrorCode.TABLE_MISMATCH;
    } else if (outcome.state() == TargetState.REPLACED && change instanceof Change.Merge) {
      return ErrorCode.FAILED_AFTER_COMMIT;
    } else if (outcome.state() == TargetState.UNKNOWN && repeatMayHarm) {
      return ErrorCode.OUTCOME_UNKNOWN;
    } else if (outcome.failure() instanceof SqlFailure failure) {
      return StagingSql.code(failure);
    } else if (outcome.failure() instanceof SfException error) {
      return error.code();
    }
    return wasInterrupted() ? ErrorCode.CONNECT_FAILED : ErrorCode.OUTCOME_UNKNOWN;
  }

  private boolean wasInterrupted() {
    return outcome.failure() instanceof InterruptedException;
  }

  private String reason() {
    String text = wasInterrupted() ? "the write was interrupted" : outcome.failure().toString();
    if (outcome.failure() instanceof SqlFailure failure) {
      text = failure.describe();
    } else if (outcome.failure() instanceof SfException error) {
      text = error.detail();
    }
    return text.replaceFirst("\\.$", "");
  }

  /** The fix for an obstacle that a rerun alone does not remove. */
  private Optional<String> ownAdvice() {
    return outcome.failure() instanceof Obstacle obstacle ? obstacle.advice() : Optional.empty();
  }

  private String message() {
    if (lostLock) {
      return "this write to table '%s' was silent for more than %s seconds, so another has taken over, and the server has refused what this one sent afterwards. Unless that other write was its retry, run it again."
          .formatted(names.target(), Heartbeat.SILENCE_MILLIS / 1000);
    }
    if (lostRows) {
      return afterLossOfStagedRows();
    }
    return switch (outcome.state()) {
      case UNCHANGED -> unchanged();
      case REPLACED -> replaced();
      case INCOMPLETE -> incomplete();
      case UNKNOWN -> unknown();
    };
  }

  /** Promises no rows that the staging table no longer has. */
  private String afterLossOfStagedRows() {
    String state =
        outcome.change() instanceof Change.InPlace change
            ? "may lack rows " + change.rows()
            : "may have only a part of the new rows";
    return "table '%s' %s: %s. The server has lost rows of the staging table too, so only a part of the rows is in table '%s'%s. Compare these times with their source, and load what is missing."
        .formatted(names.target(), state, reason(), names.staging(), backup());
  }

  private String backup() {
    return outcome.change() instanceof Change.InPlace change && change.hasBackup()
        ? ", and the old ones in table '%s'".formatted(names.backup())
        : "";
  }

  private String unchanged() {
    String kept = "";
    if (outcome.change() instanceof Change.Swap swap) {
      if (!(outcome.failure() instanceof Obstacle)) {
        return failedSwap(
            swap,
            "The table keeps its old rows, and all new rows are in table '%s'"
                .formatted(swap.newTable()));
      }
      kept =
          ". The new rows, and any that others wrote just now, are in table '%s'"
              .formatted(swap.newTable());
    }
    if (ownAdvice().isPresent()) {
      if (createsTarget) {
        return notCreated(reason() + kept, ownAdvice().get());
      }
      String named = "'%s'".formatted(names.target());
      String table = reason().contains("table " + named) ? "The table" : "Table " + named;
      return "%s%s. %s is unchanged. %s".formatted(reason(), kept, table, ownAdvice().get());
    }
    boolean isDenied = outcome.failure() instanceof SqlFailure e && e.denial().isPresent();
    String state = createsTarget ? "was not created" : "was not changed and keeps its rows";
    return "table '%s' %s: %s%s. %s the write again."
        .formatted(names.target(), state, reason(), kept, isDenied ? "Then run" : "Run");
  }

  /** Except for a merge, only a conflict fails a write that has made its whole change. */
  private String replaced() {
    if (outcome.change() instanceof Change.Merge merge) {
      String step = outcome.failure() instanceof Obstacle ? "" : "a later step failed: ";
      return "the %s on table '%s' is committed with all %s rows, so do not repeat it. However, %s%s."
          .formatted(merge.statement(), names.target(), merge.rows(), step, reason());
    }
    return "table '%s' has the new rows %s, but %s."
        .formatted(names.target(), changedRows(), reason());
  }

  private RowSet changedRows() {
    if (outcome.change() instanceof Change.InPlace inPlace) {
      return inPlace.rows();
    }
    return outcome.change() instanceof Change.Upsert upsert
        ? upsert.rows()
        : ((Change.Batches) outcome.change()).rows();
  }

  private String incomplete() {
    if (outcome.change() instanceof Change.Versions) {
      return "table '%s' may have only some of the new rows: %s. Run the write again, which is idempotent."
          .formatted(names.target(), reason());
    }
    if (outcome.change() instanceof Change.PartlyReplaced part) {
      return "table '%s' has the new rows from %s on, but still the old rows before that: %s. %s"
          .formatted(
              names.target(),
              part.from(),
              reason(),
              part.wasRead() ? rerunBefore(part.from()) : "Run the write again.");
    }
    if (outcome.change() instanceof Change.Creation) {
      return "table '%s' was created, but is incomplete: %s. Run the write again in overwrite mode, unless others have written to the table since."
          .formatted(names.target(), reason());
    }
    if (!(outcome.change() instanceof Change.InPlace change)
        || (change.staged() == Staged.NOTHING && !change.hasBackup())) {
      return "table '%s' may still have rows %s: %s. %s"
          .formatted(
              names.target(),
              changedRows(),
              reason(),
              ownAdvice().orElse("Run the statement again."));
    }
    String where =
        change.staged() == Staged.SURVIVORS
            ? "That includes rows that the statement does not name. Table '%s' keeps them, so do not drop it: the next overwrite or DELETE on the table restores them, or says why it cannot."
                .formatted(names.staging())
            : "The new rows are kept in table '%s'%s.".formatted(names.staging(), backup());
    String rerun = ownAdvice().isPresent() ? "Then run the write again." : "Run the write again.";
    where += ownAdvice().map(advice -> " " + advice).orElse("");
    where += " " + (wouldRerunReadNewRows() ? RERUN_READS_NEW_ROWS : rerun);
    return "table '%s' may lack rows %s, because replacing them failed: %s. %s"
        .formatted(names.target(), change.rows(), reason(), where);
  }

  private static String rerunBefore(Instant time) {
    return ("This write reads the rows that it replaces, so run it again only for the timestamps"
            + " before %s. For later ones, it would apply its change twice.")
        .formatted(time);
  }

  private boolean wouldRerunReadNewRows() {
    return outcome.change() instanceof Change.InPlace change && change.wasRead();
  }

  private String unknown() {
    Change change = outcome.change();
    if (change instanceof Change.Append append) {
      return unknownAppend(append);
    } else if (change instanceof Change.Upsert upsert) {
      return "the upsert of the rows %s of table '%s' is not confirmed: %s. No row was removed. Look at these rows, and run the write again if they are the old ones. Table '%s' keeps the new ones."
          .formatted(upsert.rows(), names.target(), reason(), names.staging());
    } else if (change instanceof Change.Merge merge) {
      return "the outcome of the %s on table '%s' is unknown (%s). The table gets all %s rows or none, and nothing was repeated. When query_activity() no longer lists the insert, compare the table with table '%s', which keeps the rows until a later write drops it. Run the statement again only if the table lacks them."
          .formatted(merge.statement(), names.target(), reason(), merge.rows(), names.staging());
    } else if (change instanceof Change.Swap swap) {
      return failedSwap(
          swap,
          "No row is lost: the new rows are in table '%s', and the old rows in '%s'. If one of these is gone, it has the table's name"
              .formatted(swap.newTable(), names.old()));
    } else if (change instanceof Change.Creation creation) {
      return "it is unknown whether table '%s' was created, because the answer to the last step was lost (%s). All new rows are either in that table, or still in table '%s'. In the second case, drop the latter and run the write again."
          .formatted(names.target(), reason(), creation.newTable());
    }
    return "it is unknown how far this write has changed table '%s': %s. Check its rows before you run the write again. Table '%s' keeps the staged rows."
        .formatted(names.target(), reason(), names.staging());
  }

  private String unknownAppend(Change.Append append) {
    if (append.wasAnswered()) {
      return "the append of %s rows to table '%s' is not confirmed (%s). Compare the table with table '%s', which keeps the rows, and drop that one."
          .formatted(append.rows(), names.target(), reason(), names.staging());
    } else if (append.failedPart() != null) {
      return "table '%s' may have only a part of the new rows, because adding those %s failed (%s). Table '%s' keeps them all. Copy what is missing, and drop that table."
          .formatted(names.target(), append.failedPart(), reason(), names.staging());
    }
    return "the outcome of the atomic append to table '%s' is unknown, because its answer was lost (%s). The table gets all %s rows or none. When query_activity() no longer lists the insert, compare the table with table '%s', which keeps the rows, and drop that one."
        .formatted(names.target(), reason(), append.rows(), names.staging());
  }

  private String failedSwap(Change.Swap swap, String where) {
    String late =
        swap.hasLateTables()
            ? ". Rows of other writers may be in tables whose names begin with '%s_late'"
                .formatted(names.staging())
            : "";
    return "the last step of overwriting table '%s' failed on %s: %s. %s%s. %s"
        .formatted(names.target(), host, reason(), where, late, names.howToFinish(swap.newTable()));
  }

  private String advice() {
    if (lostLock) {
      return "Another write has taken over from this one, which had stalled. Unless that was its"
          + " retry, run this write again.";
    }
    boolean lacksSource = lostRows || (outcome.state() == TargetState.INCOMPLETE && createsTarget);
    if (lacksSource) {
      return "The server has lost rows that it had acknowledged, as after a power failure. Follow"
          + " the steps in the error to load them again.";
    }
    if (code() == ErrorCode.FAILED_AFTER_COMMIT) {
      return "This statement is committed, so do not repeat it. Follow the steps in the error.";
    }
    boolean isConflict = outcome.failure() instanceof Obstacle obstacle && obstacle.isConflict();
    return switch (outcome.state()) {
      case UNCHANGED ->
          isConflict
              ? "Another writer was changing the same data, so this write changed no row. Wait"
                  + " until that writer has finished, or pause it. Then run the write again."
              : "This write changed no row. "
                  + ownAdvice()
                      .orElse("Fix the cause that the error names. Then run the write again.");
      case REPLACED ->
          "This write is complete, so do not repeat it. It may have removed rows that another"
              + " writer sent at the same moment. Have that writer send its rows for the times in"
              + " the error again.";
      case INCOMPLETE ->
          "Only a part of this write was applied. Keep any table that the error names, and fix the"
              + " cause. "
              + (wouldRerunReadNewRows()
                  ? RERUN_READS_NEW_ROWS
                  : "Then run the write again, which first restores the missing rows.");
      case UNKNOWN ->
          "The table may have the new rows already. Follow the steps in the error before you"
              + " repeat the write.";
    };
  }
}
