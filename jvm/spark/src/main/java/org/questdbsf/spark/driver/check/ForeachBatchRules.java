package org.questdbsf.spark.driver.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.spark.SparkConf;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.spark.internals.BatchResults;
import org.questdbsf.spark.internals.StreamPlan.Grouping;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.ExactWrites;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/**
 * The streaming sink's {@link SparkRules} for an append in {@code foreachBatch}. They only warn,
 * because the user's function may intend what the sink rejects.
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

  /** The warnings for rows that the stream emits once, or whose origin is unknown. */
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
                        ? Cures.useRowIds(options, true)
                        : Cures.addUniqueKey(options))));
  }

  /** The warnings for results that later micro-batches emit again. */
  List<Warning> ofResults(BatchResults results) {
    String subject =
        "foreachBatch appends the results of a stateful query in %s mode to %s"
            .formatted(results.complete() ? "complete" : "update", options.target());
    if (options.on(SfOption.EXACTLY_ONCE)) {
      return List.of(
          new Warning(
              WarningCode.OUTDATED_RESULTS_KEPT,
              ("%s with exactly_once=on, which gives each new result of a group its own row, so the"
                   + " outdated results stay in the table. To keep one row for each group, remove"
                   + " exactly_once, and write to a new table with create_table=on and dedup_keys"
                   + " set to %s.")
                  .formatted(subject, groupingColumns(results))));
    }
    if (isKeyless()) {
      return List.of(
          new Warning(
              WarningCode.OUTDATED_RESULTS_KEPT,
              ("%s, which has no DEDUP UPSERT KEYS. Each new result of a group adds a row, and the"
                      + " outdated results stay in the table. To keep one row for each group, %s")
                  .formatted(subject, upsertAdvice(results))));
    }
    List<Warning> warnings = new ArrayList<>();
    keys.ifPresent(
        known ->
            results
                .grouping()
                .flatMap(grouping -> keysWarning(subject, grouping, known))
                .ifPresent(warnings::add));
    results
        .grouping()
        .filter(grouping -> keys.isPresent())
        .flatMap(grouping -> SparkRules.filterWarning(options, grouping, filterAdvice(results)))
        .ifPresent(warnings::add);
    if (options.commitOn().onDisk()) {
      warnings.add(
          new Warning(
              WarningCode.UPDATES_OUT_OF_ORDER,
              ("%s with commit_on=store. If an executor is lost, an older result that waits in its"
                      + " slot can arrive after a newer one and replace it. To prevent that, wait"
                      + " until undelivered_rows is 0, and remove %s.")
                  .formatted(subject, Cures.slotOptions(options))));
    }
    // A staged write ignores the slower copy of a task, and version_column has its own warning.
    if (!options.on(SfOption.ATOMIC) && !options.isSet(SfOption.VERSION_COLUMN)) {
      SparkRules.speculationWarning(subject, conf).ifPresent(warnings::add);
    }
    return warnings;
  }

  /** The overwrite goes to a new table, because the table of an append may have other rows. */
  private String filterAdvice(BatchResults results) {
    if (!results.complete() || !options.isSet(SfOption.TABLE)) {
      return SparkRules.FILTER_ON_READ;
    }
    SfOptions inFrame = // the keys begin with the timestamp, as the DataFrame names it
        keys.filter(known -> options.isSet(SfOption.TIMESTAMP))
            .map(known -> options.with(SfOption.TIMESTAMP, known.get(0)))
            .orElse(options);
    return "Let each result replace all rows of a new table instead. To do so, "
        + Cures.overwriteEachBatch(inFrame, options.get(SfOption.TABLE) + "_latest");
  }

  private String upsertAdvice(BatchResults results) {
    if (SparkRules.canHaveKeys(options)) {
      return "use %s as the table's keys. %s"
          .formatted(groupingColumns(results), Cures.giveKey(options));
    }
    return "%s a timestamp that is constant for a group, and write to a new table whose keys are %s. %s"
        .formatted(
            options.on(SfOption.SERVER_TIMESTAMP)
                ? "replace server_timestamp with"
                : "give the rows",
            groupingColumns(results),
            Cures.TIMESTAMP_OF_GROUP);
  }

  private boolean isKeyless() {
    return keys.filter(List::isEmpty).isPresent();
  }

  private static Optional<Warning> keysWarning(
      String subject, Grouping grouping, List<String> keys) {
    return SparkRules.keysMismatch(grouping, keys)
        .map(
            effects ->
                new Warning(
                    WarningCode.KEYS_DIFFER_FROM_GROUPING,
                    ("%s, whose DEDUP UPSERT KEYS are %s, but the query groups by %s.%s Write to a"
                            + " new table with the grouping columns as its keys. %s")
                        .formatted(
                            subject, keys, grouping.groups(), effects, Cures.TIMESTAMP_OF_GROUP)));
  }

  private static String groupingColumns(BatchResults results) {
    return results
        .grouping()
        .filter(grouping -> !grouping.groups().isEmpty())
        .map(grouping -> "the columns that hold the grouping " + grouping.groups())
        .orElse("the columns that identify a group");
  }
}
