package org.questdbsf.spark.write;

import java.util.Optional;
import javax.annotation.Nullable;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.TxnOptions;
import org.questdbsf.spark.write.start.MicroBatches;
import org.questdbsf.spark.write.start.RowIdClaims;
import org.questdbsf.spark.write.start.SparkRules;
import org.questdbsf.spark.write.start.StartCheck;
import org.questdbsf.spark.write.start.WriteFacts;

/**
 * Checks a batch write against the rules of its save mode, and creates its run.
 *
 * @param loadedAt see {@link SfWrite#loadedAt}
 */
record BatchStarter(
    WriteRequest request,
    WriteChecks checks,
    WriteStaging staging,
    @Nullable Long loadedAt,
    @Nullable Arrangement arrangement) {

  WriteRun start() {
    return SinkException.raised(
        () -> request.table().correcting(this::newRun, this::saveMode, this::checkSaveMode));
  }

  private WriteRun newRun() {
    QueryRegistry registry = QueryRegistry.shared();
    SfOptions options = request.options();
    final RowIdClaims claims = registry.batchWriteBegins(request.context());
    checkSaveMode(options);
    StartCheck check = new StartCheck(options, request.schema(), false, request.queryId());
    boolean appends = !replaces(); // ask now, because the checks stage an atomic append
    if (request.isStaged() && appends) {
      check.forAtomicAppend();
    } else if (request.isStaged()) {
      check.forStagedWrite();
    } else if (loadedAt != null) {
      check.asOf(loadedAt);
    }
    Optional<StreamingQuery> stream =
        appends ? MicroBatches.streamAt(MicroBatches.owningBatch()) : Optional.empty();
    check.alsoCheck(
        facts -> stream.ifPresent(new StreamRules(request, facts, arrangement)::ofAppend));
    Checked checked = checks.ofBatch(check, registry.nextRunNumber());
    WriteFacts found = check.facts();
    stream
        .filter(any -> found.isMissing())
        .ifPresent(new StreamRules(request, found, arrangement)::created);
    WriteRun run = request.table().newRun(checked.settings(), null);
    run.warnAtStart(checked.warnings());
    checked.omitted().ifPresent(run::omits);
    run.checkedAsOf(found.lookupBegan());
    run.among(claims, new RowIdClaims.Write(options, request.schema(), request.plan()));
    check.connectFailure().ifPresent(run::unreachableAtStart);
    return run;
  }

  /** Before the checks: whether this is an overwrite, a CREATE, a REPLACE or a MERGE. */
  private boolean replaces() {
    return request.overwrites() || staging.run() != null;
  }

  private WriteMode saveMode() {
    return request.overwrites() ? WriteMode.OVERWRITE : WriteMode.APPEND;
  }

  private void checkSaveMode(SfOptions options) {
    if (replaces()) {
      TxnOptions.reject(options);
      SparkRules.checkReplacement(options);
    }
    if (request.overwrites()) {
      OptionRules.checkOverwrite(options);
      return;
    }
    OptionRules.checkAppend(options);
    if (options.on(SfOption.ATOMIC)) {
      OptionRules.checkStaged(options, "atomic=on");
    }
  }
}
