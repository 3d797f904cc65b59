package org.questdbsf.spark.write.plan;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.message.MessageLayout;
import org.questdbsf.message.MessageParser;
import org.questdbsf.message.MessagePaths;
import org.questdbsf.message.PathStep;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.MessageOptions;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;

/**
 * The column that {@code json_column} names, and the fields of {@code json_schema}.
 *
 * @param frame with the column that {@code exactly_once} adds
 * @param ordinal the column's place in the frame
 * @param rows the path of {@code json_rows}, or null
 * @param paths of {@code json_fields}, by folded name
 */
public record MessageColumn(
    StructType frame,
    int ordinal,
    StructType fields,
    List<PathStep> rows,
    Map<String, String> paths) {
  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * Checks the options against a frame; empty if they are not set.
   *
   * @throws SfException CONFIG_INVALID_VALUE, TYPE_UNSUPPORTED, NAME_INVALID
   */
  static Optional<MessageColumn> of(SfOptions options, StructType frame) {
    return options
        .text(SfOption.JSON_COLUMN)
        .map(name -> of(options, frame, find(name, frame), parse(options)));
  }

  private static MessageColumn of(
      SfOptions options, StructType frame, int ordinal, StructType fields) {
    List<String> names = Stream.of(fields.fieldNames()).map(Names::fold).toList();
    Map<String, String> paths = new HashMap<>();
    MessageOptions.pairs(options, SfOption.JSON_FIELDS)
        .forEach((name, path) -> {
          if (!names.contains(Names.fold(name)) || paths.put(Names.fold(name), path) != null) {
            throw OptionRules.invalid(
                "json_fields must name each field of json_schema at most once, before its path, but has '%s'. Fields: %s."
                    .formatted(name, Sql.abbreviate(String.join(", ", fields.fieldNames()))));
          }
        });
    boolean addsIds = options.on(SfOption.EXACTLY_ONCE);
    if (addsIds && names.contains(TableSpec.ROW_ID)) {
      throw OptionRules.conflict(
          "json_schema has a field sf_row_id, a column that exactly_once=on adds. Remove the field,"
              + " or name it origin and set json_fields=\"origin sf_row_id\".");
    }
    StructType whole = addsIds ? FlatSchema.withRowId(frame) : frame;
    return new MessageColumn(whole, ordinal, fields, MessageOptions.rows(options), paths);
  }

  /**
   * Lays out one column.
   *
   * @param way a field of {@code json_schema}, and the fields of structs that lead to the column
   * @param format as in {@code json_formats}, or null
   */
  MessageLayout.Column layOut(String name, List<StructField> way, String format) {
    StructField top = way.get(0);
    DataType type = way.get(way.size() - 1).dataType();
    String given = paths.get(Names.fold(top.name()));
    if (format != null) {
      checkFormat(name, type, format);
    }
    if (MessagePaths.POSITION.equals(given)) {
      if (!List.of(DataTypes.IntegerType, DataTypes.LongType).contains(top.dataType())) {
        throw OptionRules.invalid(
            "field '%s' gets a position, so declare it as INT.".formatted(name));
      }
      return new MessageLayout.Column(name, null, Set.of(), type.typeName(), null);
    }
    List<PathStep> path = MessagePaths.field(given == null ? "@" : given, rows);
    if (given == null) {
      path.add(PathStep.folding(top.name()));
    }
    Set<Integer> required = new HashSet<>(top.nullable() ? Set.of() : MessageLayout.whole(path));
    for (StructField field : way.subList(1, way.size())) {
      path.add(PathStep.folding(field.name()));
      if (!field.nullable()) {
        required.add(path.size());
      }
    }
    try {
      return new MessageLayout.Column(
          name, path, required, JSON.readValue(type.json(), Object.class), format);
    } catch (IOException e) {
      throw new UncheckedIOException(e); // Spark has just written it
    }
  }

  private static void checkFormat(String name, DataType type, String format) {
    DataType leaf = SparkType.leaf(type);
    try {
      MessageParser.checkFormat(leaf.typeName(), format);
    } catch (IllegalArgumentException e) {
      throw OptionRules.invalid(
          "json_formats: '%s' is no format for column '%s' of type %s: %s."
              .formatted(
                  Escaping.excerpt(format), name, SparkType.displayName(type), e.getMessage()));
    }
  }

  public StructField column() {
    return frame.fields()[ordinal];
  }

  /** The frame with the fields in place of the column. */
  StructType expanded() {
    List<StructField> all = new ArrayList<>(List.of(frame.fields()));
    all.remove(ordinal);
    all.addAll(ordinal, List.of(fields.fields()));
    return new StructType(all.toArray(StructField[]::new));
  }

  /** Whether a column of {@link #expanded} comes from the message. */
  boolean holds(int column) {
    return column >= ordinal && column < ordinal + fields.fields().length;
  }

  private static int find(String name, StructType frame) {
    List<String> names = Stream.of(frame.fieldNames()).map(Names::fold).toList();
    int at = names.indexOf(Names.fold(name));
    if (at < 0 || at != names.lastIndexOf(Names.fold(name))) {
      throw OptionRules.invalid(
          "option json_column names column '%s', which must be in the schema once. Columns: %s."
              .formatted(name, String.join(", ", frame.fieldNames())));
    }
    DataType type = frame.fields()[at].dataType();
    if (SparkType.of(type) != SparkType.STRING && SparkType.of(type) != SparkType.BINARY) {
      String advice =
          SparkType.of(type) == SparkType.VARIANT
              ? "convert it with to_json, or leave out json_column and " + TypeChoice.AS_JSON
              : "select the message itself";
      throw new SfException(
          ErrorCode.TYPE_UNSUPPORTED,
          "json_column needs a string or binary column, but '%s' is %s; %s."
              .formatted(name, SparkType.displayName(type), advice));
    }
    return at;
  }

  private static StructType parse(SfOptions options) {
    String ddl = options.get(SfOption.JSON_SCHEMA).strip();
    String advice =
        "json_schema must list fields with Spark's types, such as \"at TIMESTAMP, fare DOUBLE\"."
            + " QuestDB's types go into symbols and column_types.";
    DataType type;
    try {
      type = ddl.startsWith("{") ? DataType.fromJson(ddl) : DataType.fromDDL(ddl);
    } catch (Exception e) { // Spark throws checked exceptions that it does not declare
      String why = String.valueOf(e.getMessage()).strip().split("\n| SQLSTATE", 2)[0];
      throw OptionRules.invalid(advice + " Spark says: " + why);
    }
    if (!(type instanceof StructType struct) || struct.fields().length == 0) {
      throw OptionRules.invalid(advice);
    }
    checkFields("", struct);
    return struct;
  }

  private static void checkFields(String prefix, StructType struct) {
    Set<String> names = new HashSet<>();
    for (StructField field : struct.fields()) {
      if (!names.add(Names.fold(field.name()))) {
        throw new SfException(
            ErrorCode.NAME_INVALID,
            "json_schema has field '%s' twice, because names ignore case. To store both keys, give them other names, and their keys in json_fields, as in \"bid b, bid_size B\"."
                .formatted(prefix + field.name()));
      }
      check(prefix + field.name(), field.dataType());
    }
  }

  private static void check(String path, DataType type) {
    if (type instanceof StructType struct) {
      checkFields(path + ".", struct);
    } else if (type instanceof ArrayType array) {
      check(path, array.elementType());
    } else if (type instanceof MapType map && SparkType.of(map.keyType()) == SparkType.STRING) {
      check(path, map.valueType());
    } else if (SparkType.of(type).valueKind() == null || SparkType.of(type).isNanos()) {
      String remedy =
          SparkType.of(type).isNanos()
              ? "TIMESTAMP, which keeps its nanoseconds in a TIMESTAMP_NS column"
              : "STRING, which takes any value";
      throw new SfException(
          ErrorCode.TYPE_UNSUPPORTED,
          "field '%s' of json_schema has type %s, which is not read from JSON; declare it as %s."
              .formatted(path, SparkType.displayName(type), remedy));
    }
  }
}
