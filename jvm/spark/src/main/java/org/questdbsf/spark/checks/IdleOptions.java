package org.questdbsf.spark.checks;

import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.OmittedColumns;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.Warning;
import org.questdbsf.error.WarningCode;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.LaneSettings;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * Finds the options for one type of column that a write sets although it has no such column. The
 * options of a catalog serve all its tables, and so do not count.
 */
public final class IdleOptions {
  private final LaneSettings settings;
  private final SfOptions options;
  private final List<ColumnPlan> columns;
  private final List<Warning> warnings = new ArrayList<>();

  private IdleOptions(LaneSettings settings) {
    this.settings = settings;
    this.options = settings.options();
    this.columns = settings.plan().inOrder();
  }

  /** One warning for each such option. */
  public static List<Warning> warnings(LaneSettings settings) {
    IdleOptions idle = new IdleOptions(settings);
    idle.checkZone();
    idle.checkUnits();
    new TreeMap<>(SenderSettings.NULLS).forEach(idle::checkNulls);
    return idle.warnings;
  }

  private void checkZone() {
    Set<SparkType> local = Set.of(SparkType.TIMESTAMP_NTZ, SparkType.TIMESTAMP_NTZ_NANOS);
    boolean confirmsDates =
        columns.stream().anyMatch(column -> SparkType.of(column.source()) == SparkType.DATE)
            && ZoneId.of(options.get(SfOption.NTZ_ZONE)).normalized().equals(ZoneOffset.UTC);
    if (options.isOwn(SfOption.NTZ_ZONE)
        && !confirmsDates
        && columns.stream().noneMatch(column -> local.contains(SparkType.of(column.source())))) {
      String cure =
          options.isSet(SfOption.JSON_COLUMN)
              ? "A TIMESTAMP field without an offset is read in the session's time zone, %s. For another zone, set spark.sql.session.timeZone"
                  .formatted(settings.recorded().session())
              : "If Spark has parsed local times in the wrong zone, set spark.sql.session.timeZone."
                  + " Only a timestamp with its offset is safe at a clock change";
      warn(
          SfOption.NTZ_ZONE,
          options.get(SfOption.NTZ_ZONE),
          "none is a TIMESTAMP_NTZ. %s; rows that are already stored keep their timestamps. Remove the option."
              .formatted(cure));
    }
  }

  private void checkUnits() {
    String why =
        "it is the unit of numbers that are written as timestamps. To store a number as a"
            + " timestamp, give its column the type TIMESTAMP in column_types, and use a new table"
            + " if the column exists as a number. Otherwise remove the unit.";
    if (options.isOwn(SfOption.TIMESTAMP_UNIT) && columns.stream().noneMatch(this::takesUnit)) {
      warn(SfOption.TIMESTAMP_UNIT, options.get(SfOption.TIMESTAMP_UNIT), why);
    }
    if (options.isOwn(SfOption.TIMESTAMP_UNITS)) {
      String idle =
          SenderSettings.units(options).entrySet().stream()
              .filter(this::isIdle)
              .map(unit -> unit.getKey() + " " + unit.getValue())
              .collect(Collectors.joining(", "));
      if (!idle.isEmpty()) {
        warn(SfOption.TIMESTAMP_UNITS, "'" + idle + "'", why);
      }
    }
  }

  /** Nanoseconds may not be the user's choice: {@code ImpliedOptions} adds them after a read. */
  private boolean isIdle(Map.Entry<String, String> unit) {
    return !unit.getValue().equals("ns")
        && columns.stream()
            .filter(column -> Names.fold(column.name()).equals(Names.fold(unit.getKey())))
            .noneMatch(this::takesUnit);
  }

  private boolean takesUnit(ColumnPlan column) {
    if (holdsTime(column.source())) {
      return options.isSet(SfOption.JSON_COLUMN); // a message may spell any time as a number
    }
    return SparkType.of(column.source()) != SparkType.STRING
        && (column.target().isTime() || mayBecome(column, QwpType.TIMESTAMP));
  }

  private static boolean holdsTime(DataType type) {
    DataType leaf = SparkType.leaf(type);
    if (leaf instanceof StructType struct) {
      return Stream.of(struct.fields()).anyMatch(field -> holdsTime(field.dataType()));
    }
    return leaf instanceof MapType map
        ? holdsTime(map.valueType())
        : SparkType.of(leaf).valueKind() == ValueKind.TIME;
  }

  private void checkNulls(QwpType type, SfOption option) {
    if (options.isOwn(option)
        && options.is(option, "zero")
        && !mayBeOmitted(type)
        && columns.stream().noneMatch(one -> one.target().type() == type || mayBecome(one, type))) {
      warn(option, "zero", "none is written as %s. Remove the option.".formatted(type));
    }
  }

  /** Whether the table may have a column of this type that the rows lack, unlike a new table. */
  private boolean mayBeOmitted(QwpType type) {
    boolean isNew =
        settings.times() != null
            && options.createsTable()
            && columns.stream().noneMatch(column -> column.choice() == RowPlan.Choice.FOUND);
    return OmittedColumns.ZERO_FILLED.contains(type) && !isNew;
  }

  /** Whether a table that the driver has neither seen nor created could have this type. */
  private boolean mayBecome(ColumnPlan column, QwpType type) {
    return column.choice() == RowPlan.Choice.GUESSED
        && (settings.times() == null || !options.createsTable())
        && SparkType.of(column.source()).fits(type);
  }

  private void warn(SfOption option, String value, String why) {
    warnings.add(
        new Warning(
            WarningCode.OPTION_IGNORED,
            "%s=%s applies to no column, because %s".formatted(option, value, why)));
  }
}
