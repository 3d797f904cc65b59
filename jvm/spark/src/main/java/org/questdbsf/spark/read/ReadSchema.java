package org.questdbsf.spark.read;

import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.NumericType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.AdvisedSettings;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.EscapingLogger;
import org.questdbsf.error.SfException;
import org.questdbsf.error.WarningCode;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.RecordedType;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.metadata.Sql;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.read.ReadSource;
import org.questdbsf.read.SwapRetry;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.runtime.WarningLog;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.ColumnLists;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.options.SfOption;
import org.slf4j.Logger;

/**
 * Chooses the Spark type of each column. The first of these decides: the user's schema, {@code
 * column_types}, {@code nanos}, the type that is recorded in the database, and the default.
 *
 * <p>A read may share {@code column_types} with a write, to which DATE means QuestDB's type. So
 * such an entry is ignored, with a warning, if a table's DATE column has a time of day in its first
 * rows. Beside {@code timestamp}, {@code server_timestamp}, {@code create_table} or {@code
 * symbols}, a query or a view is tested too, also for numbers that do not fit, such as a sum. Each
 * test runs the query once more. The user's schema is always obeyed.
 */
public final class ReadSchema {
  private static final Logger LOG = EscapingLogger.of(ReadSchema.class);
  private static final int FIRST_ROWS = 10_000;
  private static final Set<QwpType> INTEGERS =
      Set.of(QwpType.BYTE, QwpType.SHORT, QwpType.INT, QwpType.LONG);

  private final ReadSource source;
  private final TableDescription shape;
  private final ReadOptions options;
  private final Map<String, RecordedType> recorded;

  /** All columns of the source, by their names in lower case. */
  private final Map<String, ReadColumn> all = new LinkedHashMap<>();

  /** The columns that are read with a type that somebody has chosen. */
  private final Set<String> chosen = new HashSet<>();

  /**
   * The CHAR(n) and VARCHAR(n) types, by the names of their columns. Scans give these as Strings.
   */
  private final Map<String, DataType> lengths = new HashMap<>();

  /** Entries that fail the read, unless the user chooses a type or leaves their column out. */
  private final Map<String, RecordedType> faulty = new LinkedHashMap<>();

  /** The collated types that this Spark lacks, unless the user has chosen another. */
  private final Map<String, String> uncollated = new HashMap<>();

  private final List<ReadColumn> shown = new ArrayList<>();

  /**
   * Chooses the types.
   *
   * @param given the argument of {@code schema(...)}, or null
   * @throws SfException TABLE_MISMATCH, TYPE_UNSUPPORTED or CONFIG_*
   */
  ReadSchema(
      ReadSource source,
      TableDescription shape,
      Map<String, RecordedType> recorded,
      ReadOptions options,
      StructType given) {
    this.source = source;
    this.shape = shape;
    this.options = options;
    this.recorded = recorded;
    ReadColumn.Nanos nanos = ReadColumn.Nanos.of(options.nanos());
    shape
        .columns()
        .forEach((name, type) -> all.put(Names.fold(name), ReadColumn.of(name, type, nanos)));
    recorded.forEach(this::takeRecorded);
    options
        .shared(SfOption.COLUMN_TYPES)
        .ifPresent(text -> ColumnLists.typeNames(text).forEach(this::takeNamed));
    if (given == null) {
      faulty.values().forEach(RecordedType::orThrow);
      shown.addAll(all.values());
      if (HiddenTime.isName(shape.designated().orElse(null))) {
        shown.remove(all.get(Names.fold(shape.designated().orElseThrow())));
      }
      return;
    }
    for (StructField field : given.fields()) {
      shown.add(take(require(field.name()), field.dataType()).labelled(field.name()));
    }
  }

  /** The columns that Spark sees. */
  public List<ReadColumn> shown() {
    return shown;
  }

  /**
   * The schema of {@link #shown}. Given a CHAR(n) in it, Spark pads the values and what they are
   * compared with.
   */
  StructType declared() {
    List<StructField> fields = new ArrayList<>();
    for (ReadColumn column : shown) {
      fields.add(
          column.as(lengths.getOrDefault(column.name(), column.dataType()), column.zone()).field());
    }
    return new StructType(fields.toArray(StructField[]::new));
  }

  /** Whether writing back what was read of a column could store another value. */
  boolean mayAlter(ReadColumn column) {
    return column.truncates()
        || chosen.contains(column.name())
        || lengths.containsKey(column.name());
  }

  /** Whether it could turn one ordinary time into another, as in an hour that a zone repeats. */
  boolean mayShift(ReadColumn column) {
    RecordedType type = recorded.get(column.name());
    boolean isOverridden =
        type != null
            && !type.isText()
            && sparkType(type.sparkType()).filter(column.dataType()::equals).isEmpty();
    return column.truncates() || !column.zone().getRules().isFixedOffset() || isOverridden;
  }

  /** All columns of the source, in its order. */
  List<ReadColumn> all() {
    return List.copyOf(all.values());
  }

  private void takeRecorded(String name, RecordedType type) {
    ReadColumn column = all.get(Names.fold(name));
    if (type.fault() != null) {
      faulty.put(name, type);
    } else if (type.isText()) {
      takeText(column, type);
    } else {
      takeTime(column, type);
    }
  }

  private void takeText(ReadColumn column, RecordedType type) {
    String name = type.sparkType();
    String plain = name.split(" ", 2)[0];
    Optional<DataType> text = sparkType("STRING" + name.substring(plain.length()));
    if (text.isPresent()) {
      take(column, text.get());
    } else if (sparkType("STRING COLLATE UTF8_BINARY").isPresent()) {
      faulty.put(
          column.name(), type.damaged(shape, column.name(), "this Spark has no type " + name));
    } else {
      uncollated.put(column.name(), name);
    }
    if (type.length().isPresent()) {
      sparkType(text.isPresent() ? name : plain).ifPresent(it -> lengths.put(column.name(), it));
    }
  }

  /**
   * A session that lacks the recorded type, as Spark 4.2 does for nanoseconds, gets the default.
   */
  private void takeTime(ReadColumn column, RecordedType type) {
    sparkType(type.sparkType())
        .filter(wanted -> TimeType.step(wanted) > 0)
        .filter(
            wanted -> TimeType.step(wanted) >= TimeType.MICRO || !options.isSet(ReadOption.NANOS))
        .ifPresent(wanted -> take(column, wanted));
  }

  /**
   * One set of options may serve a write and a read. So an entry may also name the column's type in
   * QuestDB, which changes nothing, or a column that this read lacks.
   */
  private void takeNamed(String name, String typeName) {
    ReadColumn column = all.get(Names.fold(name));
    if (column == null) {
      WarningLog.warn(
          LOG,
          WarningCode.OPTION_IGNORED,
          "column_types names '{}', but the {} has no such column.",
          name,
          source);
      return;
    }
    faulty.remove(column.name());
    uncollated.remove(column.name());
    Optional<ColumnType> ofServer = ColumnType.find(typeName);
    boolean ownType = ofServer.isPresent() && ofServer.equals(column.type());
    if (ownType && !column.is(QwpType.DATE) && !column.is(QwpType.TIMESTAMP)) {
      return;
    }
    Optional<DataType> wanted = sparkType(typeName);
    if (wanted.isEmpty() && ofServer.isEmpty()) {
      throw OptionRules.invalid(
          "column_types, column '%s': this Spark session has no type '%s'; name one such as DATE or TIMESTAMP_NTZ."
              .formatted(name, typeName));
    }
    if (ofServer.isEmpty()
        || wanted.filter(type -> converts(column, type)).isPresent()
            && !isOnlyForWrites(column, ofServer.get().type())) {
      take(column, wanted.orElseThrow());
    } else {
      chosen.add(column.name());
      WarningLog.warn(
          LOG,
          WarningCode.OPTION_IGNORED,
          "column_types has no effect on reading '{}', which is {}.",
          name,
          column.serverType());
    }
  }

  /**
   * Recognises an entry of {@code column_types} that is meant for the writes which share a read's
   * options. To them DATE is an instant and not a day, and SHORT is a table's column and not the
   * sum that a query names after it. An entry counts as theirs only if obeying it would fail within
   * the first rows.
   */
  private boolean isOnlyForWrites(ReadColumn column, QwpType named) {
    if (recorded.containsKey(column.name())) {
      return false;
    }
    String unfit;
    if (!shape.isOnDisk() && !options.servesWrites()) {
      return false; // asking would run the user's query once more
    } else if (named == QwpType.DATE && column.is(QwpType.DATE)) {
      unfit = "v::long % 86400000 != 0";
    } else if (!shape.isOnDisk()
        && (INTEGERS.contains(named) || named == QwpType.FLOAT)
        && (column.is(QwpType.DOUBLE) || INTEGERS.stream().anyMatch(column::is))) {
      unfit = "cast(cast(v AS %s) AS DOUBLE) != cast(v AS DOUBLE)".formatted(named);
    } else {
      return false;
    }
    String probe =
        "SELECT 1 FROM (SELECT t.%s v FROM %s t LIMIT %s) WHERE v IS NOT NULL AND %s LIMIT 1"
            .formatted(Sql.identifier(column.name()), source.from(), FIRST_ROWS, unfit);
    ServerTables server = ReadTable.schemaServerOf(options);
    return !SwapRetry.run(source, server, () -> server.queryAside(probe)).rows().isEmpty();
  }

  /** The type with a name in Spark's SQL; empty if this session has none. */
  private static Optional<DataType> sparkType(String name) {
    try {
      return Optional.of(DataType.fromDDL(name));
    } catch (Exception e) { // Spark throws checked exceptions without declaring them
      return Optional.empty();
    }
  }

  private ReadColumn require(String name) {
    ReadColumn column = all.get(Names.fold(name));
    if (column == null) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "the schema names '%s', but the %s has no such column; correct the name, or leave it out."
              .formatted(name, source));
    }
    return column;
  }

  private ReadColumn take(ReadColumn column, DataType wanted) {
    if (!converts(column, wanted)) {
      throw new SfException(
          ErrorCode.TYPE_UNSUPPORTED,
          "column '%s' of type %s cannot be read as %s. Read it as %s, and use cast()."
              .formatted(
                  column.name(), column.serverType(), wanted.sql(), column.dataType().sql()));
    }
    // Arrays keep their own type, in which elements may be null.
    ReadColumn taken =
        wanted instanceof ArrayType ? column : column.as(wanted, zoneOf(column, wanted));
    all.put(Names.fold(column.name()), taken);
    chosen.add(column.name());
    lengths.remove(column.name());
    uncollated.remove(column.name());
    return taken;
  }

  private static boolean converts(ReadColumn column, DataType wanted) {
    if (column.type().filter(ColumnType::isTime).isPresent()) {
      return TimeType.step(wanted) > 0 || wanted.equals(DataTypes.LongType);
    }
    if (column.type().filter(ColumnType::isText).isPresent()) {
      return wanted.typeName().startsWith("string");
    }
    boolean number = column.dataType() instanceof NumericType || column.is(QwpType.DECIMAL256);
    return (number && wanted instanceof NumericType)
        || wanted.sql().equals(column.dataType().sql());
  }

  /** A recorded zone is a fact about the stored times, so it counts more than {@code ntz_zone}. */
  private ZoneId zoneOf(ReadColumn column, DataType wanted) {
    RecordedType type = recorded.get(column.name());
    return type != null && type.isWallClock() && TimeType.isWallClock(wanted)
        ? ZoneId.of(type.orThrow().zone())
        : options.shared(SfOption.NTZ_ZONE).map(ZoneId::of).orElse(ZoneOffset.UTC);
  }

  /** Rejects the use of a column that this Spark would compare without its collation. */
  public void requireCollation(ReadColumn column) {
    if (uncollated.containsKey(column.name())) {
      throw new SfException(
              ErrorCode.TYPE_UNSUPPORTED,
              ("column '%s' of the %s is a %s, but this Spark has no collations. Use Spark 4, or,"
                      + " to compare its strings byte by byte, set column_types='%1$s %4$s'.")
                  .formatted(
                      column.name(), source, uncollated.get(column.name()), column.serverType()))
          .with(
              AdvisedSettings.of(
                  SfOption.COLUMN_TYPES.key(), column.name() + " " + column.serverType()));
    }
  }

  /** Warns, once in a process, if a DATE column would show other days in this session's zone. */
  void warnAboutDays(ReadColumn column) {
    ZoneId zone = Sessions.zoneOfPlan();

    if (column.is(QwpType.DATE)
        && !chosen.contains(column.name())
        && !zone.normalized().equals(ZoneOffset.UTC)
        && isFirstWarning(column)) {
      WarningLog.warn(
          LOG,
          WarningCode.DATE_READ_AS_TIMESTAMP,
          "Column '{}' of the {} is a QuestDB DATE, which is read as a Timestamp. In the session's"
              + " zone {}, midnight UTC may show as the day before, and equals no date. If it holds"
              + " days, set column_types='{} DATE'.",
          column.name(),
          source,
          zone,
          column.name());
    }
  }

  private boolean isFirstWarning(ReadColumn column) {
    return EngineContext.shared()
        .warnOnce()
        .isFirst(ReadSchema.class, Names.fold(source + " " + column.name()));
  }
}
