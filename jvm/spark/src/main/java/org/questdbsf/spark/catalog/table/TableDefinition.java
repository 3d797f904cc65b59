package org.questdbsf.spark.catalog.table;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.Partitioning;
import org.questdbsf.metadata.RecordedPartitioning;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.TableColumns;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.ConstantTime;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.RowPlan;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.TypesToRecord;
import org.questdbsf.spark.write.start.PartitionColumns;
import org.questdbsf.spark.write.start.TimeChoice;

/** A table to create. Its names, types and statement are those that the sink would choose. */
public final class TableDefinition {
  /** The server's name for the column that {@code server_timestamp=on} adds. */
  public static final String SERVER_COLUMN = "timestamp";

  private final SfOptions options;
  private final StructType schema;
  private final RowPlan plan;
  private final Partitioning partitioning;
  private final boolean statesPartitioning;
  private final boolean isTimeOfKey;
  private final TimeChoice choice; // null if the statement names the time

  /**
   * Checks the definition, and completes it. Changes nothing on a server.
   *
   * @param given the table's properties, and the options of the write that fills it
   * @param rows the rows that fill it, which are read if they decide its time; null for none
   * @param replaced the table that it replaces, or null
   */
  public TableDefinition(
      CatalogOptions catalog,
      String table,
      StructType columns,
      Map<String, String> given,
      Dataset<?> rows,
      TableDescription replaced,
      TimeChoice.Occasion occasion) {
    SfOptions stated = catalog.forNew(table, given);
    this.isTimeOfKey = given.containsKey(PrimaryKey.CHOSE_TIME);
    this.statesPartitioning = stated.isSet(SfOption.PARTITION_BY);
    if (replaced != null && !namesTime(stated) && !indexed(catalog.server(), replaced).isEmpty()) {
      // Keep the designated timestamp, or the new table could not inherit the old one's indexes.
      stated = stated.with(SfOption.TIMESTAMP, replaced.designated().orElseThrow());
    }
    stated = ConstantTime.impliedBy(replaced, stated);
    if (replaced != null
        && HiddenTime.isServers(replaced.designated())
        && stated.on(SfOption.SERVER_TIMESTAMP)
        && !stated.isSet(SfOption.TIMESTAMP)) {
      // The option confirms the hidden column here, as it does in an append.
      stated =
          stated.without(SfOption.SERVER_TIMESTAMP).with(SfOption.TIMESTAMP, HiddenTime.COLUMN);
    }
    stated = withPartitionDate(stated, columns, replaced);
    FlatSchema flat = new FlatSchema(stated, columns);
    this.schema = flat.schema();
    Stream.of(schema.fieldNames()).forEach(TableDefinition::refuseReserved);
    if (namesTime(stated)) {
      boolean inherits = replaced != null && !statesPartitioning;
      this.choice = null;
      this.options =
          inherits
              ? flat.options().with(SfOption.PARTITION_BY, replaced.partitionBy())
              : flat.options();
    } else if (flat.message().isPresent()) {
      throw OptionRules.missing(
          "A new table for json_column needs timestamp; set it to the field that holds each row's"
              + " timestamp.");
    } else {
      SchemaCheck.precheck(flat.options(), schema); // before the rows are read
      this.choice = new TimeChoice(flat, columns, rows, replaced, occasion);
      this.options = choice.options();
    }
    this.plan = plan(options, schema);
    this.partitioning = new PartitionColumns(options, schema).of(options.text(SfOption.TIMESTAMP));
    if (!plan.skipped().isEmpty() && !options.is(SfOption.UNSUPPORTED, "skip")) {
      throw OptionRules.unsupported(
          "Cannot create columns without a type: %s. Cast them.".formatted(plan.skipped()));
    }
  }

  /** The options, with the time that was chosen if the statement names none. */
  public SfOptions options() {
    return options;
  }

  private static SfOptions withPartitionDate(
      SfOptions stated, StructType columns, TableDescription replaced) {
    FlatSchema flat = new FlatSchema(stated, columns);
    return new PartitionColumns(flat.options(), flat.schema())
        .date()
        .filter(date -> !namesTime(stated))
        .filter(date -> replaced == null || date.equalsIgnoreCase(replaced.designated().orElse("")))
        .map(date -> stated.with(SfOption.TIMESTAMP, date))
        .orElse(stated);
  }

  /** Whether the statement names no other partition columns than those of a table. */
  public boolean keepsPartitioningOf(ServerTables server, TableDescription table) {
    if (partitioning.entries().isEmpty()) {
      return true;
    }
    Partitioning old = recorded(server, table);
    return partitioning.equals(old)
        || (partitioning.columns().isEmpty() && old.columns().isEmpty());
  }

  private static Partitioning recorded(ServerTables server, TableDescription table) {
    return server.run((sql, host) -> RecordedPartitioning.of(sql, host, table));
  }

  /** A replaced table keeps its partitioning if the statement is silent, and the columns remain. */
  private void recordPartitioning(
      ServerTables server, TableDescription created, TableDescription replaced) {
    Partitioning old = replaced == null ? Partitioning.NONE : recorded(server, replaced);
    boolean isOutdated =
        !old.entries().isEmpty()
            && (!partitioning.entries().isEmpty()
                || !old.missingIn(created).isEmpty()
                || old.includesTime() && !created.designated().equals(replaced.designated()));
    if (isOutdated || new PartitionColumns(options, schema).needRecord(partitioning)) {
      RecordedPartitioning.record(server, created, partitioning);
    }
  }

  private static boolean namesTime(SfOptions options) {
    return options.isSet(SfOption.TIMESTAMP) || options.on(SfOption.SERVER_TIMESTAMP);
  }

  /** Asks the server which of a table's columns have an index. */
  public static List<String> indexed(ServerTables server, TableDescription table) {
    return List.copyOf(
        TableColumns.of(server.query(TableColumns.query(table.name()) + " WHERE indexed"))
            .types()
            .keySet());
  }

  private static RowPlan plan(SfOptions options, StructType schema) {
    boolean hidden = HiddenTime.isServers(options.text(SfOption.TIMESTAMP));
    RowPlan plan =
        SchemaCheck.plan(hidden ? options.without(SfOption.TIMESTAMP) : options, schema, null);
    if (plan.designated() == null) {
      OptionRules.checkServerTime(options);
    }
    if (plan.hasConstantTime()
        && options.list(SfOption.DEDUP_KEYS).stream().allMatch(HiddenTime::isName)) {
      throw OptionRules.missing(
          "timestamp=none needs dedup_keys; set it to the columns that identify a row.");
    }
    if (!hidden) {
      return plan;
    }
    ColumnPlan time =
        new ColumnPlan(
            schema.fields().length,
            DataTypes.createStructField(HiddenTime.COLUMN, DataTypes.TimestampType, false),
            ColumnType.of(QwpType.TIMESTAMP),
            RowPlan.Choice.REQUESTED);
    return new RowPlan(plan.table(), plan.tableOrdinal(), time, plan.columns(), plan.skipped());
  }

  /** Rejects the name of a hidden timestamp for a column of the user. */
  public static void refuseReserved(String column) {
    if (HiddenTime.isName(column)) {
      throw new SfException(
          ErrorCode.NAME_INVALID,
          "the column name '%s' is reserved for a timestamp that reads hide; rename it."
              .formatted(column));
    }
  }

  public Optional<TimeChoice.Bounds> trial() {
    return choice == null ? Optional.empty() : choice.trial();
  }

  /** Says which time was chosen, unless the statement names it. */
  public void logChoice() {
    if (choice != null) {
      try (var scope = options.ignoredWarnings().open()) {
        choice.log(options);
      }
    }
  }

  /** Records the new table's partitioning and Spark types, and whether its time was guessed. */
  public void record(ServerTables server, TableDescription created, TableDescription replaced) {
    RecordedTypes.record(server, created.name(), typesToRecord());
    recordPartitioning(server, created, replaced);
    boolean keepsTime = replaced != null && replaced.designated().equals(created.designated());
    boolean isGuess = choice != null || isTimeOfKey;
    if (options.on(SfOption.RECORD_TYPES) && !(keepsTime && isGuess)) {
      RecordedTypes.recordGuess(
          server, created, isGuess && !HiddenTime.hides(created.designated()));
    }
  }

  /** The columns whose Spark types a read could not tell. */
  public Map<String, RecordedType> typesToRecord() {
    return TypesToRecord.ofNewTable(plan, options);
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

  public static RuntimeException notNull(String column) {
    return OptionRules.unsupported(
        "Cannot make column '%s' NOT NULL: QuestDB has no such constraint. Remove it."
            .formatted(column));
  }

  /** The CREATE TABLE statement, under this name. It fails if the table exists. */
  public String statement(String table) {
    return SenderSettings.createStatement(
        options,
        new RowPlan(table, plan.tableOrdinal(), plan.designated(), plan.columns(), plan.skipped()));
  }

  /** Whether a table has this designated timestamp and this partitioning. */
  public boolean hasTimeOf(TableDescription table) {
    String designated = plan.designated() == null ? SERVER_COLUMN : plan.designated().name();
    return table.designated().equals(Optional.of(designated))
        && options.is(SfOption.PARTITION_BY, table.partitionBy());
  }

  /** Whether a table has these columns, with their types and in their order. */
  public boolean hasColumnsOf(TableDescription table) {
    List<String> columns = new ArrayList<>();
    plan.inOrder().stream()
        .filter(column -> !HiddenTime.isName(column.name()))
        .forEach(column -> columns.add(column.name() + " " + column.target().ddl()));
    if (plan.designated() == null) {
      columns.add(SERVER_COLUMN + " TIMESTAMP");
    }
    List<String> theirs = new ArrayList<>();
    visibleColumns(table)
        .forEach((name, type) ->
            theirs.add(name + " " + ColumnType.find(type).map(ColumnType::ddl).orElse(type)));
    return columns.equals(theirs);
  }

  /** Whether a table has the time, the keys and the TTL that the statement names. */
  public boolean agreesWith(TableDescription table) {
    return (choice != null || hasTimeOf(table))
        && (!statesPartitioning || options.is(SfOption.PARTITION_BY, table.partitionBy()))
        && hasKeys(table, options.list(SfOption.DEDUP_KEYS))
        && hasTtl(table, options);
  }

  /** Whether a table has the TTL of these options, or none if they have none. */
  public static boolean hasTtl(TableDescription table, SfOptions options) {
    return options
        .text(SfOption.TTL)
        .map(TableDefinition::duration)
        .equals(table.ttl().map(TableDefinition::duration));
  }

  /** The types of the columns that Spark sees, by name. */
  public static Map<String, String> visibleColumns(TableDescription table) {
    Map<String, String> columns = new LinkedHashMap<>(table.columns());
    table.designated().filter(HiddenTime::isName).ifPresent(columns::remove);
    return columns;
  }

  /** Whether these are the table's dedup keys, with or without the designated timestamp. */
  public static boolean hasKeys(TableDescription table, List<String> keys) {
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
