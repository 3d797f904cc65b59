package org.questdbsf.spark.catalog.table;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.PartitionUnit;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.catalog.catalyst.Pipelines;
import org.questdbsf.spark.options.ColumnLists;
import org.questdbsf.spark.options.ForeignOptions;
import org.questdbsf.spark.options.OptionErrors;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.SparkType;

/** Converts between a table's definition and Spark's properties and partitioning. */
public final class TableProperties {
  /** The properties, which are options of the sink too. */
  private static final List<String> KEYS =
      List.of(
          "timestamp",
          "partition_by",
          "ttl",
          "dedup_keys",
          "symbols",
          "column_types",
          "server_timestamp");

  /** Properties to ignore: those that Spark adds, and the comment, which QuestDB does not keep. */
  private static final Set<String> IGNORED = Set.of("provider", "owner", "comment");

  private static final Map<PartitionUnit, Function<String, Transform>> TRANSFORMS =
      Map.of(
          PartitionUnit.HOUR, Expressions::hours,
          PartitionUnit.DAY, Expressions::days,
          PartitionUnit.MONTH, Expressions::months,
          PartitionUnit.YEAR, Expressions::years);

  /** Iceberg's other names for those functions. */
  private static final Map<String, String> SYNONYMS =
      Map.of(
          "hour",
          "hours",
          "date_hour",
          "hours",
          "day",
          "days",
          "date",
          "days",
          "month",
          "months",
          "year",
          "years");

  /** Types that a column's Spark type does not imply; the others are the sink's defaults. */
  private static final String NAMED_TYPES =
      "(?i)BYTE|SHORT|CHAR|DATE|TIMESTAMP_NS|UUID|LONG256|IPV4|GEOHASH.*|DECIMAL\\((39|[4-7]\\d),.*";

  private TableProperties() {}

  /** Returns the sink's options for the clauses of a CREATE TABLE. */
  public static Map<String, String> options(
      StructType schema, Transform[] partitioning, Map<String, String> given) {
    Map<String, String> options = CatalogOptions.lowerCase(given);
    if (options.keySet().stream().anyMatch(key -> key.matches("(option\\.)?replace_?where"))) {
      throw new SfException(
          ErrorCode.CONFIG_UNKNOWN_KEY,
          "replaceWhere is an option of a write, and not a table property. Use INSERT INTO ..."
              + " REPLACE WHERE, because REPLACE TABLE deletes all rows.");
    }
    options.keySet().removeIf(TableProperties::isIgnored);
    List<String> unknown =
        options.keySet().stream().filter(key -> !KEYS.contains(key)).map(Escaping::value).toList();
    OptionErrors refusals = new OptionErrors();
    if (!unknown.isEmpty()) {
      refusals.add(unknownProperties(unknown));
    }
    refusals.check(() -> addPartitioning(schema, partitioning, options));
    refusals.throwIfAny("");
    return options;
  }

  private static SfException unknownProperties(List<String> keys) {
    String text =
        "a QuestDB table has no property '%s'; use %s. Other options belong to the catalog or to a write, so remove them here."
            .formatted(String.join("' or '", keys), String.join(", ", KEYS));
    for (String key : keys) {
      text +=
          ForeignOptions.named(key).map(other -> " '" + key + "' " + other.refusal()).orElse("");
    }
    return new SfException(ErrorCode.CONFIG_UNKNOWN_KEY, text);
  }

  private static void addPartitioning(
      StructType schema, Transform[] partitioning, Map<String, String> options) {
    List<Transform> all = List.of(partitioning);
    List<Transform> byTime = all.stream().filter(transform -> unitOf(transform) != null).toList();
    List<String> rejected =
        all.stream()
            .filter(transform -> !isPlain(transform) && byTime.indexOf(transform) != 0)
            .map(Transform::describe)
            .toList();
    if (!rejected.isEmpty()) {
      throw cannotPartition(rejected);
    }
    // A pipeline can name no function. It never overwrites partitions, so their unit is free.
    boolean ofPipeline =
        all.size() == 1 && isColumn(schema, all.get(0), "timestamp") && Pipelines.isDefining();
    boolean isLoneDate = all.size() == 1 && isColumn(schema, all.get(0), "date");
    for (Transform transform : ofPipeline || isLoneDate ? all : byTime) {
      agree(options, "timestamp", columnOf(transform));
      if (!ofPipeline) {
        agree(options, "partition_by", isLoneDate ? "DAY" : unitOf(transform));
      }
    }
    if (!all.isEmpty() && !ofPipeline) {
      options.put(SfOption.PARTITION_COLUMNS.key(), listed(partitioning));
    }
  }

  /** Adds the arguments of {@code partitionBy} to the options of a {@code save()}. */
  public static Map<String, String> withPartitionColumns(
      Map<String, String> options, Transform[] partitioning) {
    if (partitioning.length == 0) {
      return options;
    }
    List<String> rejected =
        Stream.of(partitioning)
            .filter(transform -> !isPlain(transform))
            .map(Transform::describe)
            .toList();
    if (!rejected.isEmpty()) {
      throw cannotPartition(rejected);
    }
    Map<String, String> all = CatalogOptions.lowerCase(options);
    agree(all, SfOption.PARTITION_COLUMNS.key(), listed(partitioning));
    return all;
  }

  private static String listed(Transform[] partitioning) {
    return Stream.of(partitioning)
        .map(transform ->
            isPlain(transform)
                ? columnOf(transform)
                : "%ss(%s)"
                    .formatted(unitOf(transform).toLowerCase(Locale.ROOT), columnOf(transform)))
        .collect(Collectors.joining(","));
  }

  private static boolean isPlain(Transform transform) {
    return transform.name().equals("identity");
  }

  private static String columnOf(Transform transform) {
    return String.join(".", transform.references()[0].fieldNames());
  }

  private static SfException cannotPartition(List<String> rejected) {
    return OptionRules.unsupported(
        "Cannot partition by %s. Partition by plain columns, and by at most one of hours(ts), days(ts), months(ts) and years(ts). QuestDB needs neither buckets nor clustering."
            .formatted(Escaping.excerpt(String.join(", ", rejected))));
  }

  private static String unitOf(Transform transform) {
    if (transform.arguments().length != 1 || transform.references().length != 1) {
      return null;
    }
    String name = transform.name().toLowerCase(Locale.ROOT);
    String function = SYNONYMS.getOrDefault(name, name);
    return TRANSFORMS.keySet().stream()
        .filter(unit -> TRANSFORMS.get(unit).apply("ts").name().equals(function))
        .map(PartitionUnit::sql)
        .findAny()
        .orElse(null);
  }

  public static boolean isKey(String key) {
    return KEYS.contains(key.toLowerCase(Locale.ROOT));
  }

  /** Spark passes each entry of OPTIONS twice, once with a prefix. */
  public static boolean isIgnored(String key) {
    return IGNORED.contains(key) || key.startsWith("option.") || key.startsWith("pipelines.");
  }

  /** Whether a transform is a plain column, whose type's name begins like this. */
  private static boolean isColumn(StructType schema, Transform transform, String type) {
    return transform.name().equals("identity")
        && Stream.of(schema.fields())
            .anyMatch(field ->
                field.dataType().typeName().startsWith(type)
                    && field.name().equalsIgnoreCase(columnOf(transform)));
  }

  /** Sets an option that PARTITIONED BY implies, and rejects a property that contradicts it. */
  public static void agree(Map<String, String> options, String key, String value) {
    String other = options.put(key, value);
    if (other != null && !other.strip().equalsIgnoreCase(value)) {
      throw OptionRules.conflict(
          "PARTITIONED BY means %s=%s, but the property is %s; keep one."
              .formatted(key, value, Escaping.value(other)));
    }
  }

  /** The properties that would create this table again. */
  public static Map<String, String> of(TableDescription table) {
    Map<String, String> properties = new LinkedHashMap<>();
    boolean isConstant = HiddenTime.isConstantIn(table);
    table
        .designated()
        .ifPresent(
            name -> properties.put("timestamp", isConstant ? HiddenTime.noneFor(table) : name));
    if (table.isPartitioned() && !isConstant) {
      properties.put("partition_by", table.partitionBy());
    }
    table.ttl().ifPresent(ttl -> properties.put("ttl", ttl));
    List<String> symbols = new ArrayList<>();
    List<String> types = new ArrayList<>();
    table
        .columns()
        .forEach((name, type) -> {
          if (type.equals("SYMBOL")) {
            symbols.add(name);
          } else if (type.matches(NAMED_TYPES)) {
            types.add((name.contains(" ") ? quoted(name) : name) + " " + type);
          }
        });
    properties.put("dedup_keys", String.join(",", HiddenTime.visibleKeys(table)));
    properties.put("symbols", String.join(",", symbols));
    properties.put("column_types", String.join(", ", types));
    properties.values().removeIf(String::isEmpty);
    return properties;
  }

  /**
   * What a REPLACE keeps of a table because its statement is silent: the keys, the TTL, and the
   * type of each column that has the type which Spark shows for it.
   */
  public static Map<String, String> inherited(
      TableDescription table, StructType shown, SfOptions given, StructType frame) {
    FlatSchema flat = new FlatSchema(given, frame);
    SfOptions stated = flat.options();
    Map<String, String> kept = of(table);
    kept.keySet()
        .retainAll(
            Stream.of(SfOption.DEDUP_KEYS, SfOption.TTL)
                .filter(option -> !stated.isSet(option))
                .map(SfOption::key)
                .toList());
    Map<String, DataType> open = new HashMap<>();
    Stream.of(shown.fields())
        .forEach(field -> open.put(Names.fold(field.name()), field.dataType()));
    List<String> types = new ArrayList<>(stated.text(SfOption.COLUMN_TYPES).stream().toList());
    types.forEach(
        text -> ColumnLists.types(text).keySet().forEach(name -> open.remove(Names.fold(name))));
    stated.list(SfOption.SYMBOLS).forEach(name -> open.remove(Names.fold(name)));
    for (StructField field : flat.schema().fields()) {
      String type = String.valueOf(Insertion.typeOf(table, field.name()));
      DataType before = open.get(Names.fold(field.name()));
      boolean same =
          before != null
              && (before.equals(field.dataType())
                  || (SparkType.of(before) == SparkType.STRING
                      && SparkType.of(field.dataType()) == SparkType.STRING));
      if (same && (type.equals("SYMBOL") || type.matches(NAMED_TYPES))) {
        types.add(quoted(field.name()) + " " + type);
        kept.put("column_types", String.join(", ", types));
        // A plain Long of nanoseconds would not be chosen as the time.
        if (field.name().equalsIgnoreCase(table.designated().orElse(""))
            && !stated.isSet(SfOption.TIMESTAMP)
            && SparkType.of(before) == SparkType.LONG
            && !field.metadata().contains(Insertion.UNIT_METADATA)) {
          kept.put("timestamp", field.name());
        }
      }
    }
    return kept;
  }

  /** The partitioning; none for a hidden column, or for a unit that Spark has no transform for. */
  public static Transform[] partitioning(TableDescription table) {
    return table.designated().filter(name -> !HiddenTime.isName(name)).stream()
        .flatMap(column ->
            table.partitionUnit().map(TRANSFORMS::get).stream()
                .map(transform -> transform.apply(quoted(column))))
        .toArray(Transform[]::new);
  }

  /** Whether a table has partitions that Spark cannot be told of, such as weeks or minutes. */
  public static boolean hasUnseenPartitions(TableDescription table) {
    return table.isPartitioned() && table.partitionUnit().map(TRANSFORMS::get).isEmpty();
  }

  public static String quoted(String name) {
    return "`" + name.replace("`", "``") + "`";
  }
}
