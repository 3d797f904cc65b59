package org.questdbsf.spark.write.plan;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.UserDefinedType;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.runtime.StandIns;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.RowPlan.ColumnPlan;

/**
 * Chooses the QuestDB type of each column: the options {@code column_types} and {@code symbols},
 * else the live table, else the column's metadata, else the default of the Spark type.
 */
final class TypeChoice {
  /** Key in a column's metadata that names its QuestDB type. */
  static final String TYPE_METADATA = "questdb.type";

  /** How to store a VARIANT. */
  static final String AS_JSON = "set unsupported=json to store it as JSON text in a VARCHAR column";

  private final SfOptions options;
  private final Map<Integer, ColumnType> chosen;
  private final Map<String, String> live = new HashMap<>();
  private final TableDescription facts;
  private final Set<String> asDouble = new HashSet<>();

  TypeChoice(SfOptions options, Map<Integer, ColumnType> chosen, TableDescription facts) {
    this.options = options;
    this.chosen = chosen;
    this.facts = facts;
    if (facts != null) {
      facts.columns().forEach((name, type) -> live.put(Names.fold(name), type));
    }
    options.list(SfOption.DECIMALS_DOUBLE).forEach(name -> asDouble.add(Names.fold(name)));
  }

  /** The type of an ordinary column; empty if it is left out. */
  Optional<ColumnType> of(int ordinal, StructField field) {
    SparkType kind = SparkType.of(field.dataType());
    if (kind == SparkType.NULL) {
      return Optional.empty();
    }
    ColumnType requested = requested(ordinal, field);
    if (requested != null) {
      return Optional.of(checked(field, kind, requested, "as requested"));
    }
    String liveType = live.get(Names.fold(field.name()));
    if (liveType != null && !writesJson(kind)) {
      return Optional.of(fromLive(field, kind, liveType));
    }
    return byDefault(field, kind);
  }

  /** The type of the designated timestamp. */
  ColumnPlan designated(int ordinal, StructField field) {
    SparkType kind = SparkType.of(field.dataType());
    if (!(kind.fits(QwpType.TIMESTAMP) || kind.isFractionalTime())
        || kind == SparkType.BYTE
        || kind == SparkType.SHORT) {
      throw wrongType(
          field,
          "timestamp needs Timestamp, TimestampNTZ, Date, ISO text with an offset, or an Int, Long,"
              + " Double or Decimal"
              + (hasFraction(kind) ? "; " + toTime(field) : " with timestamp_unit"));
    }
    ColumnType requested = requested(ordinal, field);
    if (kind == SparkType.DATE && requested != null && requested.type() == QwpType.DATE) {
      requested = null; // the entry also serves reads, which then return the dates
    }
    if (requested != null
        && requested.type() != QwpType.TIMESTAMP
        && requested.type() != QwpType.TIMESTAMP_NANOS) {
      throw wrongType(
          field,
          "the designated timestamp must be TIMESTAMP or TIMESTAMP_NS, not " + requested.ddl());
    }
    if (requested == null) {
      boolean nanos =
          kind.isNanos()
              || (kind == SparkType.LONG || kind.isFractionalTime())
                  && SenderSettings.rules(options).unitOf(field.name()).equals("ns");
      if (facts != null) {
        Optional<String> liveType = facts.designated().map(facts.columns()::get);
        nanos = liveType.map("TIMESTAMP_NS"::equalsIgnoreCase).orElse(nanos);
      }
      requested = ColumnType.of(nanos ? QwpType.TIMESTAMP_NANOS : QwpType.TIMESTAMP);
    }
    checkName(field);
    return new ColumnPlan(ordinal, field, requested, choice(ordinal, field));
  }

  /** Refuses a timestamp column named like an ordinary table column, which would stay null. */
  private void checkName(StructField field) {
    String designated = facts == null ? null : facts.designated().orElse(null);
    if (designated != null
        && !HiddenTime.isConstantIn(facts) // which has a rule of its own
        && !Names.fold(designated).equals(Names.fold(field.name()))
        && live.containsKey(Names.fold(field.name()))) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ("timestamp names '%s', an ordinary column of the table. The values would go to"
                  + " the designated timestamp '%s', and '%s' would stay null. Rename the column to"
                  + " '%s', or select it under both names to fill both. Then set timestamp=%s.")
              .formatted(field.name(), designated, field.name(), designated, designated));
    }
  }

  /** Where the type of a column comes from. */
  RowPlan.Choice choice(int ordinal, StructField field) {
    if (requested(ordinal, field) != null || writesJson(SparkType.of(field.dataType()))) {
      return RowPlan.Choice.REQUESTED;
    }
    return facts == null ? RowPlan.Choice.GUESSED : RowPlan.Choice.FOUND;
  }

  private ColumnType requested(int ordinal, StructField field) {
    if (chosen.containsKey(ordinal) || !field.metadata().contains(TYPE_METADATA)) {
      return chosen.get(ordinal);
    }
    String where = "metadata %s of column '%s'".formatted(TYPE_METADATA, field.name());
    ColumnType named = ColumnType.parse(field.metadata().getString(TYPE_METADATA), where);
    // A read gives each column the type of its source, which says nothing about another table.
    String existing = live.get(Names.fold(field.name()));
    boolean onRequestOnly = SparkType.of(field.dataType()).isDuration();
    return existing == null || onRequestOnly || ColumnType.find(existing).equals(Optional.of(named))
        ? named
        : null;
  }

  private ColumnType fromLive(StructField field, SparkType kind, String liveType) {
    ColumnType target;
    try {
      target = ColumnType.parse(liveType, "column '" + field.name() + "' of the table");
    } catch (SfException e) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ofTable(field) + " is " + liveType + ", which the sink cannot write.",
          e);
    }
    boolean explicitOnly = kind.isDuration();
    if (explicitOnly || !kind.fits(target.type()) || dimensionsDiffer(field, target)) {
      String advice = explicitOnly ? "cast it, or set its type in column_types" : "cast it";
      if (target.isTime() && hasFraction(kind)) {
        advice = toTime(field);
      } else if (kind == SparkType.VARIANT) {
        advice += ", or " + AS_JSON;
      }
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "%s is %s, but the rows have %s, which cannot be written to it unchanged; %s."
              .formatted(
                  ofTable(field), liveType, SparkType.displayName(field.dataType()), advice));
    }
    return checked(field, kind, target, "from the table");
  }

  private ColumnType checked(StructField field, SparkType kind, ColumnType target, String why) {
    DataType source = field.dataType();
    boolean json = target.type() == QwpType.VARCHAR && writesJson(kind);
    if (!json && !kind.fits(target.type())) {
      String advice = kind.targets().isEmpty() ? "" : "; use one of " + kind.targets();
      advice += kind == SparkType.VARIANT ? "; " + AS_JSON : "";
      advice += target.isTime() && hasFraction(kind) ? ", or " + toTime(field) : "";
      throw wrongType(
          field, "it does not convert to %s (%s)%s".formatted(target.ddl(), why, advice));
    }
    if (target.precision() == 0 && ColumnType.digits(target.type()) > 0) { // as in DECIMAL64
      return source instanceof DecimalType decimal
          ? new ColumnType(target.type(), decimal.precision(), decimal.scale())
          : new ColumnType(target.type(), ColumnType.digits(target.type()), 0);
    }
    if (dimensionsDiffer(field, target)) {
      throw wrongType(field, target.ddl() + " (" + why + ") has a different number of dimensions");
    }
    return target;
  }

  private static boolean dimensionsDiffer(StructField field, ColumnType target) {
    return target.type() == QwpType.DOUBLE_ARRAY
        && SparkType.dimensions(field.dataType()) != target.precision();
  }

  private String ofTable(StructField field) {
    return "column '" + field.name() + "' of table '" + StandIns.shown(facts.name()) + "'";
  }

  private Optional<ColumnType> byDefault(StructField field, SparkType kind) {
    DataType source = field.dataType();
    boolean rounds = kind == SparkType.DECIMAL && asDouble.contains(Names.fold(field.name()));
    QwpType plain = rounds ? QwpType.DOUBLE : plainType(kind);
    if (plain != null) {
      return Optional.of(ColumnType.of(plain));
    }
    if (source instanceof DecimalType decimal) {
      return Optional.of(ColumnType.ofDecimal(decimal.precision(), decimal.scale()));
    }
    if (kind == SparkType.DOUBLE_ARRAY
        || (kind == SparkType.LONG_ARRAY
            && !writesJson(kind)
            && !options.is(SfOption.UNSUPPORTED, "skip"))) {
      return Optional.of(new ColumnType(QwpType.DOUBLE_ARRAY, SparkType.dimensions(source), 0));
    }
    return unsupported(field, kind);
  }

  /** The default type of a kind; null if it has none, or one with parameters. */
  static QwpType plainType(SparkType kind) {
    return switch (kind) {
      case BOOLEAN -> QwpType.BOOLEAN;
      case BYTE, SHORT, INT -> QwpType.INT; // BYTE and SHORT have no null
      case LONG -> QwpType.LONG;
      case FLOAT -> QwpType.FLOAT;
      case DOUBLE -> QwpType.DOUBLE;
      case STRING -> QwpType.VARCHAR;
      case BINARY -> QwpType.BINARY;
      case TIMESTAMP, TIMESTAMP_NTZ, DATE -> QwpType.TIMESTAMP;
      case TIMESTAMP_LTZ_NANOS, TIMESTAMP_NTZ_NANOS -> QwpType.TIMESTAMP_NANOS;
      case DECIMAL,
          TIME,
          DAY_TIME_INTERVAL,
          YEAR_MONTH_INTERVAL,
          DOUBLE_ARRAY,
          LONG_ARRAY,
          OTHER_ARRAY,
          STRUCT,
          MAP,
          VARIANT,
          NULL,
          UNKNOWN ->
          null;
    };
  }

  private Optional<ColumnType> unsupported(StructField field, SparkType kind) {
    if (options.is(SfOption.UNSUPPORTED, "skip")) {
      return Optional.empty();
    }
    Optional<DataType> unknown = SparkType.unknownIn(field.dataType());
    if (writesJson(kind) && unknown.isEmpty()) {
      return Optional.of(ColumnType.of(QwpType.VARCHAR));
    }
    List<String> remedies = new ArrayList<>();
    if (!kind.targets().isEmpty()) {
      remedies.add("choose one of " + kind.targets() + " for it in column_types");
    }
    if (kind.fitsJson() && unknown.isEmpty() && !options.is(SfOption.UNSUPPORTED, "flatten")) {
      remedies.add("set unsupported=json for JSON text");
    } else {
      boolean udt = unknown.isPresent() && unknown.get() instanceof UserDefinedType;
      remedies.add(udt ? "split it into columns with a UDF" : "cast it");
    }
    remedies.add("drop it");
    if (!options.isSet(SfOption.UNSUPPORTED)) { // or other columns would be left out too
      remedies.add("set unsupported=skip to leave it out");
    }
    String why =
        unknown
            .filter(type -> type != field.dataType())
            .map(type -> "it contains " + SparkType.displayName(type) + ", which has no JSON form")
            .orElse("QuestDB has no such type");
    throw wrongType(field, why + "; " + String.join(", or ", remedies));
  }

  private static boolean hasFraction(SparkType kind) {
    return kind == SparkType.FLOAT || kind == SparkType.DOUBLE || kind == SparkType.DECIMAL;
  }

  private String toTime(StructField field) {
    String inSpark =
        ConversionAdvice.toTime(field, SenderSettings.rules(options).unitOf(field.name()));
    return options.isSet(SfOption.JSON_COLUMN)
        ? "if it is a field of json_schema, declare it as TIMESTAMP there; otherwise, " + inSpark
        : inSpark;
  }

  /** With {@code flatten}, JSON is only for the kinds that no column takes in another form. */
  private boolean writesJson(SparkType kind) {
    return kind.fitsJson()
        && (options.is(SfOption.UNSUPPORTED, "json")
            || (options.is(SfOption.UNSUPPORTED, "flatten") && kind.targets().isEmpty()));
  }

  /** Returns the error for a column whose type does not fit its use. */
  SfException wrongType(StructField field, String why) {
    return new SfException(
        ErrorCode.TYPE_UNSUPPORTED,
        "column '%s' of type %s cannot be written: %s."
            .formatted(field.name(), SparkType.displayName(field.dataType()), why));
  }
}
