package org.questdbsf.spark.write.start;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SparkType;

/**
 * A candidate for the designated timestamp: a column with a suitable time type.
 *
 * @param field the column as QuestDB gets it
 * @param source how Spark's SQL names it in the rows
 * @param latest the latest time that it can hold as a designated timestamp
 */
public record TimeColumn(StructField field, String source, Instant latest) {
  /** The key in the metadata of a column that was read, for its unit as a Long. */
  public static final String UNIT_METADATA = "questdb.unit";

  /**
   * The counts and the time range of a column's values.
   *
   * @param first the earliest time, or null if there is none
   * @param repeatable whether Spark promises the same values when it runs the query again
   */
  record Values(long rows, long nulls, Instant first, Instant last, boolean repeatable) {
    /** An upper bound for the number of partitions, if each partition spans one {@code unit}. */
    long partitions(ChronoUnit unit) {
      long seconds = first == null ? 0 : last.getEpochSecond() - first.getEpochSecond();
      return seconds / unit.getDuration().toSeconds() + 2;
    }
  }

  /** The time columns of a frame, in its order. A Long counts if a read gave it as nanoseconds. */
  static List<TimeColumn> of(FlatSchema flat, StructType frame) {
    Map<String, String> paths = new LinkedHashMap<>();
    flat.renamed().forEach((path, name) -> paths.put(name, path));
    List<TimeColumn> found = new ArrayList<>();
    for (SchemaCheck.ColumnMatch match : SchemaCheck.columns(flat.options(), flat.schema(), null)) {
      StructField field = match.column();
      QwpType stored = match.target() == null ? null : match.target().type();
      boolean isTime = SparkType.of(field.dataType()).valueKind() == ValueKind.TIME;
      String source = source(frame, paths.getOrDefault(field.name(), field.name()));
      if (stored == QwpType.TIMESTAMP && isTime) {
        found.add(new TimeColumn(field, source, ofMicros(QwpLimits.MAX_DESIGNATED_MICROS)));
      } else if (stored == QwpType.TIMESTAMP_NANOS && (isTime || countsNanos(field))) {
        Instant latest = Instant.EPOCH.plusNanos(QwpLimits.MAX_DESIGNATED_NANOS);
        found.add(new TimeColumn(field, source, latest));
      }
    }
    return found;
  }

  private static boolean countsNanos(StructField field) {
    return SparkType.of(field.dataType()) == SparkType.LONG
        && field.metadata().contains(UNIT_METADATA)
        && field.metadata().getString(UNIT_METADATA).equals("ns");
  }

  private static String source(StructType frame, String path) {
    return List.of(frame.fieldNames()).contains(path)
        ? quoted(path)
        : Stream.of(path.split("\\.")).map(TimeColumn::quoted).collect(Collectors.joining("."));
  }

  private static String quoted(String name) {
    return "`" + name.replace("`", "``") + "`";
  }

  String name() {
    return field.name();
  }

  SparkType kind() {
    return SparkType.of(field.dataType());
  }

  /** Finds the values of all these columns in one query, which reads no other column. */
  static Map<TimeColumn, Values> measure(
      List<TimeColumn> columns, Dataset<?> rows, SfOptions options) {
    List<String> aggregates = new ArrayList<>(List.of("count(*)"));
    for (TimeColumn column : columns) {
      aggregates.add("count(" + column.source + ")");
      aggregates.add(column.inMicros("min(" + column.source + ")"));
      aggregates.add(column.inMicros("max(" + column.source + ")"));
    }
    Dataset<?> query = rows.selectExpr(aggregates.toArray(String[]::new));
    InternalRow row = Sessions.onlyRow(query);
    boolean repeatable = Sessions.isRepeatable(query);
    ZoneId zone = ZoneId.of(options.get(SfOption.NTZ_ZONE));
    Map<TimeColumn, Values> values = new LinkedHashMap<>();
    int at = 1;
    for (TimeColumn column : columns) {
      long nulls = row.getLong(0) - row.getLong(at++);
      Instant first = column.instant(row, at++, zone);
      Instant last = column.instant(row, at++, zone);
      values.put(column, new Values(row.getLong(0), nulls, first, last, repeatable));
    }
    return values;
  }

  private String inMicros(String value) {
    return switch (kind()) {
      case TIMESTAMP_LTZ_NANOS -> "cast(" + value + " AS TIMESTAMP_LTZ)";
      case TIMESTAMP_NTZ_NANOS -> "cast(" + value + " AS TIMESTAMP_NTZ)";
      default -> value;
    };
  }

  private Instant instant(InternalRow row, int at, ZoneId zone) {
    if (row.isNullAt(at)) {
      return null;
    }
    return switch (kind()) {
      case DATE -> Instant.EPOCH.plus(row.getInt(at), ChronoUnit.DAYS);
      case LONG -> Instant.EPOCH.plusNanos(row.getLong(at));
      case TIMESTAMP_NTZ, TIMESTAMP_NTZ_NANOS ->
          LocalDateTime.ofInstant(ofMicros(row.getLong(at)), ZoneOffset.UTC)
              .atZone(zone)
              .toInstant();
      default -> ofMicros(row.getLong(at));
    };
  }

  private static Instant ofMicros(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  /** Why QuestDB would refuse some of these values as designated timestamps, if it would. */
  Optional<String> fault(Values values) {
    if (values.nulls() > 0) {
      return Optional.of("has nulls");
    } else if (values.first() != null && values.first().isBefore(Instant.EPOCH)) {
      return Optional.of("has timestamps before 1970");
    } else if (values.last() != null && values.last().isAfter(latest)) {
      return Optional.of("has timestamps after " + latest);
    }
    return Optional.empty();
  }
}
