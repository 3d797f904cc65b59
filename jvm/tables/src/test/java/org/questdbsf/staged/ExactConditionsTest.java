package org.questdbsf.staged;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.filter.Hints;
import org.questdbsf.filter.ValueLists;
import org.questdbsf.read.Conditions;
import org.questdbsf.read.ExactConditions;
import org.questdbsf.read.ServerColumn;
import org.questdbsf.read.Translation;
import org.questdbsf.server.RowFilter;
import org.questdbsf.server.TimeRanges;
import org.questdbsf.staged.request.Replaced;
import org.questdbsf.staged.request.StagingTables;
import org.questdbsf.swap.SwapNames;

/** Runs the conditions that only overwrites and deletes have on a server. */
class ExactConditionsTest extends WithMeters {
  private static final double[] NUMBERS = {
    Double.NaN,
    Double.NEGATIVE_INFINITY,
    -Double.MAX_VALUE,
    -1e-11,
    -0.0,
    0.0,
    Double.MIN_VALUE,
    1e-11,
    0.1,
    0.1f,
    Math.nextUp(0.1),
    Double.MAX_VALUE,
    Double.POSITIVE_INFINITY
  };

  private final ValueLists lists = new ValueLists(/* inlineCharacters= */ 0);

  private record Stored(String name, String serverType) implements ServerColumn {
    @Override
    public ZoneId zone() {
      return ZoneOffset.UTC;
    }

    @Override
    public long stepNanos() {
      return 0;
    }

    @Override
    public BigDecimal numberOf(Object value) {
      return BigDecimal.valueOf((Long) value);
    }

    @Override
    public boolean isValidText(Object value) {
      return true;
    }
  }

  private Conditions on(String column, String type) {
    return ExactConditions.of(new Stored(column, type), false, lists).orElseThrow();
  }

  @Test
  void floatsAreComparedWithoutATolerance() {
    sql("CREATE TABLE {} (ts TIMESTAMP, n INT, x DOUBLE) TIMESTAMP(ts) PARTITION BY DAY WAL");
    for (int n = 0; n < NUMBERS.length; n++) {
      String number = Double.toString(NUMBERS[n]).replace("Infinity", "1e308 * (x * 10)");
      // A server would make a constant infinity null.
      server.sql(
          "INSERT INTO %s SELECT 0::timestamp, %s, x * %s FROM long_sequence(1)"
              .formatted(table, n, number));
    }
    Conditions x = on("x", "DOUBLE");
    assertRows(x.isNull(), n -> n == 0);
    assertRows(x.isNotNull(), n -> n > 0);
    for (double bound : NUMBERS) {
      // As in Spark, the zeros are equal, and a constant NaN is above all numbers.
      IntFunction<Integer> order = n -> Double.compare(NUMBERS[n] + 0.0, bound + 0.0);
      assertRows(x.below(bound, false), n -> n > 0 && order.apply(n) < 0);
      assertRows(x.below(bound, true), n -> n > 0 && order.apply(n) <= 0);
      assertRows(x.above(bound, false), n -> n > 0 && order.apply(n) > 0);
      assertRows(x.above(bound, true), n -> n > 0 && order.apply(n) >= 0);
      assertRows(x.in(List.of(bound)), n -> n > 0 && order.apply(n) == 0);
      assertRows(x.notIn(List.of(bound)), n -> n > 0 && order.apply(n) != 0);
    }
  }

  private void assertRows(Translation condition, IntPredicate matches) {
    assertTrue(condition.exact());
    assertEquals(
        IntStream.range(0, NUMBERS.length).filter(matches).boxed().toList(),
        queryApplied("SELECT n FROM %s WHERE %s".formatted(table, condition.sql())).stream()
            .map(row -> ((Number) row[0]).intValue())
            .toList(),
        condition.sql());
  }

  @ParameterizedTest
  @ValueSource(ints = {0, ValueLists.MAX_FILTER_BYTES})
  void longListsMatchAlikeInATableAndInTheStatement(int maxBytes) throws InterruptedException {
    sql(
        "CREATE TABLE {} (ts TIMESTAMP, v LONG, k SYMBOL INDEX, note VARCHAR, id UUID)"
            + " TIMESTAMP(ts) PARTITION BY DAY WAL");
    sql(
        "INSERT INTO {} SELECT 0::timestamp, -x, concat('é''', x), concat('é''', x), to_uuid(x, 0)"
            + " FROM long_sequence(100)");
    sql("INSERT INTO {} (ts) VALUES (0)");
    Translation inEach =
        Translation.allOf(
            List.of(
                on("v", "LONG").in(multiples(2, n -> (long) -n)),
                on("k", "SYMBOL").in(multiples(3, n -> "é'" + n)),
                on("note", "VARCHAR").in(multiples(5, n -> "é'" + n))));
    Translation notListed = on("id", "UUID").notIn(multiples(10, n -> new UUID(0, n).toString()));
    delete(matching(inEach.or(notListed), maxBytes));
    assertEquals(maxBytes == 0, wasSent(ValueLists.FLUSH));
    assertEquals(8L, value("SELECT count() FROM {}")); // a null is in no list, nor outside of one
    assertSum(-(10 + 20 + 40 + 50 + 70 + 80 + 100));
  }

  @Test
  void newRowsMustBeInALongList() throws InterruptedException {
    createMeters("");
    Replaced even = matching(on("v", "LONG").in(multiples(2, n -> (long) n)), /* maxBytes= */ 0);
    SfException e =
        assertThrows(SfException.class, () -> commit(prepared(even), "2026-01-12", 1, "b", 3));
    assertEquals(ErrorCode.VALUE_INVALID, e.code());
    assertSum(ALL);
    commit(prepared(even), "2026-01-12", 1, "b", 4);
    assertSum(120 + 4);
  }

  @Test
  void aDeleteHintsItsFiltersAndSweepsTheListsOfADeadWrite() throws InterruptedException {
    createMeters("");
    var dead = new StagingTables(table, SwapNames.withChecksum(SwapNames.prefix(table) + "abcdef"));
    server.sql(
        "CREATE TABLE %s (ts TIMESTAMP, _staged_row LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
            .formatted(dead.staging()));
    server.sql(ValueLists.createSql(dead.values()));
    delete(meter("b", TimeRanges.all()));
    assertSum(120);
    assertEquals(
        List.of(true),
        gateway.statements.stream()
            .filter(statement -> statement.contains("k = 'b'"))
            .map(statement -> statement.contains(Hints.FOR_FILTERS))
            .distinct()
            .toList());
  }

  private static List<Object> multiples(int factor, IntFunction<Object> value) {
    return IntStream.rangeClosed(1, 100).map(n -> n * factor).mapToObj(value).toList();
  }

  private Replaced matching(Translation condition, int maxBytes) {
    assertTrue(condition.exact());
    ValueLists.Expanded filter = lists.expand(condition.sql(), maxBytes);
    return new Replaced.Matching(
        TimeRanges.all(), new RowFilter(filter.sql(), "listed", Set.of("v"), filter.forTable()));
  }
}
