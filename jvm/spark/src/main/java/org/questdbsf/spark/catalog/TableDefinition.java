package org.questdbsf.spark.catalog;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.fit.ColumnType;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.plan.FlatSchema;
import org.questdbsf.spark.plan.RowPlan;
import org.questdbsf.spark.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.plan.SchemaCheck;
import org.questdbsf.spark.plan.SenderSettings;
import org.questdbsf.spark.plan.SparkType;

/** A table to create. Its names, types and statement are those that the sink would choose. */
public final class TableDefinition {
  private static final Set<SparkType> TIMES =
      Set.of(
          SparkType.TIMESTAMP,
          SparkType.TIMESTAMP_NTZ,
          SparkType.TIMESTAMP_LTZ_NANOS,
          SparkType.TIMESTAMP_NTZ_NANOS);

  private final SfOptions options;
  private final StructType schema;
  private final RowPlan plan;

  /**
   * Checks the definition. Touches no server.
   *
   * @param given the table's properties, and the options of the write that fills it
   */
  public TableDefinition(
      CatalogOptions catalog, String table, StructType columns, Map<String, String> given) {
    FlatSchema flat = new FlatSchema(catalog.forNew(table, given), columns);
    this.schema = flat.schema();
    this.options = withTimestamp(flat.options(), schema);
    this.plan = SchemaCheck.plan(options, schema, null);
    if (plan.designated() == null) {
      OptionRules.checkServerTime(options);
    }
    if (!plan.skipped().isEmpty() && !options.is(SfOption.UNSUPPORTED, "skip")) {
      throw OptionRules.unsupported(
          "Cannot create columns without a type: %s. Cast them.".formatted(plan.skipped()));
    }
  }

  private static SfOptions withTimestamp(SfOptions options, StructType schema) {
    if (options.isSet(SfOption.TIMESTAMP) || options.on(SfOption.SERVER_TIMESTAMP)) {
      return options;
    }
    List<String> times =
        Stream.of(schema.fields())
            .filter(field -> TIMES.contains(SparkType.of(field.dataType())))
            .map(StructField::name)
            .toList();
    if (times.size() != 1) {
      throw OptionRules.missing(
          ("%s needs a designated timestamp, and its timestamp columns are %s. Name one in CREATE"
                  + " TABLE with PARTITIONED BY (days(ts)) or the property timestamp, or set"
                  + " server_timestamp=on; see `questdb-sf manual catalog`.")
              .formatted(options.target(), times));
    }
    return options.with(SfOption.TIMESTAMP, times.get(0));
  }

  /** Refuses NOT NULL where QuestDB would store a null all the same. */
  public TableDefinition checkNulls() {
    for (ColumnPlan column : plan.columns()) {
      if (!schema.fields()[column.ordinal()].nullable() && column.target().hasNull()) {
        throw notNull(column.name());
      }
    }
    return this;
  }

  static RuntimeException notNull(String column) {
    return OptionRules.unsupported(
        "Cannot make column '%s' NOT NULL: QuestDB has no such constraint. Remove it."
            .formatted(column));
  }

  /** The CREATE TABLE statement. It fails if the table exists. */
  public String statement() {
    return SenderSettings.createStatement(options, plan);
  }

  /** Whether a table has this very definition. */
  public boolean isThatOf(TableDescription table) {
    List<String> columns = new ArrayList<>();
    plan.inOrder().forEach(column -> columns.add(column.name() + " " + column.target().ddl()));
    String designated = plan.designated() == null ? "timestamp" : plan.designated().name();
    if (plan.designated() == null) {
      columns.add("timestamp TIMESTAMP");
    }
    List<String> theirs = new ArrayList<>();
    table
        .columns()
        .forEach(
            (name, type) ->
                theirs.add(name + " " + ColumnType.find(type).map(ColumnType::ddl).orElse(type)));
    return columns.equals(theirs)
        && table.designated().equals(Optional.of(designated))
        && options.is(SfOption.PARTITION_BY, table.partitionBy())
        && hasKeys(table, options.list(SfOption.DEDUP_KEYS))
        && options
            .text(SfOption.TTL)
            .map(TableDefinition::duration)
            .equals(table.ttl().map(TableDefinition::duration));
  }

  /** Whether these are the table's dedup keys, with or without the designated timestamp. */
  static boolean hasKeys(TableDescription table, List<String> keys) {
    List<String> all = new ArrayList<>(keys);
    table.designated().filter(name -> !keys.isEmpty()).ifPresent(all::add);
    return folded(all).equals(folded(table.dedupKeys()));
  }

  private static Set<String> folded(Collection<String> names) {
    return names.stream().map(Names::fold).collect(Collectors.toSet());
  }

  /** A TTL in one spelling: a server reports 7 DAYS as 1 WEEK. */
  static String duration(String ttl) {
    String text = ttl.toUpperCase(Locale.ROOT).replace(" ", "");
    if (!text.matches("[0-9]{1,9}[HDWMY].*")) {
      return text;
    }
    String digits = text.replaceFirst("[A-Z].*", "");
    long count = Long.parseLong(digits);
    return switch (text.charAt(digits.length())) {
      case 'H' -> count + "H";
      case 'D' -> count * 24 + "H";
      case 'W' -> count * 24 * 7 + "H";
      case 'M' -> count + "M";
      default -> count * 12 + "M";
    };
  }
}
