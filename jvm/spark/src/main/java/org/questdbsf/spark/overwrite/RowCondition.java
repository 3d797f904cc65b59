package org.questdbsf.spark.overwrite;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.expressions.Cast;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.Literal;
import org.apache.spark.sql.connector.expressions.NamedReference;
import org.apache.spark.sql.connector.expressions.filter.AlwaysTrue;
import org.apache.spark.sql.connector.expressions.filter.And;
import org.apache.spark.sql.connector.expressions.filter.Not;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.types.CharType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;
import org.questdbsf.error.SfException;
import org.questdbsf.filter.ValueLists;
import org.questdbsf.qwp.Names;
import org.questdbsf.read.Translation;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.spark.internals.Sessions;
import org.questdbsf.spark.options.Cures;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.overwrite.catalyst.ParsedCondition;
import org.questdbsf.spark.read.PredicateSql;
import org.questdbsf.spark.read.ReadColumn;
import org.questdbsf.spark.read.ReadScanBuilder;
import org.questdbsf.spark.read.ReadTable;
import org.questdbsf.staged.request.Replaced;

/**
 * Finds exactly the rows that the condition of an overwrite or a DELETE removes, or rejects it.
 *
 * <p>Comparisons of the designated timestamp become time ranges. Any other comparison must have an
 * exact form in QuestDB's SQL, on a column that a read of the table would filter there, because
 * Spark never sees the removed rows. As in {@link PredicateSql}, NOT moves down to the comparisons,
 * so a row for which the condition is null stays. An instance serves one condition.
 */
public final class RowCondition {
  private static final String INEXACT = "QuestDB cannot evaluate that exactly as Spark does";

  /** The longest list in the statement, once the lists together have proved too long for it. */
  private static final int SHORT_LIST_CHARACTERS = 500;

  private final ReadTable table;
  private final Predicate whole;
  private final Optional<TimeCondition> time;
  private ValueLists lists = new ValueLists(PredicateSql.MAX_CHARACTERS);
  private ReadScanBuilder scan; // null while the condition needs only times

  /**
   * The rows of some times that pass a filter.
   *
   * @param sql null for all rows of these times
   */
  private record Rows(TimeRanges times, String sql) {
    static Rows of(boolean all) {
      return new Rows(all ? TimeRanges.all() : TimeRanges.none(), null);
    }

    boolean isFiltered() {
      return sql != null && !times.isEmpty();
    }

    boolean isTooLong() {
      return isFiltered() && sql.length() > PredicateSql.MAX_CHARACTERS;
    }

    boolean hasAllOf(Rows other) {
      return other.times.isEmpty() || (sql == null && times.covers(other.times));
    }
  }

  private RowCondition(ReadTable table, Predicate[] conditions) {
    this.table = table;
    this.whole =
        Stream.of(conditions)
            .map(condition -> (Predicate) respelled(condition))
            .reduce(And::new)
            .orElseGet(AlwaysTrue::new);
    this.time = table.designated().map(this::timeCondition);
  }

  /**
   * The rows of a table for which all conditions are true.
   *
   * @throws SfException SPARK_UNSUPPORTED if the server could select other rows than Spark
   */
  public static Replaced of(ReadTable table, Predicate... conditions) {
    return new RowCondition(table, conditions).replaced();
  }

  /** As {@link #of(ReadTable, Predicate...)}, for a condition in Spark's SQL. */
  public static Replaced of(ReadTable table, String condition) {
    ParsedCondition parser =
        new ParsedCondition(
            ReadTable.schemaOf(table.readSchema().shown()),
            table.designated().map(ReadColumn::label).orElse(null),
            part -> rejection(table, part, INEXACT, Cures.EXACT_CONDITIONS));
    return of(table, parser.of(condition));
  }

  private Replaced replaced() {
    Rows rows = rows(whole, true, 0);
    if (rows.isTooLong()) {
      lists = new ValueLists(SHORT_LIST_CHARACTERS);
      rows = rows(whole, true, 0);
    }
    if (rows.isTooLong()) {
      throw pastLimit(
          whole,
          "the condition is too long: its SQL for QuestDB has %s characters, and the limit is %s",
          rows.sql.length(),
          PredicateSql.MAX_CHARACTERS,
          "Split it into several statements. Only IN lists of integers, strings and UUIDs do not"
              + " count.");
    }
    if (!rows.isFiltered()) {
      return new Replaced.Times(rows.times);
    }
    Set<String> names = columnsOf(whole).map(ReadColumn::name).collect(Collectors.toSet());
    ValueLists.Expanded filter = lists.expand(rows.sql, ValueLists.MAX_FILTER_BYTES);
    return new Replaced.Matching(
        rows.times, new RowFilter(filter.sql(), ConditionText.of(whole), names, filter.forTable()));
  }

  private TimeCondition timeCondition(ReadColumn designated) {
    TimeRanges listed = FieldReach.of(whole, new TimeCondition(designated, Sessions.zone()));
    if (!DateField.canList(listed)) {
      throw rejection(
          table,
          ConditionText.of(whole),
          "quarter, month and day need a time range of at most %s years"
              .formatted(DateField.MAX_YEARS),
          "Add the year with AND, or a lower and an upper bound of the designated timestamp.");
    }
    return new TimeCondition(designated, Sessions.zone(), listed);
  }

  /** The rows for which an expression has the value {@code truth}, and so is not null. */
  private Rows rows(Expression part, boolean truth, int depth) {
    if (part instanceof Literal<?> literal) {
      return Rows.of(Boolean.valueOf(truth).equals(literal.value()));
    }
    if (!(part instanceof Predicate predicate)) {
      throw inexact(part);
    }
    Expression[] parts = predicate.children();
    return switch (predicate.name()) {
      case "NOT" -> rows(parts[0], !truth, depth + 1);
      case "BOOLEAN_EXPRESSION" -> rows(parts[0], truth, depth + 1);
      case "AND", "OR" -> {
        Rows left = rows(parts[0], truth, depth + 1);
        Rows right = rows(parts[1], truth, depth + 1);
        yield predicate.name().equals("AND") == truth ? both(left, right) : either(left, right);
      }
      default ->
          time.flatMap(designated -> designated.times(predicate, truth))
              .map(times -> new Rows(times, null))
              .orElseGet(() -> filtered(predicate, truth, depth));
    };
  }

  private static Rows both(Rows left, Rows right) {
    TimeRanges times = left.times.and(right.times);
    if (left.sql == null || right.sql == null) {
      return new Rows(times, left.sql == null ? right.sql : left.sql);
    }
    return new Rows(times, "(%s AND %s)".formatted(left.sql, right.sql));
  }

  private Rows either(Rows left, Rows right) {
    if (left.hasAllOf(right) || right.hasAllOf(left)) {
      return left.hasAllOf(right) ? left : right;
    }
    TimeRanges times = left.times.or(right.times);
    if (left.sql == null && right.sql == null) {
      return new Rows(times, null);
    }
    return new Rows(times, "(%s OR %s)".formatted(sqlWithin(left, times), sqlWithin(right, times)));
  }

  /** Tells these rows from the others of some wider times. */
  private String sqlWithin(Rows rows, TimeRanges wider) {
    if (rows.times.equals(wider)) {
      return rows.sql;
    }
    String times = rows.times.sql(table.described());
    return rows.sql == null ? times : "(%s AND %s)".formatted(times, rows.sql);
  }

  private Rows filtered(Predicate comparison, boolean truth, int depth) {
    requireWithinLimits(comparison, depth);
    columnsOf(comparison).forEach(table.readSchema()::requireCollation);
    // Spark pads the stored texts of a CHAR(n) before it compares them.
    if (comparison.children().length > 1 && columnsOf(comparison).anyMatch(this::isPadded)) {
      throw inexact(comparison);
    }
    if (scan == null) {
      scan = (ReadScanBuilder) table.newScanBuilder(CaseInsensitiveStringMap.empty());
      scan.pushPredicates(new Predicate[] {whole}); // only the partitions of its times matter
    }
    Predicate asked = truth ? comparison : new Not(comparison);
    Translation made =
        scan.translate(asked, PredicateSql.exact(lists))
            .filter(Translation::exact)
            .orElseThrow(() -> declined(asked));
    return made.keepsAll() || made.keepsNone()
        ? Rows.of(made.keepsAll())
        : new Rows(TimeRanges.all(), made.sql());
  }

  private void requireWithinLimits(Predicate comparison, int depth) {
    if (depth > PredicateSql.MAX_DEPTH) {
      throw pastLimit(
          whole,
          "the condition is too deeply nested: it has %s levels of AND, OR and NOT, and the limit"
              + " is %s",
          depth,
          PredicateSql.MAX_DEPTH,
          "Use IN instead of many ORs, or split it into several statements.");
    }
    Expression[] operands = comparison.children();
    if (operands.length - 1 > ValueLists.MAX_VALUES) {
      throw pastLimit(
          comparison,
          "the list is too long: it has %s values, and the limit is %s",
          operands.length - 1,
          ValueLists.MAX_VALUES,
          "Split it into shorter lists, joined by OR for IN, and by AND for NOT IN.");
    }
    for (Expression operand : operands) {
      int length = operand instanceof Literal<?> text ? String.valueOf(text.value()).length() : 0;
      if (length > PredicateSql.MAX_CHARACTERS) {
        throw pastLimit(
            comparison,
            "a value is too long: it has %s characters, and the limit is %s",
            length,
            PredicateSql.MAX_CHARACTERS,
            "Compare a prefix of it, or another column.");
      }
    }
  }

  private boolean isPadded(ReadColumn column) {
    return table.storedSchema().apply(column.label()).dataType() instanceof CharType;
  }

  private Stream<ReadColumn> columnsOf(Expression part) {
    return part instanceof NamedReference name
        ? column(name).stream()
        : Stream.of(part.children()).flatMap(this::columnsOf);
  }

  private Optional<ReadColumn> column(NamedReference name) {
    List<String> wanted = Stream.of(name.fieldNames()).map(Names::fold).toList();
    return table.readSchema().shown().stream()
        .filter(column -> wanted.equals(List.of(Names.fold(column.label()))))
        .findAny();
  }

  /** The condition of an overwrite keeps the user's spelling of its columns. */
  private Expression respelled(Expression part) {
    if (part instanceof NamedReference name) {
      return column(name)
          .filter(column -> !column.label().equals(name.fieldNames()[0]))
          .map(column -> Expressions.column("`" + column.label().replace("`", "``") + "`"))
          .orElse(name);
    }
    if (part instanceof Cast cast) {
      Expression input = respelled(cast.expression());
      // Spark may cast a VARCHAR(n) to a string, which is how a read shows it anyway.
      if (input instanceof NamedReference name
          && cast.dataType().equals(DataTypes.StringType)
          && column(name).filter(own -> own.dataType().equals(DataTypes.StringType)).isPresent()) {
        return input;
      }
      return input.equals(cast.expression()) ? cast : new Cast(input, cast.dataType());
    }
    if (part instanceof Literal || !(part instanceof Predicate predicate)) {
      return part;
    }
    return new Predicate(
        predicate.name(),
        Stream.of(predicate.children()).map(this::respelled).toArray(Expression[]::new));
  }

  private SfException declined(Predicate part) {
    if (!table.pushes(Map.of())) {
      return rejection(
          table,
          ConditionText.of(part),
          "pushdown=off keeps QuestDB from evaluating it",
          "Remove that option, or use only the designated timestamp in the condition.");
    }
    if (scan.atBest(part, PredicateSql.exact(lists)).filter(Translation::exact).isPresent()) {
      return rejection(
          table,
          ConditionText.of(part),
          "predicate pushdown is not verified for this table's indexes or partition formats",
          "Read a time range, filter it in Spark, and overwrite that range of the designated"
              + " timestamp with the rows to keep.");
    }
    return inexact(part);
  }

  private SfException inexact(Expression part) {
    return rejection(table, ConditionText.of(part), INEXACT, Cures.EXACT_CONDITIONS);
  }

  /** The reason is a format for the size and the limit. */
  private SfException pastLimit(Expression part, String why, int size, int limit, String fix) {
    return rejection(
        table, ConditionText.of(part), why.formatted(grouped(size), grouped(limit)), fix);
  }

  private static String grouped(int number) {
    return String.format(Locale.ROOT, "%,d", number);
  }

  private static SfException rejection(ReadTable table, String part, String why, String fix) {
    return OptionRules.unsupported(
        "Cannot remove the rows of table '%s' where %s: %s. The table is unchanged. %s"
            .formatted(table.described().name(), part, why, fix));
  }
}
