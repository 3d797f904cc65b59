package org.questdbsf.spark.read;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.SortDirection;
import org.apache.spark.sql.connector.expressions.SortOrder;
import org.apache.spark.sql.connector.expressions.aggregate.Aggregation;
import org.apache.spark.sql.connector.expressions.aggregate.Avg;
import org.apache.spark.sql.connector.expressions.aggregate.Count;
import org.apache.spark.sql.connector.expressions.aggregate.CountStar;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.connector.read.SupportsPushDownAggregates;
import org.apache.spark.sql.connector.read.SupportsPushDownLimit;
import org.apache.spark.sql.connector.read.SupportsPushDownRequiredColumns;
import org.apache.spark.sql.connector.read.SupportsPushDownTopN;
import org.apache.spark.sql.connector.read.SupportsPushDownV2Filters;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.metadata.ServerTables;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.read.RowCensus;
import org.questdbsf.read.Select;
import org.questdbsf.read.TableFeatures;
import org.questdbsf.read.TableLayout;
import org.questdbsf.read.Translation;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.ReadOptions;
import org.questdbsf.spark.read.catalyst.PushdownRule;

/**
 * Pushes down the parts of a Spark query for which the server gives the same result as Spark.
 *
 * <p>Pushdown is verified only for known table features, so a table with an unknown feature gets
 * only the time range. A view or a query gets only a limit, because the server's optimizer may move
 * a filter or a projection into it and change its rows.
 *
 * <p>Spark always orders texts and UUIDs itself, and checks comparisons of floating-point numbers
 * again. A live view counts as an unknown feature.
 */
public final class ReadScanBuilder
    implements SupportsPushDownRequiredColumns,
        SupportsPushDownV2Filters,
        SupportsPushDownLimit,
        SupportsPushDownTopN,
        SupportsPushDownAggregates {

  private final ReadTable table;
  private final ReadOptions options;
  private final Map<String, ReadColumn> columns = new HashMap<>();
  private final String designated;
  private final List<Predicate> pushed = new ArrayList<>();
  private final List<Translation> conditions = new ArrayList<>();
  private final Set<ReadColumn> used = new LinkedHashSet<>();
  private ReadTable.Look look; // taken when the features first matter
  private Translation times = Translation.ALL; // has the bounds of all predicates
  private List<ReadColumn> output;
  private Aggregates aggregates; // null unless they are pushed
  private Aggregation written; // as the query has it, before Spark splits its averages
  private boolean descending;
  private long limit = -1;

  ReadScanBuilder(ReadTable table, ReadOptions options) {
    this.table = table;
    this.options = options;
    table.readSchema().shown().forEach(column -> columns.put(column.label(), column));
    designated = table.shape().designated().orElse(null);
    output = table.readSchema().shown();
  }

  private boolean pushesToTable() {
    return options.on(ReadOption.PUSHDOWN) && table.shape().name() != null;
  }

  /** A DataFrame may be older than its table's indexes, so each scan asks. Null for a live view. */
  private RowCensus stored() {
    if (look == null && table.shape().isOnDisk()) {
      look = table.raised(() -> table.look(options, true));
    }
    return look == null ? null : look.stored();
  }

  /**
   * The features that matter to these expressions. Those of the partitions take a listing, so they
   * are asked for only where they could change the answer. They cannot for the designated timestamp
   * alone: every read relies on its order and its ranges, however the rows are stored.
   */
  private TableFeatures features(Stream<? extends Expression> about) {
    RowCensus stored = stored();
    if (stored == null) {
      return TableFeatures.UNKNOWN;
    }
    TableLayout layout = stored.layout();
    boolean matter =
        !layout.features().unknown()
            && about
                .flatMap(this::columnsOf)
                .filter(column -> !column.name().equals(designated))
                .anyMatch(column -> layout.atWorst().unknown() || isHarmedByParquet(column));
    return matter ? table.raised(() -> stored.features(range())) : layout.features();
  }

  private Select range() {
    return times.rangeOf(select(List.of()));
  }

  /** Parquet's statistics omit the zeros of rows that are older than such a column. */
  private static boolean isHarmedByParquet(ReadColumn column) {
    return column.is(QwpType.BYTE) || column.is(QwpType.SHORT);
  }

  /** The columns that the server compares as Spark does. */
  private Map<String, ReadColumn> comparable(boolean parquet) {
    Map<String, ReadColumn> proven = new HashMap<>(columns);
    proven.values().removeIf(ReadColumn::isConvertedNumber);
    proven.values().removeIf(ReadColumn::isCollated);
    proven.values().removeIf(column -> parquet && isHarmedByParquet(column));
    return proven;
  }

  /** What a predicate would become on a table without any feature. */
  public Optional<Translation> atBest(Predicate predicate, PredicateSql.Translator translator) {
    return pushesToTable()
        ? translator.apply(predicate, comparable(false), designated)
        : Optional.empty();
  }

  private Optional<Translation> translate(Predicate predicate) {
    return translate(predicate, PredicateSql::translate);
  }

  /** What a predicate becomes on this table; empty if it is left to Spark. */
  public Optional<Translation> translate(Predicate predicate, PredicateSql.Translator translator) {
    Optional<Translation> best = atBest(predicate, translator);
    if (best.isEmpty()) {
      return best;
    }
    TableFeatures features = features(best.get().keepsAll() ? Stream.of() : Stream.of(predicate));
    Optional<Translation> whole =
        translator.apply(predicate, comparable(features.parquet()), designated);
    return features.unknown() ? whole.flatMap(made -> made.timeRange(designated)) : whole;
  }

  @Override
  public void pruneColumns(StructType required) {
    if (aggregates == null) {
      output = Stream.of(required.fieldNames()).map(columns::get).toList();
    }
  }

  @Override
  public Predicate[] pushPredicates(Predicate[] predicates) {
    times =
        Translation.allOf(
            Stream.of(predicates)
                .map(one -> atBest(one, PredicateSql::translate))
                .flatMap(Optional::stream)
                .toList());
    List<Predicate> left = new ArrayList<>();
    for (Predicate predicate : predicates) {
      Optional<Translation> translation = translate(predicate);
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
    if (!options.on(ReadOption.PUSHDOWN)
        || aggregates != null
        || (pushesToTable() && features(Stream.empty()).unknown())) {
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
                .filter(column -> column.name().equals(designated) && column.keepsOrder())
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
   * Spark always merges the parts. That also matters for one range: for the first or last
   * designated time of no rows, the server returns no row instead of null.
   */
  @Override
  public boolean supportCompletePushDown(Aggregation aggregation) {
    written = written == null ? aggregation : written;
    return false;
  }

  /**
   * Whether Spark's way of merging parts could change a result.
   *
   * <p>An average becomes a sum and a count, and a sum of longs can overflow. A count becomes a sum
   * of counts. In a correlated subquery, Spark decides only afterwards what a row without a group
   * gets, and the sum of nothing is null instead of 0.
   */
  private boolean changesInParts(Aggregation aggregation) {
    boolean mayLackGroups =
        aggregation.groupByExpressions().length > 0 && PushdownRule.mayBeCorrelated();
    return Stream.of(aggregation.aggregateExpressions())
        .anyMatch(function ->
            function instanceof Avg average
                ? Aggregates.column(average.column(), columns)
                    .filter(column -> column.dataType().equals(DataTypes.LongType))
                    .isPresent()
                : mayLackGroups && (function instanceof Count || function instanceof CountStar));
  }

  private boolean fitsServer(Aggregates grouping) {
    ServerTables server = ReadTable.serversOf(options.connection()).only(look.host()).tables();
    GroupMemory memory = new GroupMemory(grouping, stored(), range());
    return table.raised(() -> memory.isBounded(select(List.of()), server));
  }

  @Override
  public boolean pushAggregation(Aggregation aggregation) {
    if (limit >= 0 || changesInParts(written == null ? aggregation : written) || !pushesToTable()) {
      return false;
    }
    List<Expression> parts = new ArrayList<>(List.of(aggregation.groupByExpressions()));
    parts.addAll(List.of(aggregation.aggregateExpressions()));
    TableFeatures features = features(parts.stream());
    if (features.unknown()) {
      return false;
    }
    aggregates =
        Aggregates.of(aggregation, comparable(features.parquet()), designated)
            .filter(this::fitsServer)
            .orElse(null);
    if (aggregates != null) {
      parts.forEach(this::use);
      output = List.of();
    }
    return aggregates != null;
  }

  private void use(Expression expression) {
    columnsOf(expression).forEach(used::add);
  }

  private Stream<ReadColumn> columnsOf(Expression expression) {
    return Stream.of(expression.references())
        .flatMap(reference -> Aggregates.column(reference, columns).stream());
  }

  @Override
  public Scan build() {
    return table.raised(this::scan);
  }

  private Select select(List<String> selectList) {
    Translation filter = Translation.allOf(conditions);
    return new Select(
        table.shape().name(),
        selectList,
        table.source().from(),
        filter.keepsAll() ? null : filter.sql(),
        designated,
        null,
        null,
        descending,
        limit);
  }

  private Scan scan() {
    boolean prunes = table.shape().isOnDisk();
    Set<ReadColumn> needed = new LinkedHashSet<>(used);
    needed.addAll(output);
    needed.forEach(table.readSchema()::requireCollation);
    try (var scope = options.ignoredWarnings().open()) {
      needed.forEach(table.readSchema()::warnAboutDays);
    }
    needed.addAll(prunes ? List.of() : table.readSchema().all());
    Projection projection;
    if (aggregates != null) {
      projection = aggregates.ofRows();
    } else {
      projection =
          prunes ? Projection.of(output) : Projection.whole(table.readSchema().all(), output);
    }
    Translation filter = Translation.allOf(conditions);
    Select select = select(projection.selectList());
    ReadScan.Pushed parts = new ReadScan.Pushed(select, projection, needed, filter, aggregates);
    // A filter that comes later must not change which rows a limit or an aggregate has taken.
    boolean takesFilters = pushesToTable() && limit < 0 && aggregates == null;
    return new ReadScan(table, options, look, parts, takesFilters ? this::translate : null);
  }
}
