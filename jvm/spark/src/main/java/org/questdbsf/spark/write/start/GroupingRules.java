package org.questdbsf.spark.write.start;

import java.util.List;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.query.StreamPlan.Grouping;

/**
 * Rejects upserts that would not leave one current row for each group of a streaming aggregation.
 *
 * @param isNewTable whether the table is known not to exist yet
 */
record GroupingRules(SfOptions options, Grouping grouping, boolean isNewTable) {

  /**
   * Rejects deduplication keys that are not the grouping.
   *
   * @param keys the timestamp, the other keys and any table column, by their names in the
   *     DataFrame; empty if the table has no keys
   * @param revised whether the stream emits several results for a group
   */
  void checkKeys(List<String> keys, boolean revised) {
    if (keys.isEmpty()
        || !SparkRules.canHaveKeys(options)
        || options.on(SfOption.EXACTLY_ONCE)
        || keys.stream().anyMatch(Names.ROW_ID::equalsIgnoreCase)
        || options.allowed().lifts(ErrorCode.KEYS_DIFFER_FROM_GROUPING)) {
      return;
    }
    List<String> changing = keys.stream().filter(grouping::changes).toList();
    List<String> missing = grouping.missingFrom(keys);
    // Final results may be told apart by an aggregate, as windows are by their last timestamps.
    // With a version, they are meant to replace each other.
    boolean differ =
        revised
            ? !changing.isEmpty() || !missing.isEmpty()
            : changing.isEmpty() && !missing.isEmpty() && !options.isSet(SfOption.VERSION_COLUMN);
    if (!differ) {
      return;
    }
    throw Allowed.rejection(
        ErrorCode.KEYS_DIFFER_FROM_GROUPING,
        "Rows of %s are upserted by %s, but the query groups by %s.%s%s Set %s to the columns that hold the grouping%s. %s"
            .formatted(
                options.target(),
                keys,
                grouping.groups(),
                missing.isEmpty()
                    ? ""
                    : " Groups that differ only in " + missing + " would replace each other.",
                changing.isEmpty()
                    ? ""
                    : " An update that changes " + changing + " would add a row.",
                options.isSet(SfOption.UPDATE_KEYS)
                    ? "update_keys and any dedup_keys"
                    : "dedup_keys",
                inNewTable(),
                Cures.TIMESTAMP_OF_GROUP),
        changing.isEmpty()
            ? "If the keys determine %s, as an ID does a name".formatted(missing)
            : "If the keys already identify each group, or to keep a history of the results");
  }

  /** Rejects results of which some are held back, because an upsert never deletes a row. */
  void checkFilter() {
    if (grouping.dropsGroups() && !options.allowed().lifts(ErrorCode.FILTERED_RESULTS_KEPT)) {
      throw Allowed.rejection(
          ErrorCode.FILTERED_RESULTS_KEPT,
          "The results that are upserted into %s pass a filter on an aggregated value, a dropna or a limit. When a group drops out, its outdated row would stay in the table. Remove that step from the stream%s. Apply the step when you read the table."
              .formatted(options.target(), inNewTable()),
          "To keep the last result that has passed, as in a table of alerts");
    }
  }

  /** An existing table has the old keys, and may have wrong rows from earlier runs. */
  private String inNewTable() {
    return isNewTable ? "" : ", and write to a new table with a new checkpoint";
  }
}
