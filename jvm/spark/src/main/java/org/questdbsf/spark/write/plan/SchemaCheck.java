package org.questdbsf.spark.write.plan;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.config.UnknownColumn;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.KafkaKeys;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.options.ColumnLists;
import org.questdbsf.spark.options.OptionErrors;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/**
 * Builds a {@link RowPlan} from the schema, the options and, if available, the live table. Refuses
 * at the start anything that is known to fail. Takes the schema and the options of a {@link
 * FlatSchema}. Runs on the driver.
 */
public final class SchemaCheck {
  private final SfOptions options;
  private final StructField[] fields;
  private final Map<String, Integer> ordinals = new HashMap<>();
  private final List<String> skipped = new ArrayList<>();
  private final TypeChoice types;

  private SchemaCheck(SfOptions options, StructType schema, TableDescription live) {
    this.options = options;
    this.fields = schema.fields();
    for (int i = 0; i < fields.length; i++) {
      ordinals.put(Names.fold(fields[i].name()), i);
    }
    this.types = new TypeChoice(options, requestedTypes(), live);
  }

  /**
   * Validates the schema and builds the plan.
   *
   * @param live the table as the server has it, or null if that is not known
   * @throws SfException CONFIG_*, NAME_INVALID, TYPE_UNSUPPORTED, TABLE_MISMATCH, LIMIT_EXCEEDED
   */
  public static RowPlan plan(SfOptions options, StructType schema, TableDescription live) {
    RowPlan plan =
        new SchemaCheck(options, schema, live).plan(live == null && options.createsTable());
    if (live == null) {
      return plan;
    }
    Optional<String> mismatch = ConstantTime.mismatch(plan, live);
    if (mismatch.isPresent()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "table '%s' is incompatible: %s.".formatted(StandIns.shown(live.name()), mismatch.get()));
    }
    return plan.withTimesOf(live);
  }

  /** Refuses what fails with any table, before a server is asked. */
  public static void precheck(SfOptions options, StructType schema) {
    new SchemaCheck(options, schema, null).plan(false);
  }

  /**
   * The result for one column.
   *
   * @param target its type in QuestDB, or null if it is not written
   * @param fault why it cannot be written, or null
   */
  public record ColumnMatch(StructField column, ColumnType target, SfException fault) {}

  /**
   * Checks each column separately, for display. Unlike planning, continues after a mismatch.
   *
   * @throws SfException if the options are invalid
   */
  public static List<ColumnMatch> columns(
      SfOptions options, StructType schema, TableDescription live) {
    return new SchemaCheck(options, schema, live).matches();
  }

  private List<ColumnMatch> matches() {
    int table = ordinalOf(SfOption.TABLE_COLUMN);
    int timestamp = timestampOrdinal();
    return IntStream.range(0, fields.length)
        .filter(i -> i != table)
        .mapToObj(i -> column(i, i == timestamp))
        .toList();
  }

  private ColumnMatch column(int ordinal, boolean designated) {
    StructField field = fields[ordinal];
    try {
      ColumnType target =
          designated
              ? types.designated(ordinal, field).target()
              : types.of(ordinal, field).orElse(null);
      return new ColumnMatch(field, target, null);
    } catch (SfException e) {
      return new ColumnMatch(field, null, e);
    }
  }

  private RowPlan plan(boolean mayCreate) {
    int table = ordinalOf(SfOption.TABLE_COLUMN);
    int timestamp = timestampOrdinal();
    if (table >= 0 && SparkType.of(fields[table].dataType()) != SparkType.STRING) {
      throw types.wrongType(fields[table], "table_column needs a string column");
    }
    if (table >= 0 && table == timestamp) {
      throw OptionRules.conflict(
          "table_column and timestamp both name '" + fields[table].name() + "'; keep one.");
    }
    checkSymbols(table, timestamp);
    checkDecimals();
    ordinalOf(SfOption.VERSION_COLUMN);
    SenderSettings.units(options).keySet().forEach(name -> find(name, SfOption.TIMESTAMP_UNITS));
    checkColumns(timestamp < 0 ? null : fields[timestamp], mayCreate);
    List<ColumnPlan> columns = new ArrayList<>();
    for (int i = 0; i < fields.length; i++) {
      if (i != table && i != timestamp) {
        add(i, columns);
      }
    }
    ColumnPlan designated = timestamp < 0 ? null : types.designated(timestamp, fields[timestamp]);
    if (columns.isEmpty() && designated == null) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "the rows have no column to write; add one, or check unsupported=skip.");
    }
    if (ConstantTime.isAskedBy(options)) {
      designated = ConstantTime.column(options, fields);
    }
    RowPlan plan =
        new RowPlan(options.text(SfOption.TABLE).orElse(null), table, designated, columns, skipped);
    checkLimits(plan);
    return plan;
  }

  /**
   * Refuses all bad names and types in one error. The designated timestamp's name is never sent, so
   * on its own it is refused only if it may go into a CREATE statement.
   */
  private void checkColumns(StructField designated, boolean mayCreate) {
    List<ColumnMatch> matches = matches();
    int maxBytes = FlatSchema.maxNameBytes(options);
    List<String> names = new ArrayList<>();
    boolean refused = false;
    for (ColumnMatch match : matches) {
      String name = match.column().name();
      Optional<String> fault = Names.columnFault(name, maxBytes);
      refused |= match.fault() != null;
      if (fault.isPresent() && (match.target() != null || match.fault() != null)) {
        names.add(
            "'%s' %s (clean: '%s')"
                .formatted(name, fault.get(), Names.cleanColumn(name, maxBytes)));
        refused |= mayCreate || !match.column().equals(designated);
      }
    }
    if (!refused) {
      return;
    }
    OptionErrors refusals = new OptionErrors();
    if (!names.isEmpty()) {
      refusals.add(
          new SfException(
              ErrorCode.NAME_INVALID,
              "column names are not valid; rename them, or set column_names=clean: %s."
                  .formatted(String.join("; ", names))));
    }
    List<ColumnMatch> mismatches = matches.stream().filter(match -> match.fault() != null).toList();
    mismatches.forEach(match -> refusals.add(match.fault()));
    refusals.throwIfAny(structAdvice(mismatches, designated));
  }

  /** Names the options that refused structs need, and those of a windowed aggregation. */
  private String structAdvice(List<ColumnMatch> mismatches, StructField designated) {
    String flatten = "";
    String window = "";
    for (ColumnMatch match : mismatches) {
      if (match.column().dataType() instanceof StructType struct && struct.fields().length > 0) {
        flatten = " To write the fields of a struct as columns, set unsupported=flatten.";
        boolean isWindow = List.of(struct.fieldNames()).equals(List.of("start", "end"));
        if (isWindow && (designated == null || designated.equals(match.column()))) {
          window =
              (" For a windowed aggregation, set timestamp=%s.start, and with"
                   + " outputMode(\"update\") set update_keys to the other columns that it groups"
                   + " by.")
                  .formatted(match.column().name());
        }
      }
    }
    return flatten + window;
  }

  private void add(int ordinal, List<ColumnPlan> columns) {
    Optional<ColumnType> target = types.of(ordinal, fields[ordinal]);
    if (target.isPresent()) {
      StructField field = fields[ordinal];
      columns.add(new ColumnPlan(ordinal, field, target.get(), types.choice(ordinal, field)));
    } else {
      skipped.add(fields[ordinal].name() + " " + SparkType.displayName(fields[ordinal].dataType()));
    }
  }

  private void checkSymbols(int table, int timestamp) {
    for (String name : options.list(SfOption.SYMBOLS)) {
      int at = find(name, SfOption.SYMBOLS);
      if (at == timestamp || at == table) {
        throw OptionRules.conflict(
            "symbols names '%s', which is the %s; remove it from symbols."
                .formatted(fields[at].name(), at == timestamp ? "timestamp" : "table_column"));
      }
      if (SparkType.of(fields[at].dataType()) != SparkType.STRING) {
        throw types.wrongType(fields[at], "symbols needs string columns");
      }
    }
  }

  private void checkDecimals() {
    for (String name : options.list(SfOption.DECIMALS_DOUBLE)) {
      int at = find(name, SfOption.DECIMALS_DOUBLE);
      SparkType leaf = SparkType.of(SparkType.leaf(fields[at].dataType()));
      boolean fromDigits = options.isSet(SfOption.JSON_COLUMN) && leaf == SparkType.DOUBLE;
      if (SparkType.of(fields[at].dataType()) != SparkType.DECIMAL && !fromDigits) {
        throw types.wrongType(fields[at], "decimals_double needs decimal columns");
      }
    }
  }

  private Map<Integer, ColumnType> requestedTypes() {
    Map<String, ColumnType> byName =
        options.text(SfOption.COLUMN_TYPES).map(ColumnLists::types).orElse(Map.of());
    Map<Integer, ColumnType> chosen = new LinkedHashMap<>();
    byName.forEach((name, type) -> {
      if (chosen.put(find(name, SfOption.COLUMN_TYPES), type) != null) {
        throw OptionRules.conflict(
            "column_types names '%s' twice, because names ignore case; keep one.".formatted(name));
      }
    });
    for (String name : options.list(SfOption.SYMBOLS)) {
      ColumnType declared = chosen.put(find(name, SfOption.SYMBOLS), ColumnType.of(QwpType.SYMBOL));
      if (declared != null && declared.type() != QwpType.SYMBOL) {
        throw OptionRules.conflict(
            "column '%s' is in symbols, but column_types declares it as %s; keep one."
                .formatted(name, declared.ddl()));
      }
    }
    return chosen;
  }

  private int timestampOrdinal() {
    return ConstantTime.isAskedBy(options) ? -1 : ordinalOf(SfOption.TIMESTAMP);
  }

  private int ordinalOf(SfOption option) {
    return options.text(option).map(name -> find(name, option)).orElse(-1);
  }

  private int find(String name, SfOption option) {
    Integer at = ordinals.get(Names.fold(name));
    if (at != null) {
      return at;
    }
    List<String> names = Stream.of(fields).map(StructField::name).toList();
    SfException unknown = UnknownColumn.error(option.key(), name, names);
    throw KafkaKeys.isOneOf(name, options.list(SfOption.DEDUP_KEYS))
        ? new SfException(unknown.code(), unknown.detail() + " " + KafkaKeys.IF_MISSING)
        : unknown;
  }

  /** Checks the column count and the table's name. Tasks check per-row tables. */
  private void checkLimits(RowPlan plan) {
    int count = plan.columns().size() + (plan.designated() == null ? 0 : 1);
    if (count > QwpLimits.MAX_COLUMNS) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          "the rows have %s columns, but a table can have at most %s; select fewer."
              .formatted(count, QwpLimits.MAX_COLUMNS));
    }
    if (plan.table() != null) {
      Names.table(plan.table(), FlatSchema.maxNameBytes(options));
    }
  }
}
