package org.questdbsf.spark.write;

import javax.annotation.Nullable;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.WriteRun;
import org.questdbsf.spark.monitor.ui.QuestDbTab;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.start.SparkRules;
import org.questdbsf.spark.write.start.StartCheck;

/** Finds the run of a micro-batch. The first micro-batch checks the stream and begins that run. */
record StreamStarter(WriteRequest request, WriteChecks checks, @Nullable Arrangement arrangement) {

  WriteRun runOfBatch() {
    return SinkException.raisedInQuery(() ->
        request.table().correcting(this::findOrStart, this::outputMode, this::checkOutputMode));
  }

  private WriteRun findOrStart() {
    if (request.overwrites()) {
      throw SparkRules.complete(request.options());
    }
    WriteRun known = request.table().runOf(request.queryId()).orElse(null);
    return known != null && known.hasBegun() ? known : start(known);
  }

  /** Takes the run that the stream has had without a server, or null. */
  private WriteRun start(@Nullable WriteRun known) {
    QueryRegistry registry = QueryRegistry.shared();
    SfTable table = request.table();
    StartCheck check = new StartCheck(table.options(), request.schema(), true, request.queryId());
    check.alsoCheck(facts -> new StreamRules(request, facts, arrangement).ofSink());
    long number = known == null ? registry.nextRunNumber() : known.settings().run();
    Checked checked = checks.ofStream(check, number, known == null);
    WriteRun run =
        known == null ? table.newRun(checked.settings(), table.stream(request.queryId())) : known;
    run.complete(checked.settings());
    check.facts().table().ifPresent(run::checkColumns);
    if (known == null) {
      registry.register(table.session(), run);
    }
    check.connectFailure().ifPresent(run::unreachableAtStart);
    run.warnAtStart(checked.warnings());
    run.begin();
    run.openGate(table.session()).watch();
    QuestDbTab.show(request.context(), registry);
    return run;
  }

  private WriteMode outputMode() {
    return request.plan().stream().updateMode() == Answer.YES ? WriteMode.UPDATE : WriteMode.STREAM;
  }

  private void checkOutputMode(SfOptions options) {
    if (request.overwrites()) {
      throw SparkRules.complete(request.options()); // the same text, so that it is shown once
    }
    SparkRules.check(options, request.plan().stream());
  }
}
