package org.questdbsf.staged;

import java.util.Optional;
import java.util.function.Supplier;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;
import org.questdbsf.runtime.OwnCommits;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.commit.CommitContext;
import org.questdbsf.staged.ending.Cleanup;
import org.questdbsf.staged.ending.Ending;
import org.questdbsf.staged.ending.Outcome;
import org.questdbsf.staged.ending.TargetState;
import org.questdbsf.staged.request.MergeReads;
import org.questdbsf.staged.request.ReadMark;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.RowMerge;
import org.questdbsf.staged.request.StagedRequest;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.staged.request.ValueTable;
import org.questdbsf.staged.rows.Staging;
import org.slf4j.Logger;

/**
 * What the phases of a prepared {@link StagedWrite} share: the write's temporary tables, from their
 * creation to their cleanup, and its {@link Outcome}.
 */
final class WriteScope {
  private static final Logger LOG = EscapingLogger.of(StagedWrite.class);

  // These change only if a creation goes on as a write to another writer's table.
  private volatile StagedRequest request;
  private volatile CommitContext context;

  private boolean mayHaveTables; // temporary ones
  private boolean hasStaging;
  private boolean lateRowsMayArrive; // killed tasks or lost connections may still deliver rows
  private volatile Outcome outcome; // null until the commit or the DELETE begins
  private boolean isClosed;

  // Null unless the write is a MERGE or an UPDATE.
  private volatile MergeReads mergeReads;
  private RowMerge merge;

  WriteScope(StagedRequest request, CommitContext context) {
    this.request = request;
    this.context = context;
  }

  StagedRequest request() {
    return request;
  }

  CommitContext context() {
    return context;
  }

  void retarget(CommitContext ofRival) {
    request = new StagedRequest(ofRival.names(), request.replaced(), /* ifTableExists= */ null);
    context = ofRival;
  }

  TargetState targetState() {
    return outcome == null ? TargetState.UNCHANGED : outcome.state();
  }

  MergeReads mergeReads() {
    return mergeReads;
  }

  void beginMerge() throws SqlFailure, InterruptedException {
    mergeReads = new MergeReads(context.db(), context.target(), context.names());
  }

  RowMerge merge() {
    return merge;
  }

  void expect(RowMerge computed) {
    merge = computed;
  }

  boolean hasStaging() {
    return hasStaging;
  }

  void expectTables(boolean mayExist) {
    mayHaveTables = mayExist;
  }

  void expectLateRows(boolean mayArrive) {
    lateRowsMayArrive = mayArrive;
  }

  /**
   * Creates the staging table, and starts its heartbeat.
   *
   * @param statement its CREATE TABLE; null to copy the target's definition
   */
  Staging createStaging(String statement) throws InterruptedException {
    StagingTables names = context.names();
    mayHaveTables = true;
    StandIns.addStaging(names.staging(), names.target());
    try {
      Staging staging = new Staging(context.db(), context.target(), names, statement);
      hasStaging = true;
      context.startHeartbeat();
      LOG.info(
          "New rows of table '{}' go to staging table '{}' on {}",
          names.target(),
          names.staging(),
          context.db().host());
      return staging;
    } catch (SqlFailure e) {
      throw Ending.before(request.withoutStaging(e), request, context.db().host());
    }
  }

  /**
   * Runs the steps that change the target, and throws if they have failed.
   *
   * @param wholeTimes after a success, gives the times of which every old row was replaced
   */
  void finish(SqlOverHttp.Statements<Outcome> change, Supplier<TimeRanges> wholeTimes)
      throws InterruptedException {
    if (Thread.interrupted() || context.hold().isStopped()) {
      throw new InterruptedException();
    }
    outcome = Outcome.abandoned(new IllegalStateException("the commit has not ended"));
    long began = context.db().clock().nanoTime();
    Ending ending = context.hold().run(() -> end(outcomeOf(change), wholeTimes));
    outcome = ending.outcome();
    if (outcome.state() != TargetState.UNCHANGED) {
      OwnCommits.of(context.db().sql().context()).add(context.names().target(), began);
    }
    ending.raise();
    if (!context.hold().isStopped()) {
      context.otherWrites().sweep().afterSuccess(wholeTimes.get()).ifPresent(context.notes());
    }
  }

  /** Runs within the grace period of a stop, because a later write would restore the kept rows. */
  private Ending end(Outcome result, Supplier<TimeRanges> wholeTimes) {
    if (!result.hasFailed()) {
      context.otherWrites().kept().giveUpKeptRows(wholeTimes.get());
    }
    return ending(result);
  }

  private Outcome outcomeOf(SqlOverHttp.Statements<Outcome> change) {
    try {
      return change.run();
    } catch (SqlFailure | InterruptedException | RuntimeException e) {
      return context.hold().hasBegun() ? Outcome.abandoned(e) : Outcome.stopped(e);
    } finally {
      context.otherWriters().warning(context.target().name()).ifPresent(context.notes());
    }
  }

  /** Throws the error of a write that has failed before its commit. */
  void stop(Exception failure) throws InterruptedException {
    ending(Outcome.stopped(failure)).raise();
  }

  private Ending ending(Outcome result) {
    return Ending.of(result, request, context.db().host(), context.lock());
  }

  synchronized void close() {
    context.heartbeat().stop();
    if (isClosed) {
      return;
    }
    isClosed = true;
    if (mayHaveTables) {
      Outcome last = outcome == null ? Outcome.NOTHING : outcome;
      boolean replacesAll = request.replaced() instanceof Replaced.All;
      new Cleanup(context.db(), context.names(), replacesAll, lateRowsMayArrive)
          .run(
              Ending.withoutLookup(last, request, context.db().host()),
              /* isPatient= */ outcome != null
                  && !outcome.hasFailed()
                  && !context.hold().isStopped());
    }
    new ValueTable(context.db(), request).drop();
    Optional.ofNullable(context.lostUpdateCheck().mark()).ifPresent(ReadMark::drop);
    Optional.ofNullable(mergeReads).ifPresent(MergeReads::close);
  }
}
