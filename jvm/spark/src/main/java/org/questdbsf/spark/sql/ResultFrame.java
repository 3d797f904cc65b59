package org.questdbsf.spark.sql;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.spark.read.ReadColumn;
import org.questdbsf.statement.StatementResult;

/** Makes a local DataFrame of a statement's result, with the types that a read of a query has. */
final class ResultFrame {
  private static final long MAX_SECONDS = Long.MAX_VALUE / 1_000_000;

  private ResultFrame() {}

  static Dataset<Row> of(
      SparkSession spark,
      StatementResult result,
      ReadColumn.Nanos nanos,
      Map<String, RecordedType> recorded) {
    List<ReadColumn> columns = new ArrayList<>();
    for (int i = 0; i < result.columns().size(); i++) {
      String type = result.types().get(i);
      // The server sends its other types, such as INTERVAL, as text.
      String known = ColumnType.find(type).isPresent() ? type : "VARCHAR";
      String name = result.columns().get(i);
      columns.add(withType(ReadColumn.of(name, known, nanos), recorded.get(name)));
    }
    List<Row> rows = new ArrayList<>();
    for (List<Object> row : result.rows()) {
      Object[] values = new Object[row.size()];
      for (int i = 0; i < values.length; i++) {
        values[i] = value(row.get(i), columns.get(i));
      }
      rows.add(RowFactory.create(values));
    }
    StructField[] fields = columns.stream().map(ReadColumn::field).toArray(StructField[]::new);
    return spark.createDataFrame(rows, new StructType(fields));
  }

  /** Spark's types with nanoseconds have no Java value that all of its versions take. */
  private static ReadColumn withType(ReadColumn column, RecordedType type) {
    return switch (type == null ? "" : type.orThrow().sparkType()) {
      case "DATE" -> column.as(DataTypes.DateType, ZoneOffset.UTC);
      case "TIMESTAMP_NTZ" -> column.as(DataTypes.TimestampNTZType, ZoneId.of(type.zone()));
      default -> column;
    };
  }

  private static Object value(Object value, ReadColumn column) {
    if (value instanceof BigDecimal decimal && column.dataType().equals(DataTypes.StringType)) {
      return decimal.toPlainString();
    }
    return value instanceof Instant instant ? time(instant, column) : value;
  }

  private static Object time(Instant instant, ReadColumn column) {
    if (column.dataType().equals(DataTypes.LongType)) {
      // In the first second of the range, the product overflows and the sum returns.
      return instant.getEpochSecond() * 1_000_000_000L + instant.getNano();
    }
    Instant micros = instant.truncatedTo(ChronoUnit.MICROS);
    if (!micros.equals(instant) && !column.truncates()) {
      throw invalid(column, instant, "Set nanos=long or nanos=truncate");
    } else if (Math.abs(instant.getEpochSecond()) > MAX_SECONDS) {
      throw invalid(column, instant, "Cast the column to LONG");
    }
    if (column.dataType().equals(DataTypes.DateType)) {
      if (!instant.equals(instant.truncatedTo(ChronoUnit.DAYS))) {
        throw invalid(column, instant, "Set record_types=off");
      }
      return LocalDate.ofInstant(instant, ZoneOffset.UTC);
    }
    return column.dataType().equals(DataTypes.TimestampNTZType)
        ? LocalDateTime.ofInstant(micros, column.zone())
        : micros;
  }

  private static SfException invalid(ReadColumn column, Instant instant, String fix) {
    return new SfException(
        ErrorCode.VALUE_INVALID,
        "column '%s' of the result has the value %s, which Spark's %s cannot hold. %s."
            .formatted(column.name(), instant, column.dataType().sql(), fix));
  }
}
