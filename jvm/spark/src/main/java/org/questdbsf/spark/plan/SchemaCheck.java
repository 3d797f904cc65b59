package org.questdbsf.spark.plan;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.config.EditDistance;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.table.TableFacts;

/**
 * Builds a {@link RowPlan} from the schema, the options and, if available, the live table. Refuses
 * at the start anything that is known to fail. Runs on the driver.
 */
public final class SchemaCheck {
  /** Key in a column's metadata that names its QuestDB type. */
  static final String TYPE_METADATA = "questdb.type";

  private final SfOptions options;
  private final StructField[] fields;
  private final Map<String, Integer> exact = new HashMap<>();
  private final Map<String, Integer> anyCase = new HashMap<>();
  private final List<String> skipped = new ArrayList<>();
  private final ColumnTypes types;

  private SchemaCheck(SfOptions options, StructType schema, TableFacts live) {
    this.options = options;
    this.fields = schema.fields();
    for (int i = 0; i < fields.length; i++) {
      exact.put(fields[i].name(), i);
      Integer before = anyCase.put(Names.fold(fields[i].name()), i);
      if (before != null) {
        throw new SfException(
            ErrorCode.NAME_INVALID,
            ("columns '%s' and '%s' differ at most in case, which QuestDB does not tell apart;"
                    + " rename one.")
                .formatted(fields[before].name(), fields[i].name()));
      }
    }
    this.types = new ColumnTypes(options, byOrdinal(columnTypes()), live);
  }

  /**
   * Validates the schema and builds the plan.
   *
   * @param live the table as the server has it, or null if that is not known
   * @throws SfException CONFIG_*, NAME_INVALID, TYPE_UNSUPPORTED, TABLE_MISMATCH, LIMIT_EXCEEDED
   */
  public static RowPlan plan(SfOptions options, StructType schema, TableFacts live) {
    return new SchemaCheck(options, schema, live).plan();
  }

  /**
   * The result for one column.
   *
   * @param target its type in QuestDB, or null if it is not written
   * @param fault why it cannot be written, or null
   */
  public record Fit(StructField column, QuestDbType target, SfException fault) {}

  /**
   * Checks each column separately, for display. Unlike planning, continues after a mismatch.
   *
   * @throws SfException if the options are invalid
   */
  public static List<Fit> columns(SfOptions options, StructType schema, TableFacts live) {
    return new SchemaCheck(options, schema, live).columns();
  }

  private List<Fit> columns() {
    int table = named(SfOption.TABLE_COLUMN);
    int timestamp = named(SfOption.TIMESTAMP);
    List<Fit> columns = new ArrayList<>();
    for (int i = 0; i < fields.length; i++) {
      if (i != table) {
        columns.add(column(i, i == timestamp));
      }
    }
    return columns;
  }

  private Fit column(int ordinal, boolean designated) {
    StructField field = fields[ordinal];
    try {
      QuestDbType target =
          designated
              ? types.designated(ordinal, field).target()
              : types.of(ordinal, field).orElse(null);
      return new Fit(field, target, null);
    } catch (SfException e) {
      return new Fit(field, null, e);
    }
  }

  private RowPlan plan() {
    int table = named(SfOption.TABLE_COLUMN);
    int timestamp = named(SfOption.TIMESTAMP);
    if (table >= 0 && SparkType.of(fields[table].dataType()) != SparkType.STRING) {
      throw types.wrongType(fields[table], "table_column takes a string column");
    }
    if (table >= 0 && table == timestamp) {
      throw OptionRules.conflict(
          "table_column and timestamp both name '" + fields[table].name() + "'; keep one.");
    }
    checkSymbols(table, timestamp);
    checkDecimals();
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
    RowPlan plan =
        new RowPlan(options.text(SfOption.TABLE).orElse(null), table, designated, columns, skipped);
    checkLimits(plan);
    return plan;
  }

  private void add(int ordinal, List<ColumnPlan> columns) {
    Optional<QuestDbType> target = types.of(ordinal, fields[ordinal]);
    if (target.isPresent()) {
      StructField field = fields[ordinal];
      columns.add(new ColumnPlan(ordinal, field.name(), field.dataType(), target.get()));
    } else {
      skipped.add(fields[ordinal].name() + " " + SparkType.named(fields[ordinal].dataType()));
    }
  }

  private void checkSymbols(int table, int timestamp) {
    for (String name : options.list(SfOption.SYMBOLS)) {
      int at = find(name, SfOption.SYMBOLS);
      if (at == timestamp || at == table) {
        throw OptionRules.conflict(
            "symbols names '%s', which is the %s; drop it from symbols."
                .formatted(fields[at].name(), at == timestamp ? "timestamp" : "table_column"));
      }
      if (SparkType.of(fields[at].dataType()) != SparkType.STRING) {
        throw types.wrongType(fields[at], "symbols takes string columns");
      }
    }
  }

  private void checkDecimals() {
    for (String name : options.list(SfOption.DECIMALS_DOUBLE)) {
      int at = find(name, SfOption.DECIMALS_DOUBLE);
      if (SparkType.of(fields[at].dataType()) != SparkType.DECIMAL) {
        throw types.wrongType(fields[at], "decimals_double takes decimal columns");
      }
    }
  }

  private Map<String, QuestDbType> columnTypes() {
    Map<String, QuestDbType> byName =
        options.text(SfOption.COLUMN_TYPES).map(QuestDbType::parseList).orElse(Map.of());
    for (String symbol : options.list(SfOption.SYMBOLS)) {
      QuestDbType said = byName.get(symbol);
      if (said != null && said.type() != QwpType.SYMBOL) {
        throw OptionRules.conflict(
            "column '%s' is in symbols, and column_types says %s; keep one."
                .formatted(symbol, said.ddl()));
      }
    }
    return byName;
  }

  private Map<Integer, QuestDbType> byOrdinal(Map<String, QuestDbType> byName) {
    Map<Integer, QuestDbType> chosen = new LinkedHashMap<>();
    byName.forEach((name, type) -> chosen.put(find(name, SfOption.COLUMN_TYPES), type));
    for (String name : options.list(SfOption.SYMBOLS)) {
      chosen.put(find(name, SfOption.SYMBOLS), QuestDbType.of(QwpType.SYMBOL));
    }
    return chosen;
  }

  private int named(SfOption option) {
    return options.text(option).map(name -> find(name, option)).orElse(-1);
  }

  private int find(String name, SfOption option) {
    Integer at = exact.getOrDefault(name, anyCase.get(Names.fold(name)));
    if (at == null) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "option %s names column '%s', which the rows do not have%s They have: %s."
              .formatted(
                  option,
                  name,
                  EditDistance.nearest(name, exact.keySet())
                      .map(near -> "; did you mean '" + near + "'?")
                      .orElse("."),
                  String.join(", ", names())));
    }
    return at;
  }

  private List<String> names() {
    List<String> names = new ArrayList<>();
    for (int i = 0; i < fields.length && i < 20; i++) {
      names.add(fields[i].name());
    }
    if (fields.length > names.size()) {
      names.add("and " + (fields.length - names.size()) + " more");
    }
    return names;
  }

  /** Checks the column count and, with a trial block, the names. Tasks check per-row tables. */
  private void checkLimits(RowPlan plan) {
    int count = plan.columns().size() + (plan.designated() == null ? 0 : 1);
    if (count > QwpLimits.MAX_COLUMNS) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          "the rows have %s columns, and a table takes at most %s; select fewer."
              .formatted(count, QwpLimits.MAX_COLUMNS));
    }
    int maxName = options.number(SfOption.MAX_NAME_LEN).orElseThrow().intValue();
    String table = plan.table() == null ? "t" : plan.table();
    TableBlock trial = new TableBlock(table, new SymbolDictionary(), maxName);
    for (ColumnPlan column : plan.columns()) {
      trial.column(column.name(), column.target().type());
    }
  }
}
