package org.questdbsf.spark.read;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.LiteralValue;
import org.apache.spark.sql.connector.expressions.filter.AlwaysFalse;
import org.apache.spark.sql.connector.expressions.filter.AlwaysTrue;
import org.apache.spark.sql.connector.expressions.filter.And;
import org.apache.spark.sql.connector.expressions.filter.Not;
import org.apache.spark.sql.connector.expressions.filter.Or;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.unsafe.types.UTF8String;
import org.junit.jupiter.api.Test;
import org.questdbsf.read.Conditions;
import org.questdbsf.read.Translation;
import org.questdbsf.spark.read.ReadColumn.Nanos;

/** The SQL of each rule. {@code make conformance} checks what servers make of it. */
class PredicateSqlTest {
  private static final String UUID = "00112233-4455-6677-8899-aabbccddeeff";
  private static final Predicate UNKNOWN = on("v", "<", "a");

  private static Map<String, ReadColumn> columns() {
    Map<String, ReadColumn> columns = new HashMap<>();
    String types =
        "ok BOOLEAN;b BYTE;h SHORT;i INT;l LONG;f FLOAT;d DOUBLE;m DECIMAL(4,2);ts TIMESTAMP;"
            + "t TIMESTAMP;day DATE;ns TIMESTAMP_NS;v VARCHAR;w STRING;s SYMBOL;c CHAR;u UUID;"
            + "ip IPv4;g GEOHASH(2c);bin BINARY;wide DECIMAL(76,0);odd INTERVAL;a.b INT;q\" INT;"
            + "Null INT;true BOOLEAN;1 INT";
    for (String column : types.split(";", -1)) {
      String[] parts = column.split(" ", -1);
      columns.put(parts[0], ReadColumn.of(parts[0], parts[1], Nanos.LONG));
    }
    columns.put("cut", ReadColumn.of("cut", "TIMESTAMP_NS", Nanos.TRUNCATE));
    return columns;
  }

  private static Expression literal(String column, Object value) {
    Object own = value instanceof String text ? UTF8String.fromString(text) : value;
    return new LiteralValue<>(own, columns().get(column).dataType());
  }

  private static Predicate on(String column, String operator, Object... values) {
    List<Expression> operands = new ArrayList<>(List.of(Expressions.column("`" + column + "`")));
    Arrays.stream(values).forEach(value -> operands.add(literal(column, value)));
    return new Predicate(operator, operands.toArray(Expression[]::new));
  }

  private static Optional<Translation> translate(Predicate predicate) {
    return PredicateSql.translate(predicate, columns(), "ts");
  }

  private static void assertSql(String sql, boolean exact, Predicate predicate) {
    Translation made = translate(predicate).orElseThrow();
    assertEquals(sql, made.sql().replace("\"", ""));
    assertEquals(exact, made.exact(), sql);
  }

  private static void assertExact(String sql, Predicate predicate) {
    assertSql(sql, true, predicate);
  }

  private static void assertWider(String sql, Predicate predicate) {
    assertSql(sql, false, predicate);
  }

  private static void assertDeclined(Predicate predicate) {
    assertEquals(Optional.empty(), translate(predicate));
    assertEquals(Optional.empty(), translate(new Not(predicate)));
  }

  private static void assertBounds(Long lower, Long upper, Predicate predicate) {
    Translation made = translate(predicate).orElseThrow();
    assertEquals(Arrays.asList(lower, upper), Arrays.asList(made.lower(), made.upper()));
  }

  @Test
  void negationsKeepNoNulls() {
    assertExact("(i != 1 AND i IS NOT NULL)", on("i", "<>", 1));
    assertExact("i = 1", new Not(on("i", "<>", 1)));
    assertExact("(NOT (i IN (1, 2)) AND i IS NOT NULL)", new Not(on("i", "IN", 2, 1)));
    assertExact("((i != 1 AND i IS NOT NULL) OR i IS NULL)", new Not(on("i", "<=>", 1)));
    assertExact("(i >= 1 OR l <= 2)", new Not(new And(on("i", "<", 1), on("l", ">", 2L))));
    assertExact("i IS NOT NULL", new Not(on("i", "IS_NULL")));
    assertExact("ok = false", new Not(on("ok", "=", true)));
    assertExact("false", on("ok", "IS_NULL"));
  }

  @Test
  void aNullInAListMatchesNothingAndSpoilsTheNegation() {
    assertExact("i = 1", on("i", "IN", 1, null));
    assertExact("false", on("i", "IN", null, null));
    assertExact("false", new Not(on("i", "IN", 1, null)));
    assertDeclined(on("i", "=", (Object) null));
  }

  @Test
  void noLiteralIsAServersNull() {
    assertExact("false", on("i", "=", Integer.MIN_VALUE));
    assertExact("false", on("l", "<=", Long.MIN_VALUE));
    assertExact("l IS NOT NULL", on("l", ">", Long.MIN_VALUE));
    assertExact("t IS NOT NULL", on("t", "<>", Long.MIN_VALUE));
    assertExact("false", on("l", ">", Long.MAX_VALUE));
    assertExact("false", on("ip", "=", "0.0.0.0"));
    assertExact("u IS NOT NULL", on("u", "<>", "80000000-0000-0000-8000-000000000000"));
  }

  @Test
  void literalsThatServersMisreadAreDeclined() {
    assertDeclined(on("b", "=", Byte.MIN_VALUE));
    assertDeclined(on("h", "IN", Short.MIN_VALUE, Short.MIN_VALUE));
    assertDeclined(on("ts", ">", -5L));
    assertDeclined(on("c", "=", "\uffff"));
    assertExact("true", on("b", ">=", Byte.MIN_VALUE));
    assertEquals(Optional.empty(), translate(on("c", "IS_NULL")));
    assertExact("c = 'a'", on("c", "=", "a"));
  }

  @Test
  void aLiteralMayComeFirst() {
    Expression[] operands = {literal("i", 5), Expressions.column("i")};
    assertExact("i >= 6", new Predicate("<", operands));
  }

  @Test
  void timesAreComparedInTheColumnsUnit() {
    assertExact("day >= 2", on("day", ">=", 1_001L));
    assertExact("day <= cast(-2 AS long)", on("day", "<=", -1_001L));
    assertExact("false", on("day", "=", 1_001L));
    assertExact("(day = 1 OR day = 2)", on("day", "IN", 1_000L, 1_500L, 2_000L));
    assertExact("ns = 7", on("ns", "=", 7L));
    assertExact("(cut >= cast(-1000 AS long) AND cut <= cast(-1 AS long))", on("cut", "=", -1L));
    assertExact("((cut <= 999 OR cut >= 2000) AND cut IS NOT NULL)", on("cut", "<>", 1L));
    assertExact("cut IS NOT NULL", on("cut", "<", Long.MAX_VALUE));
  }

  @Test
  void theDesignatedTimestampGivesBounds() {
    Predicate range = new And(on("ts", ">", 4L), on("ts", "<=", 9L));
    assertBounds(5L, 10L, range);
    assertBounds(5L, 21L, new Or(range, on("ts", "=", 20L)));
    assertBounds(3L, 9L, on("ts", "IN", 8L, 3L));
    assertBounds(5L, 10L, new And(range, UNKNOWN));
    assertBounds(Long.MAX_VALUE, null, on("ts", "=", Long.MAX_VALUE));
    assertBounds(null, null, new Not(range));
    assertBounds(null, null, new Or(range, on("i", "=", 1)));
    assertBounds(null, null, on("t", ">", 4L));
    assertExact("false", new And(range, on("ts", "<", 5L)));
    assertTrue(translate(on("ts", "IS_NOT_NULL")).orElseThrow().keepsAll());
  }

  @Test
  void floatingPointIsNeverExact() {
    assertWider("(d >= 1.0 OR d IS NULL)", on("d", ">", 1.0));
    assertWider("(d <= 1.0 OR d IS NULL)", new Not(on("d", ">", 1.0)));
    assertWider("f = 0.10000000149011612", on("f", "=", 0.1f));
    assertWider("d IS NULL", on("d", "IS_NULL"));
    assertEquals(Optional.empty(), translate(on("d", "IS_NOT_NULL")));
    assertEquals(Optional.empty(), translate(on("d", "<>", 1.0)));
    assertDeclined(on("d", "<", Double.NaN));
    assertDeclined(on("d", "=", Double.POSITIVE_INFINITY));
  }

  @Test
  void decimalsKeepTheirScale() {
    Decimal value = Decimal.apply(new BigDecimal("1.50"));
    assertExact("m >= 1.51m", on("m", ">", value));
    assertExact("(m <= 1.50m AND m IS NOT NULL)", on("m", "<=", value));
    assertExact("false", on("m", ">", Decimal.apply(new BigDecimal("99.99"))));
  }

  @Test
  void textStaysInItsLiteral() {
    assertExact("v = ''') OR true --'", on("v", "=", "') OR true --"));
    assertExact("s IN ('', '😀')", on("s", "IN", "", "😀"));
    assertExact("v LIKE '\\%\\_\\\\''$0%'", on("v", "STARTS_WITH", "%_\\'$0"));
    assertExact("s LIKE '%a'", on("s", "ENDS_WITH", "a"));
    assertExact("(NOT (w LIKE '%a%') AND w IS NOT NULL)", new Not(on("w", "CONTAINS", "a")));
    assertExact("v IS NOT NULL", on("v", "CONTAINS", ""));
    assertExact("false", new Not(on("v", "CONTAINS", "")));
  }

  @Test
  void excludedSymbolsStayOutOfAnIndexLookup() {
    assertExact("((NOT (s = 'a') OR s IS NULL) AND s IS NOT NULL)", on("s", "<>", "a"));
    assertExact(
        "((NOT (s IN ('a', 'b')) OR s IS NULL) AND s IS NOT NULL)",
        new Not(on("s", "IN", "a", "b")));
    assertExact("(NOT (v = 'a') AND v IS NOT NULL)", on("v", "<>", "a"));
  }

  @Test
  void textThatAServerComparesOtherwiseIsDeclined() {
    byte[] loneSurrogate = {(byte) 0xed, (byte) 0xa0, (byte) 0xbd};
    assertDeclined(on("v", "=", UTF8String.fromBytes(loneSurrogate)));
    assertDeclined(on("v", "CONTAINS", "a\0"));
    assertDeclined(on("s", "IN", "a", "it's"));
    assertDeclined(on("w", "=", "?"));
  }

  @Test
  void textHasNoOrder() {
    for (String column : List.of("u", "ip", "c", "s", "v", "g")) {
      for (String operator : List.of("<", "<=", ">", ">=")) {
        assertDeclined(on(column, operator, UUID));
      }
    }
    assertDeclined(on("u", "STARTS_WITH", "0"));
  }

  @Test
  void onlyTheCanonicalFormOfAnAddressMatches() {
    assertExact("u = '" + UUID + "'", on("u", "IN", UUID, UUID.replace('a', 'A'), "x'"));
    assertExact("ip = '10.1.2.3'", on("ip", "IN", "10.1.2.3", "010.1.2.3", "256.0.0.1"));
  }

  @Test
  void aDeclinedPartWidensAnAndAndSpoilsAnOr() {
    Predicate known = on("i", "<", 1);
    assertWider("i <= 0", new And(known, UNKNOWN));
    assertWider("i >= 1", new Not(new Or(known, UNKNOWN)));
    assertEquals(Optional.empty(), translate(new Or(known, UNKNOWN)));
    assertEquals(Optional.empty(), translate(new Not(new And(known, UNKNOWN))));
    assertExact("true", new Or(new AlwaysTrue(), UNKNOWN));
    assertExact("false", new And(new AlwaysFalse(), UNKNOWN));
  }

  @Test
  void otherOperandsAreDeclined() {
    Expression i = Expressions.column("i");
    assertDeclined(new Predicate("=", new Expression[] {i, Expressions.column("l")}));
    assertDeclined(new Predicate("=", new Expression[] {i, literal("l", 1L)}));
    assertDeclined(new Predicate("IS_NULL", new Expression[] {Expressions.column("i.x")}));
    assertDeclined(new Predicate("IS_NULL", new Expression[] {Expressions.column("absent")}));
    assertDeclined(on("i", "SOMETHING_NEW", 1));
    for (String column : List.of("bin", "wide", "odd", "a.b", "q\"", "Null", "true", "1")) {
      assertDeclined(on(column, "IS_NULL"));
    }
  }

  @Test
  void largePredicatesAreWidenedOrDeclined() {
    Object[] numbers = IntStream.rangeClosed(0, Conditions.MAX_LISTED).boxed().toArray();
    assertWider("(i >= 0 AND i <= 1000)", on("i", "IN", numbers));
    assertEquals(Optional.empty(), translate(new Not(on("i", "IN", numbers))));
    assertDeclined(on("v", "IN", Arrays.stream(numbers).map(String::valueOf).toArray()));
    assertDeclined(on("v", "=", "x".repeat(PredicateSql.MAX_CHARACTERS)));
    Predicate leaf = on("i", "=", 1);
    Predicate deep = leaf;
    for (int level = 0; level < 20_000; level++) {
      deep = new And(deep, leaf);
    }
    assertFalse(translate(deep).orElseThrow().exact());
  }
}
