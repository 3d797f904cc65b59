package org.questdbsf.spark.catalog.table;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.Metadata;
import org.apache.spark.sql.types.MetadataBuilder;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.admission.TableCompatibility;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.spark.internals.Answer;
import org.questdbsf.spark.options.ColumnLists;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.ConstantTime;
import org.questdbsf.spark.write.plan.FlatSchema;
import org.questdbsf.spark.write.plan.SenderSettings;
import org.questdbsf.spark.write.plan.SparkType;
import org.questdbsf.spark.write.rowid.NullIds;
import org.questdbsf.spark.write.start.TimeColumn;

/**
 * Prepares a write to a table of the catalog. Spark's casts on INSERT cut 1.5 to 1 and round longs
 * to doubles, so the catalog takes the rows uncast, and the sink checks each value. Matching the
 * columns, which Spark would do with the casts, is then done here.
 *
 * @param table the table on the server
 * @param columns the table as Spark sees it, with its metadata column
 */
public record Insertion(CatalogOptions catalog, TableDescription table, StructType columns) {
  /** Keys in the metadata of a column that was read: its type there, and its unit as a Long. */
  private static final String TYPE_METADATA = "questdb.type";

  static final String UNIT_METADATA = TimeColumn.UNIT_METADATA;

  /** A decimal of up to this many digits reads the same from the nearest double. */
  private static final int DOUBLE_DIGITS = 15;

  /**
   * Names the columns of a statement, by name or by position. The key {@code sf_row_id} may be at
   * its place in QuestDB's table, absent, or last under its own name.
   */
  public StructType matched(StructType rows, Answer byName) {
    List<StructField> wanted = new ArrayList<>(List.of(columns.fields()));
    int ids = NullIds.isAmong(table.dedupKeys()) ? NullIds.position(columns) : -1;
    int given = NullIds.position(rows);
    if (ids >= 0 && given < 0 && rows.length() < columns.length()) {
      wanted.remove(ids);
    } else if (ids >= 0 && given == rows.length() - 1) {
      wanted.add(wanted.remove(ids));
    }
    var into = new Insertion(catalog, table, new StructType(wanted.toArray(StructField[]::new)));
    return into.isInOrder(rows) || into.isByName(byName) ? byName(rows) : into.byPosition(rows);
  }

  private boolean isInOrder(StructType rows) {
    return folded(rows).equals(folded(columns));
  }

  private static List<String> folded(StructType schema) {
    return Stream.of(schema.fieldNames()).map(Names::fold).toList();
  }

  private boolean isByName(Answer byName) {
    if (byName != Answer.UNKNOWN) {
      return byName == Answer.YES;
    }
    throw OptionRules.unsupported(
        ("Cannot tell whether this statement matches columns by name or by position. Select the"
                + " columns of table '%s' with their names and in their order: %s.")
            .formatted(table.name(), String.join(", ", columns.fieldNames())));
  }

  /** Keeps the names. A bare NULL gets its column's type, so that the sink checks it too. */
  public StructType byName(StructType rows) {
    List<String> names = folded(columns);
    return new StructType(
        Stream.of(rows.fields())
            .map(field -> {
              int at = names.indexOf(Names.fold(field.name()));
              return at < 0 ? field : as(field, columns.fields()[at]);
            })
            .toArray(StructField[]::new));
  }

  private StructType byPosition(StructType rows) {
    StructField[] fields = rows.fields().clone();
    if (fields.length != columns.fields().length) {
      boolean lacksIds =
          NullIds.position(rows) < 0
              && NullIds.position(columns) == fields.length
              && columns.length() == fields.length + 1;
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "table '%s' has %s columns (%s), but the rows have %s. %s"
              .formatted(
                  table.name(),
                  columns.fields().length,
                  String.join(", ", columns.fieldNames()),
                  fields.length,
                  lacksIds
                      ? "To copy the row IDs of another table, which a star omits, use SELECT *,"
                          + " sf_row_id or select(\"*\", \"sf_row_id\"). Otherwise list the"
                          + " columns: INSERT INTO t (a, b)."
                      : "List the columns: INSERT INTO t (a, b)."));
    }
    for (int i = 0; i < fields.length; i++) {
      fields[i] = as(fields[i], columns.fields()[i]);
    }
    return new StructType(fields);
  }

  private StructField as(StructField field, StructField column) {
    DataType type =
        SparkType.of(field.dataType()) == SparkType.NULL ? column.dataType() : field.dataType();
    return new StructField(column.name(), type, field.nullable(), metadata(field, column));
  }

  /** A column that was read from another table names its type there, but this table's applies. */
  private Metadata metadata(StructField field, StructField column) {
    Metadata given = field.metadata();
    Optional<ColumnType> own = ColumnType.find(String.valueOf(typeOf(table, column.name())));
    if (!given.contains(TYPE_METADATA)
        || ColumnType.find(given.getString(TYPE_METADATA)).equals(own)) {
      return given;
    }
    MetadataBuilder kept = new MetadataBuilder();
    if (given.contains(UNIT_METADATA) && own.filter(ColumnType::isTime).isPresent()) {
      kept.putString(UNIT_METADATA, given.getString(UNIT_METADATA));
    }
    return kept.build();
  }

  /** The sink's options: those of the write over the catalog's, completed from the table. */
  public SfOptions options(StructType rows, Map<String, String> ofWrite, boolean streaming) {
    checkDefinition(rows, CatalogOptions.lowerCase(ofWrite));
    SfOptions options = catalog.forWrite(table.name(), ofWrite, streaming).forExistingTable();
    StructType flat = new FlatSchema(options, rows).schema();
    String designated = table.designated().orElse("");
    if (HiddenTime.isServers(table.designated())) {
      options = withServerTime(options);
    } else if (HiddenTime.isConstantIn(table)) {
      boolean isAsked = options.isOwn(SfOption.SERVER_TIMESTAMP); // not only for other tables
      options =
          ConstantTime.impliedBy(
              table, isAsked ? options : options.without(SfOption.SERVER_TIMESTAMP));
    } else if (folded(flat).contains(Names.fold(designated))
        && !options.on(SfOption.SERVER_TIMESTAMP)) {
      options = byDefault(options, SfOption.TIMESTAMP, designated);
    }
    options = byDefault(options, SfOption.NEW_COLUMNS, "error");
    checkNotRaw(options, rows, flat);

    boolean usesKeys = streaming || options.createsTable(); // for update mode, or a dropped table
    if (usesKeys && options.isSet(SfOption.TIMESTAMP) && !table.dedupKeys().isEmpty()) {
      options = options.inheriting(SfOption.DEDUP_KEYS, String.join(",", table.dedupKeys()));
    }
    if (options.createsTable() && table.isPartitioned()) {
      options = options.with(SfOption.PARTITION_BY, table.partitionBy());
      options = table.ttl().isEmpty() ? options : options.with(SfOption.TTL, table.ttl().get());
    }
    for (StructField field : flat.fields()) {
      options = withLiteralRules(options, field);
    }
    return options;
  }

  private SfOptions withServerTime(SfOptions options) {
    if (options.isSet(SfOption.TIMESTAMP)) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ("table '%s' has the server's time as its designated timestamp, but this write sets"
                  + " timestamp=%s. %s Otherwise write to a new table.")
              .formatted(table.name(), options.get(SfOption.TIMESTAMP), startOver()));
    }
    return byDefault(options, SfOption.SERVER_TIMESTAMP, "on");
  }

  /** Explains a table that has the column of JSON messages in place of their fields. */
  private void checkNotRaw(SfOptions options, StructType rows, StructType flat) {
    if (!options.isSet(SfOption.JSON_COLUMN)
        || !isInOrder(rows)
        || !options.is(SfOption.NEW_COLUMNS, "error")
        || options.is(SfOption.UNSUPPORTED, "skip")) {
      return;
    }
    List<String> missing = new ArrayList<>(folded(flat));
    missing.removeAll(folded(columns));
    options.text(SfOption.TIMESTAMP).map(Names::fold).ifPresent(missing::remove);
    if (!missing.isEmpty()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "table '%s' has the column '%s' of the messages, but not their fields %s. %s Otherwise set new_columns=add."
              .formatted(table.name(), options.get(SfOption.JSON_COLUMN), missing, startOver()));
    }
  }

  /** Shows the statement only if it would delete no row. */
  private String startOver() {
    if (mayHaveRows()) {
      return "A write does not alter a table, but a new table gets the write's options.";
    }
    return ("A write does not alter a table. This one is empty, so if nothing else uses it, run"
            + " DROP TABLE %s in QuestDB; toTable and saveAsTable then create it with the"
            + " write's options.")
        .formatted(Sql.identifier(table.name()));
  }

  private boolean mayHaveRows() {
    String anyRow = "SELECT 1 FROM %s LIMIT 1".formatted(Sql.identifier(table.name()));
    try {
      ServerTables server = catalog.server();
      if (!server.query(anyRow).rows().isEmpty()) {
        return true;
      }
      server.awaitApplied(table.name()); // its WAL may hold rows that do not show yet
      return !server.query(anyRow).rows().isEmpty();
    } catch (SfException e) {
      return true; // the caller's error is the one to report
    }
  }

  static SfOptions byDefault(SfOptions options, SfOption option, String value) {
    return options.isSet(option) ? options : options.with(option, value);
  }

  /** SQL's 19.99 is a decimal, and the catalog shows a TIMESTAMP_NS as a number of nanoseconds. */
  private SfOptions withLiteralRules(SfOptions options, StructField field) {
    String type = typeOf(table, field.name());
    if ("DOUBLE".equals(type)
        && field.dataType() instanceof DecimalType decimal
        && decimal.precision() <= DOUBLE_DIGITS
        && !SenderSettings.rules(options).asDouble().contains(Names.fold(field.name()))) {
      return appended(options, SfOption.DECIMALS_DOUBLE, field.name());
    }
    if ("TIMESTAMP_NS".equals(type)
        && SparkType.of(field.dataType()).valueKind() == ValueKind.INTEGER
        && SenderSettings.rules(options).unitOf(field.name()).equals(ConversionRules.UNSET)
        && !field.metadata().contains(UNIT_METADATA)) {
      // Unlike ns, this refuses a number that looks like a time in a coarser unit.
      return appended(
          options,
          SfOption.TIMESTAMP_UNITS,
          '"' + field.name() + "\" " + ConversionRules.OF_COLUMN);
    }
    return options;
  }

  /** SQL's INSERT converts a value to its column's type, so it asks for the text of a number. */
  public SfOptions withTextOfSql(StructType rows, SfOptions options) {
    FlatSchema flat = new FlatSchema(options, rows);
    SfOptions all = options;
    for (StructField field : flat.schema().fields()) {
      Optional<ColumnType> text =
          table.columnType(field.name()).flatMap(ColumnType::find).filter(ColumnType::isText);
      if (text.isPresent()
          && SparkType.of(field.dataType()) != SparkType.STRING
          && SparkType.of(field.dataType()).fits(text.get().type())
          && !hasStatedType(flat.options(), field.name())) {
        String entry = TableProperties.quoted(field.name()) + " " + text.get().ddl();
        all = appended(all, SfOption.COLUMN_TYPES, entry);
      }
    }
    return all;
  }

  private static boolean hasStatedType(SfOptions options, String column) {
    return options.text(SfOption.COLUMN_TYPES).map(ColumnLists::typeNames).stream()
        .flatMap(types -> types.keySet().stream())
        .anyMatch(column::equalsIgnoreCase);
  }

  private static SfOptions appended(SfOptions options, SfOption option, String entry) {
    return options.with(option, options.text(option).map(text -> text + ",").orElse("") + entry);
  }

  /** A write may repeat the table's definition, as a job that first created it does. */
  private void checkDefinition(StructType rows, Map<String, String> ofWrite) {
    SfOptions wanted = catalog.forNew(table.name(), ofWrite);
    List<String> differing = new ArrayList<>();
    List<String> steps = new ArrayList<>();
    if (ofWrite.containsKey(SfOption.DEDUP_KEYS.key())
        && !TableDefinition.hasKeys(table, wanted.list(SfOption.DEDUP_KEYS))) {
      // The option may name a key by its path, or by its name before cleaning.
      List<String> keys = new FlatSchema(wanted, rows).options().list(SfOption.DEDUP_KEYS);
      if (!TableDefinition.hasKeys(table, keys)) {
        differing.add("dedup_keys " + table.dedupKeys());
        steps.add(keysCure(keys));
      }
    }
    if (ofWrite.containsKey(SfOption.PARTITION_BY.key())
        && !wanted.is(SfOption.PARTITION_BY, table.partitionBy())) {
      differing.add("partition_by " + table.partitionBy());
      steps.add("remove partition_by");
    }
    if (ofWrite.containsKey(SfOption.TTL.key()) && !TableDefinition.hasTtl(table, wanted)) {
      differing.add("ttl " + table.ttl().orElse("none"));
      steps.add("remove ttl");
    }
    if (!differing.isEmpty()) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "table '%s' has %s, unlike the options of this write. %s Otherwise %s."
              .formatted(
                  table.name(),
                  String.join(" and ", differing),
                  startOver(),
                  String.join(", and ", steps)));
    }
  }

  /** Without the option, a table that has no keys would store a repeated batch twice. */
  private String keysCure(List<String> keys) {
    String time = table.designated().filter(name -> !HiddenTime.isName(name)).orElse(null);
    if (time == null) {
      return "write to a new table";
    }
    if (!table.dedupKeys().isEmpty()) {
      return "remove dedup_keys, if the table's keys tell the rows apart";
    }
    List<String> all = new ArrayList<>(keys);
    all.removeIf(key -> Names.fold(key).equals(Names.fold(time)));
    all.add(0, time);
    return "run " + TableCompatibility.enableKeys(table.name(), all) + " in QuestDB";
  }

  /** The server's type of a column; null if the table lacks it. */
  public static String typeOf(TableDescription table, String column) {
    return table.columnType(column).orElse(null);
  }
}
