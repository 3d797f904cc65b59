package org.questdbsf.verify.trials;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.read.AggregateSql;
import org.questdbsf.read.Conditions;
import org.questdbsf.read.Select;
import org.questdbsf.read.Translation;
import org.questdbsf.verify.sandbox.Expect;
import org.questdbsf.verify.sandbox.Sandbox;

/** Whether the SQL that the reader pushes down means what Spark means. */
final class PushdownTrials {
  private static final String AVOID = "predicate and aggregate pushdown; set pushdown=off";

  private PushdownTrials() {}

  static List<Trial> all() {
    return List.of(
        filters("number", EdgeColumn.numbers()),
        filters("text", EdgeColumn.texts()),
        filters("time", EdgeColumn.times()),
        filters("decimal", EdgeColumn.decimals()),
        filters("identifier", EdgeColumn.identifiers()),
        new Trial(
            "groups",
            "aggregate pushdown returns correct counts, sums, minimums and maximums",
            AVOID,
            PushdownTrials::groups));
  }

  private static Trial filters(String kind, List<EdgeColumn> columns) {
    return new Trial(
        kind + "-filters",
        "predicate pushdown on " + kind + " columns returns the correct rows",
        AVOID,
        box -> filter(box, columns));
  }

  private static void filter(Sandbox box, List<EdgeColumn> columns)
      throws SqlFailure, InterruptedException {
    String table = EdgeColumn.store(box, columns);
    for (EdgeColumn column : columns) {
      if (Conditions.of(column.column(), false).isPresent()) {
        new Filters(box, table, column).tryAll();
      }
    }
    if (columns.get(0).type().isTime()) {
      List<Object> times =
          IntStream.range(0, EdgeColumn.ROWS).<Object>mapToObj(EdgeColumn::timeOf).toList();
      new Filters(box, table, new EdgeColumn(PlainColumn.TIME, times)).tryAll();
    }
  }

  /** The filters on one column. */
  private record Filters(Sandbox box, String table, EdgeColumn edges) {
    void tryAll() throws InterruptedException {
      Conditions sql = edges.column().conditions();
      List<Object> two = edges.edges().subList(0, 2);
      Object first = two.get(0);
      expect(
          sql.isNull().or(sql.in(List.of(first))), value -> value == null || value.equals(first));
      expect(sql.in(two), two::contains);
      expect(sql.notIn(two), value -> value != null && !two.contains(value));
      if (first instanceof Number) {
        expect(sql.below(first, true), value -> value != null && compare(value, first) <= 0);
        expect(sql.above(first, false), value -> value != null && compare(value, first) > 0);
      } else if (first instanceof String part) {
        expect(
            sql.like("", part, "%", true),
            value -> value instanceof String text && text.startsWith(part));
        expect(
            sql.like("%", part, "%", false),
            value -> value instanceof String text && !text.contains(part));
      }
      if (edges.column().is(QwpType.GEOHASH)) {
        expect(sql.isNull(), Objects::isNull);
      }
    }

    private int compare(Object one, Object other) {
      return edges.column().numberOf(one).compareTo(edges.column().numberOf(other));
    }

    private void expect(Translation filter, Predicate<Object> keeps) throws InterruptedException {
      if (filter.keepsAll()) {
        return;
      }
      List<Long> wanted =
          IntStream.range(0, EdgeColumn.ROWS)
              .filter(row -> keeps.test(edges.values().get(row)))
              .mapToObj(EdgeColumn::timeOf)
              .toList();
      List<PlainColumn> time = List.of(PlainColumn.TIME);
      List<Object> read =
          new ArrayList<>(
              TrialReads.column(
                  TrialReads.rows(box, TrialReads.select(table, time).and(filter.sql()), time), 0));
      if (!filter.exact()) {
        read.retainAll(wanted); // Spark filters these rows again
      }
      Expect.rows("the timestamps of the rows where " + filter.sql(), wanted, read);
    }
  }

  private static void groups(Sandbox box) throws SqlFailure, InterruptedException {
    EdgeColumn key = EdgeColumn.of("SYMBOL", "a", null);
    EdgeColumn longs = EdgeColumn.of("LONG", 1L << 53, -3L, 1L, null);
    EdgeColumn doubles = EdgeColumn.of("DOUBLE", 0.5, null, -2d, null);
    String table = EdgeColumn.store(box, List.of(key, longs, doubles));
    List<AggregateSql> functions = new ArrayList<>(List.of(AggregateSql.ROWS));
    for (PlainColumn column : List.of(longs.column(), doubles.column())) {
      functions.addAll(
          List.of(
              AggregateSql.count(column),
              AggregateSql.sum(column, false),
              AggregateSql.extreme("min", column),
              AggregateSql.extreme("max", column)));
    }
    List<PlainColumn> results = new ArrayList<>(List.of(key.column()));
    functions.forEach(
        function -> results.add(new PlainColumn(function.ofGroup(), function.type())));
    String doubts =
        functions.stream()
            .map(AggregateSql::doubt)
            .filter(Objects::nonNull)
            .distinct()
            .collect(Collectors.joining(" OR "));
    results.add(new PlainColumn(doubts, "BOOLEAN"));
    List<Object> ofEvenRows =
        List.of("a", 6L, 6L, 3 * (1L << 53) + 3, 1L, 1L << 53, 6L, -4.5, -2d, 0.5, false);
    List<Object> ofOddRows =
        Arrays.asList(null, 5L, 3L, -9L, -3L, -3L, 0L, null, null, null, false);
    Expect.rows(
        "the groups by a symbol", List.of(ofEvenRows, ofOddRows), grouped(box, table, results));

    PlainColumn bucket =
        new PlainColumn(
            AggregateSql.bucket(PlainColumn.TIME, TimeUnit.HOURS.toSeconds(6)), "TIMESTAMP");
    Expect.rows(
        "the groups by time",
        List.of(List.of(EdgeColumn.timeOf(0), 6L), List.of(EdgeColumn.timeOf(6), 5L)),
        grouped(box, table, List.of(bucket, results.get(1))));
  }

  /** Groups by the first of some results, each of which has its SQL as its name. */
  private static List<List<Object>> grouped(Sandbox box, String table, List<PlainColumn> results)
      throws InterruptedException {
    Select select =
        TrialReads.select(table, List.of())
            .aggregated(results.stream().map(PlainColumn::name).toList(), AggregateSql.groupBy(1));
    return TrialReads.rows(box, select, results).stream()
        .sorted(Comparator.comparing(Object::toString))
        .toList();
  }
}
