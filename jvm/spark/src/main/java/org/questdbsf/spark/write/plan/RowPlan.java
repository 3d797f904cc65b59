package org.questdbsf.spark.write.plan;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.questdbsf.admission.RecordedCast;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.staged.rows.Numbering;

/**
 * How the rows of one query are written: built once by {@link SchemaCheck} on the driver, used by
 * every task.
 *
 * @param table the table, or null if a column names it
 * @param tableOrdinal index of the column that names the table, or −1
 * @param designated the designated timestamp, or null if the server sets it
 * @param columns all others that are written
 * @param skipped columns that are not written, with their types, for display
 */
public record RowPlan(
    String table,
    int tableOrdinal,
    ColumnPlan designated,
    List<ColumnPlan> columns,
    List<String> skipped)
    implements Serializable {
  private static final String BARE_NULLS = " " + SparkType.displayName(DataTypes.NullType);

  /** The ordinal of a staging table's hidden column, which no row of Spark has. */
  public static final int ROW_NUMBER = Integer.MAX_VALUE;

  /** The ordinal of the hidden constant of {@code timestamp=none}, which no row has either. */
  static final int CONSTANT_TIME = ROW_NUMBER - 1;

  public RowPlan {
    columns = List.copyOf(columns);
    skipped = List.copyOf(skipped);
  }

  /** Whether the designated timestamp is the hidden constant. */
  public boolean hasConstantTime() {
    return designated != null && designated.ordinal == CONSTANT_TIME;
  }

  /** The folded names of the columns whose values the rows state, if only as bare nulls. */
  public Set<String> statedColumns() {
    Stream<String> nulls =
        skipped.stream()
            .filter(shown -> shown.endsWith(BARE_NULLS))
            .map(shown -> shown.substring(0, shown.length() - BARE_NULLS.length()));
    return Stream.concat(columns.stream().map(ColumnPlan::name), nulls)
        .map(Names::fold)
        .collect(Collectors.toSet());
  }

  /** All columns that are written, the designated timestamp among them, in the rows' order. */
  public List<ColumnPlan> inOrder() {
    List<ColumnPlan> all = new ArrayList<>(columns);
    if (designated != null) {
      all.add(designated);
    }
    all.sort(Comparator.comparingInt(ColumnPlan::ordinal));
    return all;
  }

  /** Returns the plan for a staging table, with its hidden column. */
  RowPlan staged(String staging, Numbering numbering) {
    List<ColumnPlan> all = new ArrayList<>(columns);
    if (numbering != Numbering.NONE) {
      all.add(
          new ColumnPlan(
              ROW_NUMBER,
              DataTypes.createStructField(Numbering.COLUMN, DataTypes.LongType, false),
              ColumnType.of(QwpType.LONG),
              Choice.REQUESTED));
    }
    return new RowPlan(staging, tableOrdinal, designated, all, skipped);
  }

  /** Returns the plan with each column, the designated timestamp too, changed by a function. */
  RowPlan withColumns(UnaryOperator<ColumnPlan> change) {
    ColumnPlan time = designated == null ? null : change.apply(designated);
    return new RowPlan(table, tableOrdinal, time, columns.stream().map(change).toList(), skipped);
  }

  /** Lists the columns and their types in one line. */
  public String describe() {
    return inOrder().stream()
        .map(c -> c.name() + " " + c.target().ddl() + (c.equals(designated) ? " (designated)" : ""))
        .collect(Collectors.joining(", "));
  }

  /** The names of integer columns that are written as times, except the designated one. */
  public List<String> numbersAsTimes() {
    return columns.stream().filter(ColumnPlan::isNumberAsTime).map(ColumnPlan::name).toList();
  }

  /** Whether any column is cast to its recorded type. */
  public boolean hasCasts() {
    return inOrder().stream().anyMatch(column -> column.cast != null);
  }

  /** Whether any type was chosen without a look at the table. */
  public boolean hasGuesses() {
    return inOrder().stream().anyMatch(column -> column.choice == Choice.GUESSED);
  }

  /**
   * Returns the plan for a table as it is now. A column that the table cannot take keeps its type,
   * and the send loop refuses its rows.
   *
   * @param facts null if the table does not exist, or SQL cannot tell
   */
  public RowPlan fittedTo(TableDescription facts) {
    Map<String, String> types = new HashMap<>();
    String timeType = null;
    if (facts != null) {
      facts.columns().forEach((name, type) -> types.put(Names.fold(name), type));
      timeType = facts.designated().map(facts.columns()::get).orElse(null);
    }
    return new RowPlan(
        table,
        tableOrdinal,
        designated == null ? null : designated.fittedTo(timeType),
        columns.stream().map(c -> c.fittedTo(types.get(Names.fold(c.name)))).toList(),
        skipped);
  }

  /** Returns the plan with its times in the units of a table, whatever the options ask for. */
  RowPlan withTimesOf(TableDescription facts) {
    Map<Integer, ColumnPlan> fitted = new HashMap<>();
    fittedTo(facts).inOrder().forEach(column -> fitted.put(column.ordinal, column));
    return withColumns(column -> column.target.isTime() ? fitted.get(column.ordinal) : column);
  }

  /** Returns the plan with nanoseconds in those of these time columns whose table is not known. */
  public RowPlan withNanos(Predicate<String> columns) {
    return withColumns(column ->
        column.choice == Choice.GUESSED
                && column.target.type() == QwpType.TIMESTAMP
                && columns.test(column.name)
            ? new ColumnPlan(
                column.ordinal,
                column.name,
                column.source,
                ColumnType.of(QwpType.TIMESTAMP_NANOS),
                column.choice,
                column.declared,
                column.cast)
            : column);
  }

  /** Where the type of a column comes from. */
  public enum Choice {
    /** From the options or the column's metadata. */
    REQUESTED,
    /** From the table; or the default, because the table is known to lack the column. */
    FOUND,
    /** The default, because the table is not known. */
    GUESSED
  }

  /**
   * How one column of the rows is written.
   *
   * @param ordinal its index in the row
   * @param name its name in QuestDB
   * @param source its type in Spark
   * @param target its type in QuestDB
   * @param declared its type with the length of a text, which Spark keeps in the metadata
   * @param cast converts the values to the column's recorded Spark type; null if they need none
   */
  public record ColumnPlan(
      int ordinal,
      String name,
      DataType source,
      ColumnType target,
      Choice choice,
      DataType declared,
      RecordedCast cast)
      implements Serializable {
    public ColumnPlan(int ordinal, StructField field, ColumnType target, Choice choice) {
      this(
          ordinal, field.name(), field.dataType(), target, choice, SparkType.declared(field), null);
    }

    ColumnPlan with(RecordedCast other) {
      return new ColumnPlan(ordinal, name, source, target, choice, declared, other);
    }

    /** Whether values that only another type could store must be kept for a conversion. */
    public boolean isUnchecked() {
      SparkType kind = SparkType.of(source);
      return choice == Choice.GUESSED
          && (kind == SparkType.BOOLEAN || kind == SparkType.INT || kind == SparkType.LONG);
    }

    private ColumnPlan fittedTo(String tableType) {
      boolean ofTimes =
          target.isTime()
              && Optional.ofNullable(tableType)
                  .flatMap(ColumnType::find)
                  .filter(ColumnType::isTime)
                  .isPresent();
      if (choice == Choice.REQUESTED
          && !ofTimes) { // only in its table's unit can a task check a time
        return this;
      }
      ColumnType found =
          Optional.ofNullable(tableType)
              .flatMap(ColumnType::find)
              .filter(type -> ofTimes || SparkType.of(source).fits(type.type()))
              .orElse(target);
      return new ColumnPlan(
          ordinal,
          name,
          source,
          found,
          choice == Choice.REQUESTED ? choice : Choice.FOUND,
          declared,
          (target.isTime() ? found.isTime() : found.isText()) ? cast : null);
    }

    /** Whether an integer is written as a time, in the unit of {@code timestamp_unit}. */
    boolean isNumberAsTime() {
      return SparkType.of(source).valueKind() == ValueKind.INTEGER && target.isTime();
    }
  }
}
