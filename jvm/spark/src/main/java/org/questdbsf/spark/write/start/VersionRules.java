package org.questdbsf.spark.write.start;

import java.util.List;
import javax.annotation.Nullable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.spark.options.CommitOn;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SparkType;
import org.questdbsf.staged.request.VersionColumn;

/** Rejects an append whose {@code version_column} cannot be compared with the stored rows. */
final class VersionRules {
  private VersionRules() {}

  /** Comes before the first connection, which a server without durable commits would reject. */
  static void checkOptions(SfOptions options) {
    if (!options.isSet(SfOption.VERSION_COLUMN)) {
      return;
    }
    if (options.is(SfOption.SQL_PATH, "off")) {
      throw OptionRules.conflict(
          "version_column cannot be used with sql_path=off, because SQL compares the versions with"
              + " those of the stored rows. Remove sql_path.");
    }
    if (options.commitOn() == CommitOn.DURABLE && !options.on(SfOption.ATOMIC)) {
      throw OptionRules.conflict(
          "version_column cannot be used with commit_on=durable, because SQL commits its rows, and"
              + " has no durable acknowledgements. Remove request_durable_ack, and set"
              + " commit_on=ack. To keep commits durable, configure the server as `questdb-sf"
              + " manual exactly-once` shows.");
    }
  }

  static void requireKeys(SfOptions options, @Nullable TableDescription table, boolean isMissing) {
    boolean keyless =
        table != null
            ? table.dedupKeys().isEmpty()
            : isMissing && options.createsTable() && !options.isSet(SfOption.DEDUP_KEYS);
    if (keyless && options.isSet(SfOption.VERSION_COLUMN)) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "version_column needs DEDUP UPSERT KEYS, and %s has none. %s"
              .formatted(options.target(), Cures.giveKey(options)));
    }
  }

  /** Rows with different keys never replace each other, so such a version would decide nothing. */
  static void requireNoKey(SfOptions options, @Nullable TableDescription table) {
    String version = options.text(SfOption.VERSION_COLUMN).orElse(null);
    if (version == null) {
      return;
    }
    boolean isTime = version.equalsIgnoreCase(options.text(SfOption.TIMESTAMP).orElse(null));
    List<String> keys = table != null ? table.dedupKeys() : options.list(SfOption.DEDUP_KEYS);
    if (!isTime && keys.stream().noneMatch(version::equalsIgnoreCase)) {
      return;
    }
    String newest =
        isTime
            ? "timestamp=none, and dedup_keys without that column"
            : "dedup_keys without that column";
    throw OptionRules.conflict(
        "version_column '%s' is %s of %s, so each version would be stored as another row. To keep only the newest, %s %s. To keep every version, remove version_column."
            .formatted(
                version,
                isTime
                    ? "the designated timestamp, and so a deduplication key"
                    : "a deduplication key",
                options.target(),
                table == null ? "set" : "write to a new table with",
                newest));
  }

  static void checkColumn(SfOptions options, RowPlan plan) {
    String name = options.text(SfOption.VERSION_COLUMN).orElse(null);
    if (name == null) {
      return;
    }
    ColumnPlan column =
        plan.columns().stream()
            .filter(one -> one.name().equalsIgnoreCase(name))
            .findAny()
            .orElseThrow(() -> incomparable(name, "it is not stored"));
    String type = column.target().ddl();
    boolean isString = SparkType.of(column.source()) == SparkType.STRING;
    if (!VersionColumn.isComparable(type) || (column.target().isText() && !isString)) {
      throw incomparable(
          name,
          "its %s values are stored as %s, which does not keep their order"
              .formatted(column.source().simpleString(), type));
    }
  }

  private static SfException incomparable(String name, String why) {
    return new SfException(
        ErrorCode.TYPE_UNSUPPORTED,
        ("version_column '%s' cannot be compared with the stored rows, because %s. Add a column"
                + " with the version as a number, a timestamp or a string, such as hex() of a"
                + " binary value, and set version_column to that column.")
            .formatted(name, why));
  }
}
