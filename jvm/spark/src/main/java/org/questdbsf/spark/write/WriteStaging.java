package org.questdbsf.spark.write;

import java.util.List;
import java.util.function.Consumer;
import javax.annotation.Nullable;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.spark.internals.CancellableWait;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.ui.QuestDbTab;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.overwrite.OverwriteMode;
import org.questdbsf.spark.staged.StagedRun;
import org.questdbsf.spark.write.plan.ExactWrites;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.rowid.NullIds;
import org.questdbsf.spark.write.start.MicroBatches;
import org.questdbsf.spark.write.start.StartCheck;
import org.questdbsf.staged.PlannedWrite;
import org.questdbsf.staged.StagedWrite;
import org.questdbsf.staged.request.Replaced;

/**
 * Prepares the {@link StagedRun} of a write, and directs the write's tasks to its staging table.
 */
final class WriteStaging {
  private final WriteRequest request;
  private final RowIdFallback fallback;
  private Consumer<Warning> warnings; // shared, because the checks may prepare a write too
  private StagedRun staged;

  WriteStaging(WriteRequest request, RowIdFallback fallback) {
    this.request = request;
    this.fallback = fallback;
  }

  /** Takes the run of a CREATE, a REPLACE or a MERGE, instead of preparing one. */
  void adopt(StagedRun begun) {
    staged = begun;
  }

  /** Null until a run is adopted or prepared, and so always for a plain append. */
  @Nullable
  StagedRun run() {
    return staged;
  }

  /** Runs before the first job of the statement, so before any of its reads. */
  Checked stage(Checked first) throws InterruptedException {
    Checked checked = first;
    if (staged == null) {
      if (first.settings().times() == null) { // the checks have not seen the table
        checked = CancellableWait.beforeChange(() -> checkWithServer(first.settings()));
        if (!request.overwrites()) {
          CopiedIds.check(request, checked.settings());
        }
      }
      if (!request.isStaged(checked)) { // an atomic append with markers finishes dead writes too
        StagedWrite write = stagedWrite(checked.settings(), new Replaced.None());
        CancellableWait.beforeChange(() -> {
          write.recover();
          return write;
        });
        return checked;
      }
      prepare(checked.settings());
    }
    RowPlan rows = checked.settings().plan();
    List<String> columns = rows.columns().stream().map(RowPlan.ColumnPlan::name).toList();
    PlannedWrite write = staged.plan(columns, /* timedByServer= */ rows.designated() == null);
    return new Checked(checked.settings().forStaging(write), checked.warnings(), checked.omitted());
  }

  /** Waits for the server, and repeats the checks. */
  private Checked checkWithServer(LaneSettings first) throws InterruptedException {
    stagedWrite(first, new Replaced.None()).prepare();
    var check = new StartCheck(request.options(), fallback.written(), false, request.queryId());
    if (request.overwrites()) {
      return fallback.run(check, first.run());
    }
    check.forAtomicAppend();
    Checked checked = fallback.run(check, first.run());
    SfOptions options = checked.settings().options();
    if (!check.hasLookedUp()
        && !ExactWrites.keepingMarkers(options, MicroBatches.isInStream()).on(SfOption.ATOMIC)) {
      // Only the table shows whether this write needs markers.
      throw new SfException(
          ErrorCode.CONNECT_FAILED,
          "QuestDB has stopped answering again before %s was checked. No row was stored. Run the write again."
              .formatted(options.target()));
    }
    return checked;
  }

  private void prepare(LaneSettings settings) throws InterruptedException {
    Replaced rows =
        request.overwrites()
            ? OverwriteMode.fitted(
                request.replaced(), settings, request.options(), request.table()::asRead)
            : new Replaced.None();
    QueryRegistry registry = QueryRegistry.shared();
    QuestDbTab.show(request.context(), registry);
    staged = StagedRun.prepare(registry.stagedRuns(), stagedWrite(settings, rows));
    if (request.overwrites()) {
      request.table().readsIn(request.plan()).guard(staged.prepared());
    }
  }

  private StagedWrite stagedWrite(LaneSettings settings, Replaced rows) {
    if (warnings == null) {
      warnings =
          settings
              .options()
              .ignoredWarnings()
              .filter(QueryRegistry.shared().warningsOf(settings.queryId()));
    }
    StagedWrite write =
        new StagedWrite(
            settings.config().connectSettings(),
            settings.plan().table(),
            rows,
            settings.config().reconnectMaxDurationMillis());
    write.warnThrough(warnings);
    return write.allowingForViews(settings.options().allowed());
  }

  /** After the checks: the schema with {@code sf_row_id} if rows without an id get one, or null. */
  @Nullable
  StructType schemaToFillIds() {
    boolean fillsIds = request.overwrites() && NullIds.isAmong(staged.keys());
    return fillsIds ? fallback.written() : null;
  }

  /** The write's options, with the user's table instead of the staging table. */
  SfOptions optionsForUser() {
    SfOptions options = request.options();
    return staged == null ? options : options.with(SfOption.TABLE, staged.write().table());
  }

  void close() {
    if (staged != null) {
      staged.close();
    }
  }
}
