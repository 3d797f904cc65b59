package org.questdbsf.spark.catalog;

import static org.questdbsf.metadata.Sql.identifier;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.catalog.TableChange;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.RecordedTypes;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.StoredValues;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.catalog.catalyst.Pipelines;
import org.questdbsf.spark.catalog.table.CatalogOptions;
import org.questdbsf.spark.catalog.table.Insertion;
import org.questdbsf.spark.catalog.table.TableDefinition;
import org.questdbsf.spark.catalog.table.TableProperties;
import org.questdbsf.spark.options.ColumnLists;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.ConstantTime;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.plan.SparkType;
import org.questdbsf.spark.write.plan.TypesToRecord;
import org.questdbsf.spark.write.plan.ZeroFills;

/** Runs ALTER TABLE. All changes are checked before the first one runs. */
public final class ColumnChanges {
  /**
   * What an INT can become; only a wider decimal keeps every value too. A server turns a FLOAT's
   * infinities into null, and the zeros of rows that are older than a BYTE or SHORT column may too.
   */
  private static final List<QwpType> WIDER = List.of(QwpType.LONG, QwpType.DOUBLE);

  private final CatalogOptions catalog;
  private final ServerTables server;
  private final SfOptions options;
  private final TableDescription table;
  private final StructType seen;
  private final Set<String> changing = new HashSet<>(); // columns, in lower case

  private final SfOptions stated;
  private final Map<String, String> given;

  /**
   * Takes the properties that are set together with the changes. They decide a new column's type.
   */
  ColumnChanges(
      CatalogOptions catalog,
      TableDescription table,
      StructType seen,
      Map<String, String> properties) {
    this.seen = seen;
    this.catalog = catalog;
    this.server = catalog.server();
    this.options = catalog.forWrite(table.name(), Map.of(), false);
    this.stated = catalog.forNew(table.name(), properties);
    this.given = properties;
    this.table = table;
  }

  /** A clause of ALTER TABLE or null, and what then keeps the recorded types right. */
  private record Step(String clause, Runnable afterwards) {}

  /**
   * Runs one statement for each change that has an effect; WAL tables take no more at once. Returns
   * when the server has applied them.
   *
   * @param seen the table as Spark sees it
   */
  public static void apply(
      CatalogOptions catalog, TableDescription table, StructType seen, TableChange... changes) {
    if (Stream.of(changes).anyMatch(TableChange.AddColumn.class::isInstance)
        && Stream.of(changes).anyMatch(TableChange.DeleteColumn.class::isInstance)) {
      throw OptionRules.unsupported(
          "Cannot replace columns, which would drop all their values. Use ADD COLUMN and DROP"
              + " COLUMN.");
    }
    Map<String, String> properties = new HashMap<>();
    for (TableChange change : changes) {
      if (change instanceof TableChange.SetProperty set) {
        properties.put(set.property(), set.value());
      }
    }
    properties.keySet().removeIf(key -> !TableProperties.isKey(key));
    new ColumnChanges(catalog, table, seen, properties).run(List.of(changes));
  }

  void run(List<TableChange> changes) {
    changes.stream()
        .filter(TableChange.ColumnChange.class::isInstance)
        .forEach(change -> changing.add(Names.fold(name((TableChange.ColumnChange) change))));
    List<Step> steps = changes.stream().map(this::step).filter(Objects::nonNull).toList();
    String alter = "ALTER TABLE " + identifier(table.name()) + " ";
    Map<String, Runnable> refreshes = new HashMap<>();
    for (Step step : steps) {
      if (step.clause() != null) {
        Runnable refresh = catalog.guardViews(alter + step.clause());
        if (!step.clause().startsWith("ADD ")) {
          refreshes.put(step.clause(), refresh);
        }
      }
    }
    Runnable refreshViews = () -> {}; // one refresh serves all steps
    try {
      for (Step step : steps) {
        if (step.clause() != null) {
          server.execute(alter + step.clause());
          refreshViews = refreshes.getOrDefault(step.clause(), refreshViews);
          server.awaitApplied(table.name());
        }
        step.afterwards().run();
      }
    } finally {
      refreshViews.run();
    }
  }

  /** Whether a column can be dropped, and a new table with these columns would not have it so. */
  boolean isOutdated(String name, StructType columns) {
    if (Stream.concat(table.designated().stream(), table.dedupKeys().stream())
        .anyMatch(name::equalsIgnoreCase)) {
      return false;
    }
    return Stream.of(columns.fields())
        .filter(field -> field.name().equalsIgnoreCase(name))
        .map(StructField::dataType)
        .noneMatch(type -> {
          boolean stored = isStoredAs(name, sinkType(name, type));
          return statedType(name).isPresent()
              ? stored
              : type.equals(seenType(name))
                  || stored && TypesToRecord.of(type, options).isEmpty() && !isTime(name);
        });
  }

  private boolean isStoredAs(String name, ColumnType type) {
    return ColumnType.find(String.valueOf(typeOf(name))).equals(Optional.of(type));
  }

  private boolean isTime(String name) {
    return ColumnType.find(String.valueOf(typeOf(name))).filter(ColumnType::isTime).isPresent();
  }

  /** The types that the properties {@code symbols} and {@code column_types} name. */
  private Map<String, String> statedTypes() {
    Map<String, String> types = new HashMap<>();
    stated.list(SfOption.SYMBOLS).forEach(name -> types.put(Names.fold(name), "SYMBOL"));
    stated
        .text(SfOption.COLUMN_TYPES)
        .map(ColumnLists::typeNames)
        .orElse(Map.of())
        .forEach((name, type) -> types.put(Names.fold(name), type));
    return types;
  }

  private Optional<String> statedType(String name) {
    return Optional.ofNullable(statedTypes().get(Names.fold(name)));
  }

  /** No property can be changed, but one may be set to what the table has, or is about to get. */
  private Step set(TableChange.SetProperty change) {
    String key = change.property().toLowerCase(Locale.ROOT);
    String time = table.designated().orElse("");
    boolean same =
        switch (key) {
          case "timestamp" ->
              Stream.of(time, TableProperties.of(table).get(key))
                  .anyMatch(stated.get(SfOption.TIMESTAMP)::equalsIgnoreCase);
          case "partition_by" -> stated.is(SfOption.PARTITION_BY, table.partitionBy());
          case "dedup_keys" -> TableDefinition.hasKeys(table, stated.list(SfOption.DEDUP_KEYS));
          case "ttl" -> TableDefinition.hasTtl(table, stated);
          case "server_timestamp" ->
              stated.on(SfOption.SERVER_TIMESTAMP)
                  ? time.equals(TableDefinition.SERVER_COLUMN)
                  : !HiddenTime.isServers(table.designated());
          case "symbols", "column_types" ->
              statedTypes().entrySet().stream()
                  .allMatch(one ->
                      changing.contains(one.getKey())
                          || isStoredAs(one.getKey(), ColumnType.parse(one.getValue(), key)));
          default -> TableProperties.isIgnored(key) && Pipelines.isRunning();
        };
    if (!same && key.equals("ttl") && HiddenTime.isConstantIn(table)) {
      throw OptionRules.conflict(
          "Table '%s' cannot have a ttl. %s".formatted(table.name(), ConstantTime.NO_TTL));
    }
    if (!same) {
      throw OptionRules.unsupported(
          ("Cannot apply SetProperty to table '%s': the catalog cannot change its property '%s'."
                      + " The table has %s. Change it in QuestDB itself, or use a new table.")
                  .formatted(table.name(), Escaping.value(key), TableProperties.of(table))
              + howToSet(key));
    }
    return null;
  }

  /** A further sentence with QuestDB's own statement for a property, if it has one. */
  private String howToSet(String key) {
    if (key.equals("ttl") && table.isPartitioned()) {
      return " %s, run: ALTER TABLE %s SET TTL %s"
          .formatted(Cures.IN_QUESTDB, identifier(table.name()), stated.get(SfOption.TTL));
    }
    if (key.equals("dedup_keys") && HiddenTime.isServers(table.designated())) {
      return " Keys need a new table with timestamp=none, because the server's time would be"
          + " part of each key.";
    }
    if (key.equals("dedup_keys") && table.designated().isPresent()) {
      String time = table.designated().get();
      Stream<String> others =
          stated.list(SfOption.DEDUP_KEYS).stream().filter(name -> !name.equalsIgnoreCase(time));
      List<String> keys =
          Stream.concat(Stream.of(time), others).map(name -> identifier(name)).toList();
      return " " + Cures.enableKeys(table.name(), String.join(", ", keys));
    }
    return "";
  }

  /** Returns null if there is nothing to do. */
  private Step step(TableChange change) {
    if (change instanceof TableChange.AddColumn add) {
      return add(add);
    } else if (change instanceof TableChange.DeleteColumn drop) {
      boolean absent = typeOf(name(drop)) == null && Boolean.TRUE.equals(drop.ifExists());
      return absent ? null : drop(name(drop));
    } else if (change instanceof TableChange.RenameColumn rename) {
      return new Step(
          "RENAME COLUMN " + identifier(name(rename)) + " TO " + newName(rename.newName()),
          () -> RecordedTypes.renameColumn(server, table, name(rename), rename.newName()));
    } else if (change instanceof TableChange.UpdateColumnType update) {
      return retype(name(update), update.newDataType());
    } else if (change instanceof TableChange.SetProperty set) {
      return set(set);
    }
    throw OptionRules.unsupported(
        ("Cannot apply %s to table '%s': the catalog adds, drops and renames columns and widens"
                + " their types. Run other changes in QuestDB itself.")
            .formatted(change.getClass().getSimpleName(), table.name()));
  }

  private Step add(TableChange.AddColumn add) {
    String name = name(add);
    if (add.position() != null) {
      throw OptionRules.unsupported(
          "Cannot place column '%s': QuestDB adds columns at the end. Remove FIRST or AFTER."
              .formatted(name));
    }
    ColumnType type = sinkType(name, add.dataType());
    if (!add.isNullable() && type.hasNull()) {
      throw TableDefinition.notNull(name);
    }
    if (ZeroFills.rules(options, /* table= */ null).needsValue(type.type())
        && server.run((sql, host) -> new StoredValues(sql, host, table).mayHaveRows())) {
      String inQuestDb =
          "ALTER TABLE %s ADD COLUMN %s %s"
              .formatted(identifier(table.name()), newName(name), type.ddl());
      throw ZeroFills.rejection(
          table.name(),
          name,
          type.type(),
          "declare it as",
          " on the catalog, or run " + inQuestDb + " in QuestDB");
    }
    return new Step(
        "ADD COLUMN " + newName(name) + " " + type.ddl(), () -> record(name, add.dataType(), type));
  }

  private void record(String name, DataType declared, ColumnType stored) {
    TypesToRecord.of(declared, options)
        .ifPresentOrElse(
            it -> RecordedTypes.record(server, table.name(), Map.of(name, it)),
            () -> forget(name, stored.ddl()));
  }

  /** The server would drop a key, and then merge different rows or suspend the table. */
  private Step drop(String name) {
    String folded = Names.fold(name);
    boolean designated = table.designated().map(Names::fold).equals(Optional.of(folded));
    if (designated || table.dedupKeys().stream().map(Names::fold).anyMatch(folded::equals)) {
      throw OptionRules.unsupported(
          "Cannot drop column '%s' of table '%s': it is %s. Copy the other columns to a new table."
              .formatted(
                  name,
                  table.name(),
                  designated
                      ? "the designated timestamp"
                      : "a dedup key, and rows that differ only in it would be merged"));
    }
    return new Step("DROP COLUMN " + identifier(name), () -> forget(name, typeOf(name)));
  }

  private void forget(String name, String type) {
    if (ColumnType.find(String.valueOf(type))
        .filter(it -> it.isTime() || it.isText())
        .isPresent()) {
      RecordedTypes.forget(server, table, List.of(name));
    }
  }

  private Step retype(String name, DataType wanted) {
    ColumnType to = sinkType(name, wanted);
    ColumnType from = ColumnType.find(String.valueOf(typeOf(name))).orElse(null);
    boolean small =
        SparkType.of(wanted) == SparkType.BYTE || SparkType.of(wanted) == SparkType.SHORT;
    if (from != null && from.isText() && SparkType.of(wanted) == SparkType.STRING) {
      if (lengthOf(wanted) < lengthOf(seenType(name))) {
        throw OptionRules.unsupported(
            "Cannot change column '%s' from %s to %s: it may hold longer texts. Copy the rows to a new table."
                .formatted(name, seenType(name).sql(), wanted.sql()));
      }
      return new Step(null, () -> record(name, wanted, from));
    }
    if (to.equals(from) && to.isTime()) {
      requireSameTime(name, wanted);
    }
    if (to.equals(from) && !small) {
      return null;
    }
    if (from == null || !keepsValues(from, to)) {
      throw OptionRules.unsupported(
          ("Cannot change column '%s' from %s to %s: values could change. INT can become BIGINT or"
                  + " DOUBLE, and a decimal can gain digits if neither side of its point loses any;"
                  + " otherwise copy the rows to a new table.")
              .formatted(name, typeOf(name), wanted.sql()));
    }
    return new Step("ALTER COLUMN " + identifier(name) + " TYPE " + to.ddl(), () -> {});
  }

  private static boolean keepsValues(ColumnType from, ColumnType to) {
    if (ColumnType.digits(from.type()) > 0 && ColumnType.digits(to.type()) > 0) {
      return to.scale() >= from.scale()
          && to.precision() - to.scale() >= from.precision() - from.scale();
    }
    return from.type() == QwpType.INT && WIDER.contains(to.type());
  }

  private long lengthOf(DataType text) {
    return TypesToRecord.of(text, options)
        .map(RecordedType::length)
        .orElse(OptionalLong.empty())
        .orElse(Long.MAX_VALUE);
  }

  private DataType seenType(String name) {
    return Stream.of(seen.fields())
        .filter(field -> Names.fold(field.name()).equals(Names.fold(name)))
        .findAny()
        .orElseThrow()
        .dataType();
  }

  /** Spark's time types share a column type, and give its values different meanings. */
  private void requireSameTime(String name, DataType wanted) {
    DataType now = seenType(name);
    if (!now.equals(wanted)) {
      throw OptionRules.unsupported(
          ("Cannot change column '%s' from %s to %s: the stored values would represent other"
               + " timestamps. Replace the table: CREATE OR REPLACE TABLE t AS SELECT ..., CAST(c"
               + " AS type) AS c FROM t.")
              .formatted(name, now.sql(), wanted.sql()));
    }
  }

  private ColumnType sinkType(String name, DataType type) {
    SfOptions with =
        statedType(name)
            .filter(any -> !given.isEmpty())
            .map(named ->
                options
                    .without(SfOption.SYMBOLS)
                    .with(SfOption.COLUMN_TYPES, TableProperties.quoted(name) + " " + named))
            .orElse(options);
    SchemaCheck.ColumnMatch match =
        SchemaCheck.columns(with, new StructType().add(name, type), null).get(0);
    if (match.target() == null) {
      throw new SfException(
          ErrorCode.TYPE_UNSUPPORTED,
          "column '%s' cannot be %s: QuestDB has no such type; see `questdb-sf manual types`."
              .formatted(name, type.sql()));
    }
    return match.target();
  }

  private String newName(String name) {
    TableDefinition.refuseReserved(name);
    Names.column(
        table.name(), name, options.number(SfOption.MAX_NAME_LEN).orElseThrow().intValue());
    return identifier(name);
  }

  private String typeOf(String column) {
    return Insertion.typeOf(table, column);
  }

  private static String name(TableChange.ColumnChange change) {
    return String.join(".", change.fieldNames()); // no column has fields, or a dot in its name
  }
}
