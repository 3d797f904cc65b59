package org.questdbsf.spark.write.plan;

import java.io.Serializable;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.questdbsf.admission.RecordedCast;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.options.LocalZones;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/**
 * Adds to a plan the casts that the recorded Spark types of its table's columns require.
 *
 * @param session the time zone of the session that started the write
 * @param seen the state of the table whose record the driver has put into the plan; null if none
 */
public record RecordedColumns(ZoneId session, String seen) implements Serializable {
  /** Returns a copy for a plan that has the record of this table. */
  public RecordedColumns having(TableDescription table) {
    return new RecordedColumns(session, state(table));
  }

  /** Whether the table's recorded types must be read, because the plan may not reflect them. */
  public boolean mustLookUp(RowPlan plan, SfOptions options, TableDescription table) {
    return matters(plan, options) && !state(table).equals(seen);
  }

  /** Whether the driver has seen no record, although one could change the plan. */
  public boolean isUnknown(RowPlan plan, SfOptions options) {
    return seen == null
        && (matters(plan, options) || plan.hasGuesses() && options.on(SfOption.RECORD_TYPES));
  }

  /** The value of {@link TableSpec#uncastZones} for rows that are encoded without the record. */
  public Map<String, ZoneId> zones(RowPlan plan, SfOptions options) {
    Map<String, ZoneId> zones = new HashMap<>();
    for (ColumnPlan column : plan.inOrder()) {
      if (takesType(column) || SparkType.of(column.source()) == SparkType.STRING) {
        ZoneId zone =
            switch (SparkType.of(column.source())) {
              case DATE -> ZoneOffset.UTC;
              case TIMESTAMP_NTZ, TIMESTAMP_NTZ_NANOS -> ntzZone(options);
              default -> session;
            };
        zones.put(
            column.equals(plan.designated()) ? TableSpec.DESIGNATED : Names.fold(column.name()),
            zone);
      }
    }
    return zones;
  }

  private static boolean matters(RowPlan plan, SfOptions options) {
    return options.on(SfOption.RECORD_TYPES)
        && plan.inOrder().stream().anyMatch(RecordedColumns::takesType);
  }

  private static String state(TableDescription table) {
    return table.identity() + " " + table.columns().hashCode();
  }

  /** Whether a recorded type applies to the column. Numbers are stored as times without a cast. */
  private static boolean takesType(ColumnPlan column) {
    return column.target().isText()
        || column.target().isTime()
            && !column.isNumberAsTime()
            && !SparkType.of(column.source()).isFractionalTime();
  }

  /**
   * Returns the plan for a table with these entries.
   *
   * @throws org.questdbsf.error.SfException CONFIG_CONFLICT if {@code ntz_zone} is not the zone of
   *     a column; TABLE_MISMATCH if an entry has a fault
   */
  public RowPlan applyTo(
      RowPlan plan, SfOptions options, TableDescription table, Map<String, RecordedType> record) {
    Map<String, RecordedType> types = new HashMap<>();
    record.forEach((name, type) -> types.put(Names.fold(name), type));
    return plan.withColumns(column -> {
      boolean designated = column.equals(plan.designated());
      String name = designated ? table.designated().orElse("") : column.name();
      RecordedType type = takesType(column) ? types.get(Names.fold(name)) : null;
      if (type != null && type.orThrow().isWallClock()) {
        checkZone(options, table, name, type);
      }
      boolean plain = type == null || isStoredAsUsual(column, options, type);
      return column.with(plain ? null : new RecordedCast(type, session));
    });
  }

  /**
   * The error for dates or local times that reads would show in another zone, if there are any. A
   * table that another task or write has just created may not have its entries yet.
   */
  public Optional<SfException> missingZone(
      RowPlan plan, SfOptions options, TableDescription table, Map<String, RecordedType> record) {
    LocalZones zones = new LocalZones(options, session);
    for (ColumnPlan column : plan.inOrder()) {
      String name =
          column.equals(plan.designated()) ? table.designated().orElse("") : column.name();
      SparkType kind = SparkType.of(column.source());
      boolean isDate = kind == SparkType.DATE;
      boolean isLocal =
          isDate || kind == SparkType.TIMESTAMP_NTZ || kind == SparkType.TIMESTAMP_NTZ_NANOS;
      if (isLocal
          && column.target().isTime()
          && table.columnType(name).flatMap(ColumnType::find).filter(ColumnType::isTime).isPresent()
          && record.keySet().stream().noneMatch(name::equalsIgnoreCase)
          && !zones.isChosen(column.name(), isDate)) {
        String problem = zones.problem(name, isDate);
        return Optional.of(
            new SfException(
                    ErrorCode.CONFIG_MISSING,
                    "table '%s': %s. %s"
                        .formatted(
                            StandIns.shown(table.name()),
                            problem,
                            zones.fix(column.name(), isDate)))
                .with(LocalZones.inUtc(column.name(), isDate)));
      }
    }
    return Optional.empty();
  }

  private static void checkZone(
      SfOptions options, TableDescription table, String column, RecordedType type) {
    if (options.isSet(SfOption.NTZ_ZONE) && !isIn(type, ntzZone(options))) {
      throw OptionRules.conflict(
          ("ntz_zone=%s, but column '%s' of table '%s' keeps its wall-clock times in %s, so reads"
                  + " would shift the new values. Remove ntz_zone.")
              .formatted(
                  options.get(SfOption.NTZ_ZONE),
                  column,
                  StandIns.shown(table.name()),
                  type.zone()));
    }
  }

  /** Whether the values are right without a conversion, which keeps them on the fast path. */
  private boolean isStoredAsUsual(ColumnPlan column, SfOptions options, RecordedType type) {
    if (type.isText()) {
      return type.length().isEmpty();
    }
    SparkType kind = SparkType.of(column.source());
    boolean own = column.source().typeName().equalsIgnoreCase(type.sparkType());
    return switch (kind) {
      case DATE -> !type.isWallClock() || isIn(type, ZoneOffset.UTC);
      case TIMESTAMP_NTZ, TIMESTAMP_NTZ_NANOS ->
          type.isWallClock()
              ? isIn(type, ntzZone(options)) && (own || !kind.isNanos())
              : !type.isDate();
      case TIMESTAMP -> type.isWallClock() ? isIn(type, session) : !type.isDate();
      default -> own;
    };
  }

  private static ZoneId ntzZone(SfOptions options) {
    return ZoneId.of(options.get(SfOption.NTZ_ZONE));
  }

  private static boolean isIn(RecordedType type, ZoneId zone) {
    return ZoneId.of(type.zone()).getRules().equals(zone.getRules())
        || ZoneId.of(type.zone()).normalized().equals(zone.normalized());
  }
}
