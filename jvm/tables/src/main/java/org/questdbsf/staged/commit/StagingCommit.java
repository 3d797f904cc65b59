package org.questdbsf.staged.commit;

import static org.questdbsf.staged.commit.Plan.addIf;

import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.server.StagingSql;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.ending.Ending;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.IfNameTaken;
import org.questdbsf.staged.request.Obstacle;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.StagedRequest;
import org.questdbsf.staged.request.TargetTable;
import org.questdbsf.staged.rows.Committed;
import org.questdbsf.staged.rows.FreshIds;
import org.questdbsf.staged.rows.NewRows;
import org.questdbsf.staged.rows.Staging;

/**
 * Commits the rows of a staging table as a creation, an append or an overwrite. A <i>rival</i> is
 * another writer that creates the table before this write can. An instance serves one call of
 * {@link #run}.
 */
public final class StagingCommit {
  private final StagedRequest request;
  private final Staging staging;
  private final boolean timedByServer;
  private final FreshIds freshIds;
  private final boolean maySwap;

  private TimeRanges wholeTimes = TimeRanges.none();

  /**
   * Touches no server yet.
   *
   * @param timedByServer whether the rows get their timestamps from the server
   * @param freshIds recognizes the UUIDs that tasks generated for null keys; null if they made none
   * @param maySwap whether all rows go, and the staging table has the target's definition
   */
  public StagingCommit(
      StagedRequest request,
      Staging staging,
      boolean timedByServer,
      FreshIds freshIds,
      boolean maySwap) {
    this.request = request;
    this.staging = staging;
    this.timedByServer = timedByServer;
    this.freshIds = freshIds;
    this.maySwap = maySwap;
  }

  /** The times of which a successful {@link #run} has replaced every row. */
  public TimeRanges wholeTimes() {
    return wholeTimes;
  }

  /**
   * Checks the staged rows, and moves them to the target.
   *
   * @param onRival takes the new context if the rows go to a rival's table
   */
  public Outcome run(
      CommitContext context, Plan.Aim aim, Committed sent, Consumer<CommitContext> onRival)
      throws SqlFailure, InterruptedException {
    context.steps().accept("checking the staged rows");
    NewRows rows = staging.awaitRows(sent);
    return aim == Plan.Aim.CREATE
        ? create(context, rows, onRival)
        : writeToExistingTable(context, aim, request.replaced(), rows);
  }

  private Outcome create(CommitContext context, NewRows rows, Consumer<CommitContext> onRival)
      throws SqlFailure, InterruptedException {
    StagingSql db = context.db();
    String table = request.table();
    context.steps().accept("renaming the staging table");
    TableDescription finished = staging.finish(rows);
    context.heartbeat().stop();
    context.hold().begin();
    Outcome renaming = TableCreation.commit(db, finished, table);
    if (renaming.hasFailed()) {
      return renaming;
    }
    boolean wasRenamed = renaming.state() == TargetState.REPLACED;
    Plan plan = Plan.ofCreation(wasRenamed, request.ifTableExists());
    if (plan == Plan.RENAME) {
      wholeTimes = TimeRanges.all();
      return TableCreation.confirm(db, staging, finished, table);
    }
    context.hold().end();
    String alreadyExists =
        "table '%s' already exists: another writer created it while this statement ran"
            .formatted(table);
    String advice = "To add the rows to it, use INSERT INTO or mode(\"append\").";
    if (plan == Plan.GIVE_WAY) {
      context
          .notes()
          .accept(
              new Warning(
                  WarningCode.TABLE_CREATED_CONCURRENTLY,
                  Ending.notCreated("The " + alreadyExists, advice)));
      return Outcome.NOTHING;
    }
    if (plan == Plan.REFUSE) {
      throw Obstacle.of(alreadyExists).advising(advice);
    }
    TargetTable rival = TargetTable.existing(db, table);
    Optional<String> whyIncompatible = TableCreation.whyIncompatible(db, finished, rival.table());
    if (whyIncompatible.isPresent()) {
      throw Obstacle.of(
              ErrorCode.TABLE_MISMATCH,
              "%s, and %s".formatted(alreadyExists, whyIncompatible.get()))
          .advising("Run the write again, which then follows that table.");
    }
    CommitContext ofRival = context.forTarget(rival);
    onRival.accept(ofRival);
    return writeToRivalTable(ofRival, staging.retarget(rival, finished, rows), alreadyExists);
  }

  /** Appends to, or overwrites, the table that another writer has created meanwhile. */
  private Outcome writeToRivalTable(CommitContext context, NewRows rows, String alreadyExists)
      throws SqlFailure, InterruptedException {
    boolean adds = request.ifTableExists() == IfNameTaken.APPEND;
    Replaced replaced = adds ? new Replaced.None() : new Replaced.All();
    context.startHeartbeat();
    Outcome result = writeToExistingTable(context, Plan.Aim.of(replaced), replaced, rows);
    if (!result.hasFailed() && (rows.count() > 0 || !adds)) {
      context
          .notes()
          .accept(
              new Warning(
                  WarningCode.TABLE_CREATED_CONCURRENTLY,
                  "The %s, so the new rows were %s."
                      .formatted(alreadyExists, adds ? "added to it" : "put in place of its own")));
    }
    return result;
  }

  private Outcome writeToExistingTable(
      CommitContext context, Plan.Aim aim, Replaced replaced, NewRows rows)
      throws SqlFailure, InterruptedException {
    if (aim == Plan.Aim.ADD_ROWS) {
      return append(context, rows);
    }
    OverwriteCommit overwrite = new OverwriteCommit(context, aim, staging, rows);
    Outcome result = overwrite.run(replaced, freshIds, maySwap, timedByServer);
    wholeTimes = overwrite.wholeTimes();
    return result;
  }

  private Outcome append(CommitContext context, NewRows rows)
      throws SqlFailure, InterruptedException {
    Set<Plan.Fact> facts = EnumSet.noneOf(Plan.Fact.class);
    addIf(facts, Plan.Fact.HAS_NEW_ROWS, rows.count() > 0);
    if (Plan.of(Plan.Aim.ADD_ROWS, facts) != Plan.APPEND) {
      return Outcome.NOTHING;
    }
    // A creation that has turned into an append was never promised a single transaction.
    boolean atomic = !request.isCreation() && staging.kept().atomic();
    if (staging.version().isPresent()) {
      return new VersionUpsert(context, staging.version().get()).run(staging, rows, atomic);
    }
    return new RangeAppend(context).run(staging, rows, timedByServer, atomic);
  }
}
