package org.questdbsf.statement;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.QueryTypes;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.net.sql.SqlResult;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.read.ReadServers;
import org.questdbsf.read.ServerChoice;
import org.questdbsf.runtime.EngineContext;

/**
 * The result of a statement, with exact values.
 *
 * @param columns empty for a statement without a result
 * @param types QuestDB's names of the columns' types
 * @param rows of Boolean, Byte, Short, Integer, Long, Float, Double, BigDecimal, Instant, String,
 *     null, and nested lists of Double
 */
public record StatementResult(List<String> columns, List<String> types, List<List<Object>> rows) {
  private static final Pattern TIMESTAMP =
      Pattern.compile("\\+?(\\d{4,9})-(\\d\\d)-(\\d\\d)T([\\d:.]++)Z");

  private static final int LONG256_DIGITS = 64;
  private static final Instant FIRST_NANOS = Instant.EPOCH.plusNanos(Long.MIN_VALUE);

  static StatementResult of(SqlResult result) {
    List<ColumnType> types =
        result.types().stream()
            .map(name -> ColumnType.find(name).orElse(ColumnType.of(QwpType.VARCHAR)))
            .toList();
    List<List<Object>> rows = new ArrayList<>();
    for (List<Object> row : result.rows()) {
      List<Object> values = new ArrayList<>(row.size());
      for (int i = 0; i < row.size(); i++) {
        String column = result.columns().get(i);
        try {
          values.add(isNull(row.get(i)) ? null : value(row.get(i), types.get(i), column));
        } catch (ClassCastException | NumberFormatException | DateTimeException e) {
          throw new SfException(
              ErrorCode.VALUE_INVALID,
              ("column '%s' of the result arrived as '%s', which may not be the exact %s value."
                      + " Cast a timestamp to LONG, or read the rows with spark.read and the"
                      + " option query.")
                  .formatted(column, Escaping.value(row.get(i)), result.types().get(i)));
        }
      }
      rows.add(values);
    }
    return new StatementResult(result.columns(), result.types(), rows);
  }

  /** The recorded Spark types of the time columns that its statement has passed through. */
  public Map<String, RecordedType> recordedTypes(String statement, SenderConfig config) {
    StatementText text = new StatementText(statement);
    if (columns.isEmpty() || text.beginsWith("show")) {
      return Map.of();
    }
    Map<String, String> header = new LinkedHashMap<>();
    for (int i = 0; i < columns.size(); i++) {
      header.put(columns.get(i), types.get(i));
    }
    return new ServerChoice(null, null)
        .among(ReadServers.of(config, null, () -> {}, EngineContext.shared()))
        .run((sql, host) -> QueryTypes.of(sql, host, text.sent(), header));
  }

  /** QuestDB's null includes the infinities, which only a long statement's response spells out. */
  private static boolean isNull(Object value) {
    return value == null || value instanceof Double number && !Double.isFinite(number);
  }

  private static Object value(Object json, ColumnType type, String column) {
    return switch (type.type()) {
      case BOOLEAN -> (Boolean) json;
      case BYTE -> ((Long) json).byteValue();
      case SHORT -> ((Long) json).shortValue();
      case INT -> ((Long) json).intValue();
      case LONG -> (Long) json;
      case FLOAT -> toFloat((Number) json);
      case DOUBLE, DOUBLE_ARRAY, LONG_ARRAY -> doubles(json);
      case DECIMAL64, DECIMAL128, DECIMAL256 -> new BigDecimal((String) json);
      case DATE, TIMESTAMP, TIMESTAMP_NANOS -> instant((String) json, type);
      case SYMBOL, VARCHAR, UUID, IPV4, GEOHASH -> (String) json;
      case CHAR -> json.equals("") ? null : (String) json;
      case LONG256 -> json.equals("") ? null : allDigits((String) json);
      case BINARY ->
          throw new SfException(
              ErrorCode.TYPE_UNSUPPORTED,
              ("column '%s' is BINARY, which QuestDB leaves out of an SQL response. Select"
                      + " base64(COLUMN, MAX_LENGTH), or read the rows with spark.read.")
                  .formatted(column));
    };
  }

  /** Parses the digits again, because narrowing the double would round twice. */
  private static Float toFloat(Number number) {
    return Float.valueOf(number.toString());
  }

  private static Object doubles(Object json) {
    if (json instanceof List<?> list) {
      return list.stream().map(StatementResult::doubles).toList();
    }
    return json == null ? null : ((Number) json).doubleValue();
  }

  /** The same text as a read gives. */
  private static String allDigits(String hex) {
    return "0x" + "0".repeat(LONG256_DIGITS + 2 - hex.length()) + hex.substring(2);
  }

  /**
   * The server prints some early timestamps wrongly: the year 0 as the year 1, the nanoseconds of
   * 1677 with other days, and the end of a year before 1970 as January 1 of the next. A text that
   * may be one of these is rejected.
   */
  private static Instant instant(String text, ColumnType type) {
    Matcher parts = TIMESTAMP.matcher(text);
    if (!parts.matches()) {
      throw new DateTimeException(text);
    }
    LocalDate day =
        LocalDate.of(
            Integer.parseInt(parts.group(1)),
            Integer.parseInt(parts.group(2)),
            Integer.parseInt(parts.group(3)));
    LocalTime time = LocalTime.parse(parts.group(4));
    Instant instant = day.atTime(time).toInstant(ZoneOffset.UTC);
    if (day.getYear() <= 1
        || type.type() == QwpType.TIMESTAMP_NANOS && instant.isBefore(FIRST_NANOS)
        || type.type() != QwpType.DATE
            && instant.isBefore(Instant.EPOCH)
            && day.getDayOfYear() == 1
            && time.isAfter(LocalTime.MIDNIGHT)) {
      throw new DateTimeException(text);
    }
    return instant;
  }
}
