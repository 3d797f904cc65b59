package org.questdbsf.spark.write.keys;

import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.admission.ValueRules;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.Allowed;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.rowid.NullIds;
import org.questdbsf.staged.rows.Numbering;

/**
 * The error for different rows with equal keys. Each of its fixes gives the right table, also if
 * the failed batch has already upserted rows.
 *
 * @param readsFiles whether the rows come straight from a stream's files
 */
record MergedRows(LaneSettings settings, KeyHashes.Table table, boolean readsFiles) {
  /** Files can have equal times, and Spark splits a large one among tasks. */
  private static final String FILE_ORDER =
      "format_string('%13s %s %13s', unix_millis(_metadata.file_modification_time),"
          + " _metadata.file_name, _metadata.file_block_start)";

  /** Takes the number of such keys, and whether only a sample was compared. */
  SfException rejection(long keys, boolean isOfSample) {
    String batch = settings.isInStream() ? "micro-batch" : "write";

    return Allowed.rejection(
            ErrorCode.ROWS_MERGED,
            "The %s has different rows with the same deduplication keys %s of table '%s', for %s%s%s. The table would keep only one row of each. %s %s"
                .formatted(
                    batch,
                    keys().filter(key -> !HiddenTime.isName(key)).toList(),
                    StandIns.shown(table.name()),
                    isOfSample ? "at least " : "",
                    keys == 1 ? "one key" : keys + " keys",
                    whyUnordered(),
                    isUnchanged()
                        ? "No row was stored."
                        : "The %s has failed, but the table may already have its rows, so run it again after the fix."
                            .formatted(batch),
                    advice()),
            "To keep any one of them")
        .with(AdvisedSettings.allow(ErrorCode.ROWS_MERGED));
  }

  private boolean isUnchanged() {
    return settings.isStaged() || settings.route().holdsAllRows();
  }

  private String whyUnordered() {
    if (options().isSet(SfOption.VERSION_COLUMN)) {
      return ", and their '%s' is equal too".formatted(options().get(SfOption.VERSION_COLUMN));
    }
    return settings.isInStream() && ValueRules.areOfUser(table.keys())
        ? ". They come from different %s, which have no order"
            .formatted(readsFiles ? "files or tasks" : "tasks")
        : "";
  }

  private String advice() {
    if (options().isSet(SfOption.VERSION_COLUMN)) {
      return "Set version_column to a column that orders them, such as a sequence number.";
    } else if (table.keys().stream().anyMatch(Names.ROW_ID::equalsIgnoreCase)) {
      return "If several rows are derived from one, %s%s."
          .formatted(
              isUnchanged()
                  ? ""
                  : "remove the rows that this write has stored with DELETE, because their new IDs"
                      + " would duplicate them. Then ",
              NullIds.renewal(settings));
    } else if (KafkaKeys.areAmong(table.keys())) {
      return settings.isInStream()
          ? "If one Kafka message has several rows, add their position as a column. " + addKey()
          : "If the rows are a backfill, remove their stored part with DELETE, and "
              + KafkaKeys.RECIPE;
    }
    return "If they are versions of one row, %s. If they are different events, find a column that tells them apart. %s"
        .formatted(useVersion(), addKey());
  }

  private String useVersion() {
    String fix =
        readsFiles
            ? "and the last line of the newest file is the right one, add .selectExpr(\"*\", \"%s AS file_order\") where the files are read, and set version_column=file_order"
                .formatted(FILE_ORDER)
            : "set version_column to a column that is no key, and is highest in the row to keep";
    return options().commitOn().onDisk()
        ? "%s. For that, wait until undelivered_rows is 0, and remove %s"
            .formatted(fix, Cures.slotOptions(options()))
        : fix;
  }

  private String addKey() {
    return settings.isStaged() && settings.staged().createsTable()
        ? "Add that column to dedup_keys."
        : "Make that column a key: run ALTER TABLE %s DEDUP ENABLE UPSERT KEYS(%s, <column>) in QuestDB, and add it to dedup_keys if you set that option.%s"
            .formatted(
                Sql.identifier(StandIns.shown(table.name())),
                keys().map(Sql::identifier).collect(Collectors.joining(", ")),
                isUnchanged()
                    ? ""
                    : " If the column is new to the table, add it first, and remove the rows that"
                        + " this write has stored with DELETE, because they have no value"
                        + " there.");
  }

  /** The option, which counts for a new table, may leave out the designated timestamp. */
  private Stream<String> keys() {
    String time = options().text(SfOption.TIMESTAMP).orElse("");
    boolean lacksTime =
        !time.isEmpty()
            && table.keys().equals(options().list(SfOption.DEDUP_KEYS))
            && settings.keys().isEmpty()
            && table.keys().stream().noneMatch(time::equalsIgnoreCase);
    return Stream.concat(Stream.of(time).filter(any -> lacksTime), table.keys().stream())
        .filter(key -> !key.equals(Numbering.COLUMN));
  }

  private SfOptions options() {
    return settings.options();
  }
}
