package org.questdbsf.spark.read;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.SortDirection;
import org.apache.spark.sql.connector.expressions.SortOrder;
import org.apache.spark.sql.connector.expressions.aggregate.Aggregation;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.connector.read.SupportsPushDownAggregates;
import org.apache.spark.sql.connector.read.SupportsPushDownLimit;
import org.apache.spark.sql.connector.read.SupportsPushDownRequiredColumns;
import org.apache.spark.sql.connector.read.SupportsPushDownTopN;
import org.apache.spark.sql.connector.read.SupportsPushDownV2Filters;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.read.Select;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;

/**
 * Takes the parts of a Spark query that the server can do with the same result.
 *
 * <p>A view or a query gets only columns and a limit. The server's optimizer may move a filter into
 * it, and what it does with computed columns is not what is tested for stored ones.
 */
final class ReadScanBuilder
    implements SupportsPushDownRequiredColumns,
        SupportsPushDownV2Filters,
        SupportsPushDownLimit,
        SupportsPushDownTopN,
        SupportsPushDownAggregates {

  private final ReadTable table;
  private final ReadOptions options;
  private final Map<String, ReadColumn> columns;
  private final String designated;
  private final boolean pushesAll;
  private final List<Predicate> pushed = new ArrayList<>();
  private final List<Translation> conditions = new ArrayList<>();
  private final Set<String> used = new LinkedHashSet<>();
  private List<ReadColumn> output;
  private boolean aggregated;
  private boolean descending;
  private long limit = -1;

  ReadScanBuilder(ReadTable table, ReadOptions options) {
    this.table = table;
    this.options = options;
    columns = table.columnsByName();
    designated = table.shape().designated();
    pushesAll = options.on(ReadOption.PUSHDOWN) && table.shape().table() != null;
    output = List.copyOf(columns.values());
  }

  @Override
  public void pruneColumns(StructType required) {
    if (!aggregated) {
      output = Stream.of(required.fieldNames()).map(columns::get).toList();
    }
  }

  @Override
  public Predicate[] pushPredicates(Predicate[] predicates) {
    List<Predicate> left = new ArrayList<>();
    for (Predicate predicate : predicates) {
      Optional<Translation> translation =
          pushesAll ? PredicateSql.translate(predicate, columns, designated) : Optional.empty();
      if (translation.isPresent()) {
        pushed.add(predicate);
        conditions.add(translation.get());
        use(predicate);
      }
      if (translation.filter(Translation::exact).isEmpty()) {
        left.add(predicate);
      }
    }
    return left.toArray(Predicate[]::new);
  }

  @Override
  public Predicate[] pushedPredicates() {
    return pushed.toArray(Predicate[]::new);
  }

  @Override
  public boolean pushLimit(int rows) {
    if (!options.on(ReadOption.PUSHDOWN) || aggregated) {
      return false;
    }
    limit = rows;
    return true;
  }

  /** Only by the designated timestamp: the server orders other columns and nulls differently. */
  @Override
  public boolean pushTopN(SortOrder[] orders, int rows) {
    boolean byTime =
        orders.length == 1
            && Aggregates.column(orders[0].expression(), columns)
                .filter(column -> column.name().equals(designated))
                .isPresent();
    if (!byTime || !pushLimit(rows)) {
      return false;
    }
    descending = orders[0].direction() == SortDirection.DESCENDING;
    return true;
  }

  /** Each range has the limit, so Spark applies it again. */
  @Override
  public boolean isPartiallyPushed() {
    return true;
  }

  /**
   * Spark aggregates the result again. That matters: for the first or last designated time of no
   * rows, the server returns no row instead of null.
   */
  @Override
  public boolean pushAggregation(Aggregation aggregation) {
    List<Optional<ReadColumn>> results =
        Stream.of(aggregation.aggregateExpressions())
            .map(function -> Aggregates.translate(function, columns))
            .toList();
    if (!pushesAll
        || limit >= 0
        || aggregation.groupByExpressions().length > 0
        || results.isEmpty()
        || results.contains(Optional.empty())) {
      return false;
    }
    Stream.of(aggregation.aggregateExpressions()).forEach(this::use);
    output = results.stream().map(Optional::orElseThrow).toList();
    aggregated = true;
    return true;
  }

  private void use(Expression expression) {
    for (NamedReference reference : expression.references()) {
      Aggregates.column(reference, columns).ifPresent(column -> used.add(column.name()));
    }
  }

  @Override
  public Scan build() {
    return table.raised(this::scan);
  }

  private Scan scan() {
    Set<String> needed = new LinkedHashSet<>(used);
    if (!aggregated) {
      output.forEach(column -> needed.add(column.name()));
    }
    Translation filter = Translation.allOf(conditions);
    Select select =
        new Select(
            table.shape().table(),
            output.stream().map(aggregated ? ReadColumn::name : this::expression).toList(),
            table.source().from(),
            filter.keepsAll() ? null : filter.sql(),
            aggregated ? null : designated,
            null,
            null,
            descending,
            limit);
    return new ReadScan(table, options, select, output, needed, filter, aggregated);
  }

  private String expression(ReadColumn column) {
    if (column.name().matches("(?s).*[.\"].*")) { // only a query can have such a column
      throw new SfException(
          ErrorCode.NAME_INVALID,
          "the server cannot select a column named '%s'; give it a plain name with AS."
              .formatted(column.name()));
    }
    return column.expression();
  }
}
