package org.questdbsf.spark.plan;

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
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.table.TableFacts;

/**
 * Chooses the QuestDB type of each column: the options {@code column_types} and {@code symbols},
 * else the column's metadata, else the live table, else the default of the Spark type.
 */
final class ColumnTypes {
  private final SfOptions options;
  private final Map<Integer, QuestDbType> chosen;
  private final Map<String, String> live = new HashMap<>();
  private final TableFacts facts;
  private final Set<String> asDouble = new HashSet<>();

  ColumnTypes(SfOptions options, Map<Integer, QuestDbType> chosen, TableFacts facts) {
    this.options = options;
    this.chosen = chosen;
    this.facts = facts;
    if (facts != null) {
      facts.columns().forEach((name, type) -> live.put(Names.fold(name), type));
    }
    options.list(SfOption.DECIMALS_DOUBLE).forEach(name -> asDouble.add(Names.fold(name)));
  }

  /** The type of an ordinary column; empty if it is left out. */
  Optional<QuestDbType> of(int ordinal, StructField field) {
    SparkType kind = SparkType.of(field.dataType());
    if (kind == SparkType.NULL) {
      return Optional.empty();
    }
    QuestDbType asked = asked(ordinal, field);
    if (asked != null) {
      return Optional.of(checked(field, kind, asked, "as asked for"));
    }
    String there = live.get(Names.fold(field.name()));
    if (there != null && !jsonWanted(kind)) {
      Optional<QuestDbType> fitting = fromLive(field, kind, there);
      if (fitting.isPresent()) {
        return fitting;
      }
    }
    return byDefault(field, kind);
  }

  /** The type of the designated timestamp. */
  ColumnPlan designated(int ordinal, StructField field) {
    SparkType kind = SparkType.of(field.dataType());
    boolean time =
        kind == SparkType.TIMESTAMP
            || kind == SparkType.TIMESTAMP_NTZ
            || kind == SparkType.DATE
            || kind == SparkType.LONG
            || kind.isNanos();
    if (!time) {
      throw wrongType(
          field,
          "timestamp takes a Timestamp, TimestampNTZ or Date, or a Long with timestamp_unit");
    }
    QuestDbType asked = asked(ordinal, field);
    if (asked != null
        && asked.type() != QwpType.TIMESTAMP
        && asked.type() != QwpType.TIMESTAMP_NANOS) {
      throw wrongType(
          field, "the designated timestamp is TIMESTAMP or TIMESTAMP_NS, not " + asked.ddl());
    }
    if (asked == null) {
      boolean nanos =
          kind.isNanos() || kind == SparkType.LONG && options.is(SfOption.TIMESTAMP_UNIT, "ns");
      asked = QuestDbType.of(nanos ? QwpType.TIMESTAMP_NANOS : QwpType.TIMESTAMP);
      String there =
          facts == null ? null : facts.designated().map(facts.columns()::get).orElse(null);
      if (there != null) {
        asked =
            QuestDbType.of(
                there.equalsIgnoreCase("TIMESTAMP_NS")
                    ? QwpType.TIMESTAMP_NANOS
                    : QwpType.TIMESTAMP);
      }
    }
    checkName(field);
    return new ColumnPlan(ordinal, field.name(), field.dataType(), asked);
  }

  /** Refuses a timestamp column named like an ordinary table column, which would stay null. */
  private void checkName(StructField field) {
    String designated = facts == null ? null : facts.designated().orElse(null);
    if (designated != null
        && !Names.fold(designated).equals(Names.fold(field.name()))
        && live.containsKey(Names.fold(field.name()))) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ("timestamp names '%s', which is an ordinary column of the table, whose designated"
               + " timestamp is '%s': the times would go there, and '%s' stay null. Rename the"
               + " rows' column to '%s', and select it under both names if both are to be filled.")
              .formatted(field.name(), designated, field.name(), designated));
    }
  }

  private QuestDbType asked(int ordinal, StructField field) {
    QuestDbType asked = chosen.get(ordinal);
    if (asked == null && field.metadata().contains(SchemaCheck.TYPE_METADATA)) {
      asked =
          QuestDbType.parse(
              field.metadata().getString(SchemaCheck.TYPE_METADATA),
              "metadata " + SchemaCheck.TYPE_METADATA + " of column '" + field.name() + "'");
    }
    return asked;
  }

  private Optional<QuestDbType> fromLive(StructField field, SparkType kind, String there) {
    QuestDbType target;
    try {
      target = QuestDbType.parse(there, "column '" + field.name() + "' of the table");
    } catch (SfException e) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          ofTable(field) + " is " + there + ", a type that rows cannot be written to.",
          e);
    }
    boolean byNameOnly = kind == SparkType.TIME || kind == SparkType.DAY_TIME_INTERVAL;
    if (byNameOnly || !kind.fits(target.type()) || hasOtherDepth(field, target)) {
      throw new SfException(
          ErrorCode.TABLE_MISMATCH,
          "%s is %s, and %s in the rows, which cannot be written to it unchanged; cast it%s"
              .formatted(
                  ofTable(field),
                  there,
                  SparkType.named(field.dataType()),
                  byNameOnly ? ", or name the type in column_types." : "."));
    }
    return Optional.of(checked(field, kind, target, "as the table has it"));
  }

  private QuestDbType checked(StructField field, SparkType kind, QuestDbType target, String why) {
    DataType source = field.dataType();
    boolean json = target.type() == QwpType.VARCHAR && jsonWanted(kind);
    if (!json && !kind.fits(target.type())) {
      throw wrongType(
          field,
          "%s (%s) is written from other types%s"
              .formatted(
                  target.ddl(),
                  why,
                  kind.targets().isEmpty()
                      ? ""
                      : "; " + SparkType.named(source) + " becomes one of " + kind.targets()));
    }
    if (kind == SparkType.DECIMAL) {
      return decimal(field, (DecimalType) source, target);
    }
    if (target.precision() == 0 && QuestDbType.digits(target.type()) > 0) {
      return new QuestDbType(target.type(), QuestDbType.digits(target.type()), 0);
    }
    if (hasOtherDepth(field, target)) {
      throw wrongType(field, target.ddl() + " (" + why + ") has another number of dimensions");
    }
    return target;
  }

  private static boolean hasOtherDepth(StructField field, QuestDbType target) {
    return target.type() == QwpType.DOUBLE_ARRAY
        && SparkType.dimensions(field.dataType()) != target.precision();
  }

  private String ofTable(StructField field) {
    return "column '" + field.name() + "' of table '" + facts.table() + "'";
  }

  private QuestDbType decimal(StructField field, DecimalType source, QuestDbType target) {
    if (target.type() == QwpType.DOUBLE) {
      if (!asDouble.contains(Names.fold(field.name()))) {
        throw wrongType(
            field, "a decimal becomes DOUBLE, losing digits, only where decimals_double names it");
      }
      return target;
    }
    if (target.precision() == 0) { // no explicit precision, as in DECIMAL64
      return new QuestDbType(target.type(), source.precision(), source.scale());
    }
    int wholeDigits = target.precision() - target.scale();
    if (source.scale() > target.scale() || source.precision() - source.scale() > wholeDigits) {
      throw wrongType(field, "its digits do not all fit " + target.ddl());
    }
    return target;
  }

  private Optional<QuestDbType> byDefault(StructField field, SparkType kind) {
    DataType source = field.dataType();
    QwpType plain =
        switch (kind) {
          case BOOLEAN -> QwpType.BOOLEAN;
          case BYTE, SHORT, INT -> QwpType.INT; // BYTE and SHORT have no null
          case LONG -> QwpType.LONG;
          case FLOAT -> QwpType.FLOAT;
          case DOUBLE -> QwpType.DOUBLE;
          case STRING -> QwpType.VARCHAR;
          case BINARY -> QwpType.BINARY;
          case TIMESTAMP, TIMESTAMP_NTZ, DATE -> QwpType.TIMESTAMP;
          case TIMESTAMP_LTZ_NANOS, TIMESTAMP_NTZ_NANOS -> QwpType.TIMESTAMP_NANOS;
          default -> null;
        };
    if (plain != null) {
      return Optional.of(QuestDbType.of(plain));
    }
    if (kind == SparkType.DECIMAL) {
      if (asDouble.contains(Names.fold(field.name()))) {
        return Optional.of(QuestDbType.of(QwpType.DOUBLE));
      }
      DecimalType decimal = (DecimalType) source;
      return Optional.of(
          new QuestDbType(
              QuestDbType.decimalFor(decimal.precision()), decimal.precision(), decimal.scale()));
    }
    if (kind == SparkType.DOUBLE_ARRAY) {
      return Optional.of(new QuestDbType(QwpType.DOUBLE_ARRAY, SparkType.dimensions(source), 0));
    }
    return unsupported(field, kind);
  }

  private Optional<QuestDbType> unsupported(StructField field, SparkType kind) {
    if (options.is(SfOption.UNSUPPORTED, "skip")) {
      return Optional.empty();
    }
    Optional<DataType> unknown = SparkType.unknownIn(field.dataType());
    if (jsonWanted(kind) && unknown.isEmpty()) {
      return Optional.of(QuestDbType.of(QwpType.VARCHAR));
    }
    List<String> ways = new ArrayList<>();
    if (!kind.targets().isEmpty()) {
      ways.add("name one of " + kind.targets() + " for it in column_types");
    }
    if (kind.fitsJson() && unknown.isEmpty()) {
      ways.add("set unsupported=json for JSON text");
    }
    boolean own = unknown.isPresent() && unknown.get() instanceof UserDefinedType;
    ways.add(own ? "make columns of its parts, by a UDF" : "cast it");
    ways.add("drop it");
    ways.add("set unsupported=skip to leave it out");
    String why =
        unknown
            .filter(type -> type != field.dataType())
            .map(type -> "it holds " + SparkType.named(type) + ", which has no JSON form")
            .orElse("QuestDB has no such type");
    throw wrongType(field, why + "; " + String.join(", or ", ways));
  }

  private boolean jsonWanted(SparkType kind) {
    return kind.fitsJson() && options.is(SfOption.UNSUPPORTED, "json");
  }

  /** Returns the error for a column whose type does not fit its use. */
  SfException wrongType(StructField field, String why) {
    return new SfException(
        ErrorCode.TYPE_UNSUPPORTED,
        "column '%s' of type %s cannot be written: %s."
            .formatted(field.name(), SparkType.named(field.dataType()), why));
  }
}
