package org.questdbsf.spark.write;

import java.io.UncheckedIOException;
import org.apache.spark.SparkContext;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.LogContext;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.CancellableWait;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.state.WriteFailure;
import org.questdbsf.spark.monitor.ui.QuestDbTab;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.start.StartCheck;
import org.questdbsf.staged.ending.TargetState;

/**
 * Runs the steps that may reject a write at its start: the {@link StartCheck}, the check of the
 * disk, and the {@link WriteStaging}. Spark aborts no write that fails here, so this class also
 * cleans up and reports the failure.
 */
record WriteChecks(WriteRequest request, RowIdFallback fallback, WriteStaging staging) {

  Checked ofBatch(StartCheck check, long number) {
    return run(check, number, false, true);
  }

  /** Takes whether the UI has no run on which to show a failure. */
  Checked ofStream(StartCheck check, long number, boolean unregistered) {
    return run(check, number, true, unregistered);
  }

  private Checked run(StartCheck check, long number, boolean isStream, boolean unregistered) {
    SparkContext context = request.context();
    String name = request.options().text(SfOption.TABLE).orElse(null);
    try (var scope =
        LogContext.ofQuery(request.queryId(), name)
            .ignoring(request.options().ignoredWarnings())
            .open()) {
      Checked checked = CancellableWait.beforeChange(() -> fallback.run(check, number));
      if (!request.overwrites() && staging.run() == null) {
        LaneSettings settings = CopiedIds.check(request, checked.settings());
        checked = new Checked(settings, checked.warnings(), checked.omitted());
      }
      if (context.isLocal()) {
        request.features().pools().logs().prepare(request.options());
      }
      return request.isStaged() || request.isStaged(checked) ? staging.stage(checked) : checked;
    } catch (InterruptedException e) {
      staging.close();
      throw new UncheckedIOException(SinkException.interrupted(e, "interrupted during startup"));
    } catch (SfException e) {
      staging.close();

      check.refusedLogin(e).ifPresent(login -> QueryRegistry.shared().refused(login, e));
      if (unregistered) {
        showInUi(e, isStream);
      }
      throw e;
    }
  }

  private void showInUi(SfException e, boolean isStream) {
    QueryRegistry registry = QueryRegistry.shared();
    registry.endedWithoutTasks(
        request.queryId(),
        isStream,
        staging.optionsForUser(),
        request.isStaged() && !isStream
            ? WriteFailure.ofStaged(e.getMessage(), e, TargetState.UNCHANGED)
            : WriteFailure.of(e.getMessage()));
    QuestDbTab.show(request.context(), registry);
  }
}
