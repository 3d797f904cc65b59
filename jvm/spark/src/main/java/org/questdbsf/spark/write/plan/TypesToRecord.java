package org.questdbsf.spark.write.plan;

import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.spark.sql.types.DataType;
import org.questdbsf.admission.RecordedCast;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/** Finds the columns whose Spark types a read cannot tell from their types in QuestDB. */
public final class TypesToRecord {
  private static final String UTC = "UTC";

  private TypesToRecord() {}

  /**
   * The entries of a table that is created from a plan, by name; empty with {@code
   * record_types=off}.
   */
  public static Map<String, RecordedType> ofNewTable(RowPlan plan, SfOptions options) {
    Map<String, RecordedType> types = new LinkedHashMap<>();
    for (ColumnPlan column : plan.inOrder()) {
      of(column.declared(), options)
          .filter(type -> type.isText() ? column.target().isText() : column.target().isTime())
          .ifPresent(type -> types.put(column.name(), type));
    }
    return types;
  }

  /** The value of {@link TableSpec#sparkTypes} for these rows. */
  static Map<String, RecordedType> of(RowPlan plan, SfOptions options) {
    if (!options.on(SfOption.RECORD_TYPES)) {
      return null;
    }
    Map<String, RecordedType> types = new LinkedHashMap<>();
    for (ColumnPlan column : plan.inOrder()) {
      String key =
          column.equals(plan.designated()) ? TableSpec.DESIGNATED : Names.fold(column.name());
      // Prefer the type that the rows are cast to, so that a recreated column keeps its type.
      Optional.ofNullable(column.cast())
          .map(RecordedCast::type)
          .or(() -> of(column.declared(), options))
          .ifPresent(type -> types.put(key, type));
    }
    return types;
  }

  /** The entry for a new column of this type, if it needs one. */
  public static Optional<RecordedType> of(DataType type, SfOptions options) {
    String name =
        type.typeName().toUpperCase(Locale.ROOT).replaceFirst(" COLLATE UTF8_BINARY$", "");
    String zone =
        switch (SparkType.of(type)) {
          case DATE, TIMESTAMP_LTZ_NANOS -> UTC;
          case TIMESTAMP_NTZ, TIMESTAMP_NTZ_NANOS -> options.get(SfOption.NTZ_ZONE);
          case STRING -> name.equals("STRING") ? null : UTC;
          default -> null;
        };
    return zone == null || !options.on(SfOption.RECORD_TYPES)
        ? Optional.empty()
        : Optional.of(new RecordedType(name, zone));
  }
}
