package org.questdbsf.spark.write.start;

import java.util.List;
import java.util.Optional;
import org.apache.spark.SparkConf;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.BatchResults;
import org.questdbsf.spark.write.plan.ExactWrites;

/**
 * The streaming sink's {@link SparkRules} for an append in {@code foreachBatch}.
 *
 * <p>{@link WriteRun} drops a warning whose text it has seen for the stream and the table. So no
 * text may differ between the micro-batch that creates the table and the later ones.
 *
 * @param keys the table's deduplication keys and any table column, by their names in the DataFrame;
 *     empty if the table has no keys, and absent if they are unknown
 * @param onStreamThread whether {@code exactly_once} is available
 */
record ForeachBatchRules(
    SfOptions options, Optional<List<String>> keys, boolean onStreamThread, SparkConf conf) {

  /** The warnings for rows that no later micro-batch replaces. */
  List<Warning> ofRows() {
    if (!isKeyless()
        || ExactWrites.apply(options)
        || options.on(SfOption.EXACTLY_ONCE)
        || !SparkRules.canHaveKeys(options)) {
      return List.of();
    }
    return List.of(
        new Warning(
            WarningCode.NO_DEDUP_KEYS,
            ("No DEDUP UPSERT KEYS are known for %s, so if a micro-batch is retried, foreachBatch"
                    + " appends that micro-batch's rows again. %s")
                .formatted(
                    options.target(),
                    onStreamThread
                        ? ExactWrites.cure(options, true)
                        : Cures.addUniqueKey(options))));
  }

  /** Rejects upserts that could keep the wrong results, and returns the warnings of others. */
  List<Warning> ofResults(BatchResults results, boolean isNewTable) {
    if (options.on(SfOption.EXACTLY_ONCE) || isKeyless()) {
      return ofRows();
    }
    results
        .grouping()
        .map(grouping -> new GroupingRules(options, grouping, isNewTable))
        .ifPresent(rules -> rules.checkKeys(keys.orElse(List.of()), results.revised()));
    if (!results.revised()) {
      return List.of();
    }
    String subject =
        "foreachBatch upserts the results of a stateful query into " + options.target();
    if (keys.isPresent()
        && options.commitOn().onDisk()
        && !options.allowed().lifts(ErrorCode.UPDATES_OUT_OF_ORDER)) {
      throw Allowed.rejection(
          ErrorCode.UPDATES_OUT_OF_ORDER,
          "%s with commit_on=store. If an executor is lost, an older result that waits in its slot can arrive after a newer one and replace it. Send any rows of earlier runs with `questdb-sf slots drain`, and remove %s."
              .formatted(subject, Cures.slotOptions(options)),
          "To accept that risk");
    }
    // Both ignore the slower copy of a task.
    return options.on(SfOption.ATOMIC) || options.isSet(SfOption.VERSION_COLUMN)
        ? List.of()
        : SparkRules.speculationWarning(subject, conf).stream().toList();
  }

  private boolean isKeyless() {
    return keys.filter(List::isEmpty).isPresent();
  }
}
