package org.questdbsf.spark.read;

import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.spark.sql.connector.expressions.Cast;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.aggregate.AggregateFunc;
import org.apache.spark.sql.connector.expressions.aggregate.Aggregation;
import org.apache.spark.sql.connector.expressions.aggregate.Count;
import org.apache.spark.sql.connector.expressions.aggregate.CountStar;
import org.apache.spark.sql.connector.expressions.aggregate.Max;
import org.apache.spark.sql.connector.expressions.aggregate.Min;
import org.apache.spark.sql.connector.expressions.aggregate.Sum;
import org.apache.spark.sql.types.DataTypes;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.read.AggregateSql;
import org.questdbsf.read.Conditions;
import org.questdbsf.read.Select;
import org.questdbsf.spark.read.catalyst.DateTrunc;

/**
 * An aggregation that a server computes in parts, which Spark merges.
 *
 * <p>A server's sums wrap around, and it treats infinities as null in some steps and not in others.
 * So the statement also tells whether a group has such values. If one has, the task reads its rows
 * instead and gives each to Spark as a part of its own, so that Spark's arithmetic decides.
 *
 * @param parts the keys, and then the functions
 * @param keys how many parts are keys
 */
record Aggregates(List<Aggregates.Part> parts, int keys) {
  /**
   * A key or a function.
   *
   * @param ofGroup its SQL for a group
   * @param ofRow its SQL for a single row
   * @param doubt SQL that is true for a group whose value may be wrong; null if it never is
   */
  record Part(ReadColumn column, String ofGroup, String ofRow, String doubt) {}

  /**
   * Translates an aggregation; empty if a part of it is left to Spark.
   *
   * @param columns the columns that it may name
   */
  static Optional<Aggregates> of(
      Aggregation aggregation, Map<String, ReadColumn> columns, String designated) {
    List<Optional<Part>> parts = new ArrayList<>();
    for (Expression key : aggregation.groupByExpressions()) {
      parts.add(key(key, columns, designated));
    }
    for (AggregateFunc function : aggregation.aggregateExpressions()) {
      parts.add(function(function, columns));
    }
    if (parts.isEmpty() || parts.contains(Optional.empty())) {
      return Optional.empty();
    }
    List<Part> all = parts.stream().map(Optional::orElseThrow).toList();
    return Optional.of(new Aggregates(all, aggregation.groupByExpressions().length));
  }

  /** Spark groups again, so a key only has to keep apart the values that Spark keeps apart. */
  private static Optional<Part> key(
      Expression key, Map<String, ReadColumn> columns, String designated) {
    DateTrunc function = DateTrunc.calledBy(key).orElse(null);
    if (function == null) {
      return plain(key, columns)
          .filter(column -> !AggregateSql.isFloating(column))
          .map(column -> new Part(column, column.expression(), column.expression(), null));
    }
    return plain(key.children()[0], columns)
        .filter(column -> column.name().equals(designated))
        .map(column -> {
          String time = column.expression();
          String bucket = AggregateSql.bucket(column, function.bucketSeconds());
          return new Part(column.computedBy(bucket).through(function), bucket, time, null);
        });
  }

  private static Optional<Part> function(AggregateFunc function, Map<String, ReadColumn> columns) {
    if (function instanceof CountStar) {
      return Optional.of(part(AggregateSql.ROWS));
    }
    if (function instanceof Count count && !count.isDistinct()) {
      return number(count.column(), columns)
          .or(() -> plain(count.column(), columns))
          .map(AggregateSql::count)
          .map(Aggregates::part);
    }
    if (function instanceof Sum sum && !sum.isDistinct()) {
      return number(sum.column(), columns)
          .map(column -> part(AggregateSql.sum(column, sum.column() instanceof Cast)));
    }
    if (function instanceof Min || function instanceof Max) {
      String name = function instanceof Min ? "min" : "max";
      return plain(function.children()[0], columns).map(column -> extreme(name, column));
    }
    return Optional.empty();
  }

  private static Part part(AggregateSql sql) {
    return new Part(
        ReadColumn.of(sql.ofGroup(), sql.type()), sql.ofGroup(), sql.ofRow(), sql.doubt());
  }

  /** Returns null for a type that is not pushed. */
  private static Part extreme(String function, ReadColumn column) {
    AggregateSql sql = AggregateSql.extreme(function, column);
    if (sql == null) {
      return null;
    }
    boolean isWidened = !sql.type().equals(column.serverType());
    ReadColumn result =
        isWidened
            ? ReadColumn.of(sql.ofGroup(), sql.type()).as(column.dataType(), ZoneOffset.UTC)
            : column.computedBy(sql.ofGroup());
    return new Part(result, sql.ofGroup(), sql.ofRow(), sql.doubt());
  }

  /** The column that an expression names, if it is no more than a name. */
  static Optional<ReadColumn> column(Expression expression, Map<String, ReadColumn> columns) {
    return expression instanceof NamedReference reference && reference.fieldNames().length == 1
        ? Optional.ofNullable(columns.get(reference.fieldNames()[0]))
        : Optional.empty();
  }

  /** As {@link #column}, if a server can work with that name and type. */
  private static Optional<ReadColumn> plain(Expression name, Map<String, ReadColumn> columns) {
    return column(name, columns).filter(column -> Conditions.of(column, false).isPresent());
  }

  /**
   * A column of integers or floating-point numbers, perhaps cast to DOUBLE. Decimals are left out,
   * because Spark casts the parts of their sum back to the column's precision.
   */
  private static Optional<ReadColumn> number(Expression value, Map<String, ReadColumn> columns) {
    boolean widened = value instanceof Cast cast && cast.dataType().equals(DataTypes.DoubleType);
    return plain(widened ? value.children()[0] : value, columns).filter(AggregateSql::isNumber);
  }

  /** Whether a group's values may be wrong. The last column of {@link #ofGroups} then says so. */
  boolean hasDoubts() {
    return parts.stream().anyMatch(part -> part.doubt != null);
  }

  /** The columns for groups. */
  Projection ofGroups() {
    String doubts =
        parts.stream()
            .map(Part::doubt)
            .filter(Objects::nonNull)
            .distinct()
            .collect(Collectors.joining(" OR "));
    Map<String, ColumnType> last = new LinkedHashMap<>();
    if (keys > 0) {
      // Without a count, a server omits the group of rows that are older than all the columns. It
      // also plans keys without any function as DISTINCT, in ways that depend on indexes.
      last.put(AggregateSql.ROWS.ofGroup(), ColumnType.of(QwpType.LONG));
    }
    if (!doubts.isEmpty()) {
      last.put(doubts, ColumnType.of(QwpType.BOOLEAN));
    }
    return projection(Part::ofGroup, last);
  }

  /** The columns for single rows. */
  Projection ofRows() {
    return projection(Part::ofRow, Map.of());
  }

  private Projection projection(Function<Part, String> sql, Map<String, ColumnType> last) {
    Map<String, ColumnType> asked = new LinkedHashMap<>();
    parts.forEach(part -> asked.put(sql.apply(part), part.column.requireReadable()));
    asked.putAll(last);
    List<String> selectList = List.copyOf(asked.keySet());
    return new Projection(
        selectList,
        List.copyOf(asked.values()),
        parts.stream().map(Part::column).toList(),
        parts.stream().map(sql).map(selectList::indexOf).toList());
  }

  /** The statement for the groups of some rows. */
  Select grouped(Select rows) {
    Projection groups = ofGroups();
    String clauses = "";
    if (keys > 0) {
      clauses = AggregateSql.groupBy(Collections.max(groups.positions().subList(0, keys)) + 1);
    }
    Select read = rows.where() == null && isRangeOfTime(rows.designated()) ? rows.ends() : rows;
    return read.aggregated(groups.selectList(), clauses);
  }

  /** A server finds the first or the last time at once, but reads all rows for both together. */
  private boolean isRangeOfTime(String designated) {
    if (designated == null) {
      return false;
    }
    String time = "(" + Sql.identifier(designated) + ")";
    return Set.copyOf(ofGroups().selectList()).equals(Set.of("min" + time, "max" + time));
  }
}
