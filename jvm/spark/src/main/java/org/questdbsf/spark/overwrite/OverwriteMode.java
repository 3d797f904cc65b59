package org.questdbsf.spark.overwrite;

import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.SparkType;
import org.questdbsf.staged.request.Replaced;

/** Chooses the rows that an overwrite replaces by its options: all, some days, or a condition. */
public final class OverwriteMode {
  private static final String OF_SESSION = "spark.sql.sources.partitionOverwriteMode";

  private OverwriteMode() {}

  public static boolean isDynamicSession() {
    return SparkSession.active().conf().get(OF_SESSION).equalsIgnoreCase("dynamic");
  }

  /** Whether the write or its session sets the mode, as opposed to Spark's default. */
  public static boolean isStated(SfOptions options) {
    return options.isSet(SfOption.PARTITION_OVERWRITE_MODE)
        || SparkSession.active().conf().get(OF_SESSION, null) != null;
  }

  /** As {@link #of}, for the format, whose earlier releases did not record a guessed timestamp. */
  public static Replaced ofFormat(SfOptions options) {
    Replaced rows = of(options, isDynamicSession());
    boolean mayLackRecord =
        options.on(SfOption.RECORD_TYPES) ? options.createsTable() : options.mayCreateTable();
    return mayLackRecord ? withoutRecord(rows) : rows;
  }

  /** For a write that may have created its table earlier, without a record of its choices. */
  public static Replaced withoutRecord(Replaced rows) {
    return rows instanceof Replaced.Touched days && days.column() == Replaced.Column.OF_TABLE
        ? days.by(Replaced.Column.UNNAMED)
        : rows;
  }

  /**
   * What an overwrite without a condition replaces. Its options take precedence. {@code
   * replaceWhere} needs the table, so it narrows all rows later, through {@link #where}.
   */
  public static Replaced of(SfOptions options, boolean dynamicByDefault) {
    if (options.isSet(SfOption.REPLACE_WHERE)) {
      return new Replaced.All();
    }
    SfOption mode = SfOption.PARTITION_OVERWRITE_MODE;
    return (options.isSet(mode) ? options.is(mode, "dynamic") : dynamicByDefault)
        ? dynamic(options)
        : new Replaced.All();
  }

  /** The dynamic mode, for a write with these options. */
  public static Replaced.Touched dynamic(SfOptions options) {
    return new Replaced.Touched(
        Sessions.zone(),
        options.isSet(SfOption.TIMESTAMP) || options.isSet(SfOption.PARTITION_COLUMNS)
            ? Replaced.Column.NAMED
            : Replaced.Column.OF_TABLE,
        /* hasOwnZone= */ false,
        options.allowed());
  }

  /** The rows that {@code replaceWhere} names. */
  public static Replaced where(SfOptions options, ReadTable table) {
    return RowCondition.of(table, options.get(SfOption.REPLACE_WHERE));
  }

  /** Completes the choice when the table exists. */
  public static Replaced fitted(
      Replaced replaced, LaneSettings settings, SfOptions options, Supplier<ReadTable> table) {
    if (replaced instanceof Replaced.All && options.isSet(SfOption.REPLACE_WHERE)) {
      return where(options, table.get());
    }
    RowPlan.ColumnPlan time = settings.plan().designated();
    Optional<ZoneId> own = time == null ? Optional.empty() : ownZone(time, settings);
    if (replaced instanceof Replaced.Touched touched) {
      // The settings have the names that the columns get in the table.
      Replaced.Touched named =
          options.isOwn(SfOption.PARTITION_COLUMNS)
              ? touched.naming(settings.options().list(SfOption.PARTITION_COLUMNS))
              : touched;
      return own.map(named::in).orElse(named);
    }
    if (replaced instanceof Replaced.All all) {
      return new Replaced.All(all.meantDays().map(own::orElse));
    }
    return replaced;
  }

  /** Days and wall-clock times are stored in a zone of their own, whatever the session's is. */
  private static Optional<ZoneId> ownZone(RowPlan.ColumnPlan time, LaneSettings settings) {
    if (time.cast() != null && time.cast().isLocal()) {
      return Optional.of(ZoneId.of(time.cast().type().zone()));
    }
    return switch (SparkType.of(time.source())) {
      case DATE -> Optional.of(ZoneOffset.UTC);
      case TIMESTAMP_NTZ, TIMESTAMP_NTZ_NANOS ->
          Optional.of(ZoneId.of(settings.options().get(SfOption.NTZ_ZONE)));
      default -> Optional.empty();
    };
  }
}
