package org.questdbsf.read;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.QwpType;

/**
 * An aggregate function in SQL that a server computes as Spark does.
 *
 * @param type the server's type of the result
 * @param ofGroup its SQL for a group
 * @param ofRow its SQL for a single row
 * @param doubt SQL that is true for a group whose value may be wrong; null if it never is
 */
public record AggregateSql(String type, String ofGroup, String ofRow, String doubt) {
  /** The number of rows. */
  public static final AggregateSql ROWS =
      new AggregateSql("LONG", "count()", "cast(1 AS LONG)", null);

  private static final Set<QwpType> ORDERED =
      Set.of(QwpType.INT, QwpType.LONG, QwpType.DATE, QwpType.TIMESTAMP, QwpType.TIMESTAMP_NANOS);
  private static final Set<QwpType> SMALL = Set.of(QwpType.BYTE, QwpType.SHORT);
  private static final Set<QwpType> FLOATING = Set.of(QwpType.FLOAT, QwpType.DOUBLE);
  private static final Set<QwpType> TEXT = Set.of(QwpType.SYMBOL, QwpType.VARCHAR);

  /** Whether a column holds integers or floating-point numbers. */
  public static boolean isNumber(ServerColumn column) {
    return isOf(SMALL, column)
        || isFloating(column)
        || column.is(QwpType.INT)
        || column.is(QwpType.LONG);
  }

  public static boolean isFloating(ServerColumn column) {
    return isOf(FLOATING, column);
  }

  /** The start of a time's bucket, as a key. */
  public static String bucket(ServerColumn time, long seconds) {
    return "timestamp_floor('" + seconds + "s', " + time.expression() + ")";
  }

  /** The clause that groups by the first columns of the select list. */
  public static String groupBy(int keys) {
    return IntStream.rangeClosed(1, keys)
        .mapToObj(Integer::toString)
        .collect(Collectors.joining(", ", " GROUP BY ", ""));
  }

  /** Returns null for a type that is not pushed. */
  public static AggregateSql count(ServerColumn column) {
    if (isOf(SMALL, column) || column.is(QwpType.BOOLEAN)) {
      return ROWS;
    }
    if (!isOf(ORDERED, column) && !isOf(TEXT, column) && !isFloating(column)) {
      return null;
    }
    // Count the signs of floats: the server counts an infinity as null, but not its sign.
    String value = isFloating(column) ? call("sign", column) : column.expression();
    String sql = "count(" + value + ")";
    String ofRow = "cast(CASE WHEN " + value + " IS NULL THEN 0 ELSE 1 END AS LONG)";
    return new AggregateSql("LONG", sql, ofRow, null);
  }

  /** The sum of a column that {@link #isNumber}. */
  public static AggregateSql sum(ServerColumn column, boolean asDouble) {
    String type = asDouble || isFloating(column) ? "DOUBLE" : "LONG";
    String value = column.serverType().equals(type) ? column.expression() : cast(column, type);
    String doubt = null;
    if (isFloating(column)) {
      doubt = hasInfinity(column);
    } else if (column.is(QwpType.LONG) && !asDouble) {
      doubt = "sum(abs(" + cast(column, "DOUBLE") + ")) > 4e18";
    }
    String sql = "sum(" + value + ")";
    return new AggregateSql(type, sql, value, doubt);
  }

  /** Returns null for a type that is not pushed. */
  public static AggregateSql extreme(String function, ServerColumn column) {
    if (isOf(SMALL, column)) { // their own type has no null for a result of no rows
      String value = cast(column, "INT");
      String sql = function + "(" + value + ")";
      return new AggregateSql("INT", sql, value, null);
    }
    if (!isFloating(column) && !(isOf(ORDERED, column) && column.keepsOrder())) {
      return null;
    }
    String sql = call(function, column);
    String doubt = isFloating(column) ? hasInfinity(column) : null;
    return new AggregateSql(column.serverType(), sql, column.expression(), doubt);
  }

  /** Also true for a number so large that a sum might become infinite. */
  private static String hasInfinity(ServerColumn column) {
    return "count(CASE WHEN %s < 1e280 THEN NULL ELSE %s END) > 0"
        .formatted(call("abs", column), call("sign", column));
  }

  private static boolean isOf(Set<QwpType> types, ServerColumn column) {
    return column.type().filter(type -> types.contains(type.type())).isPresent();
  }

  private static String call(String function, ServerColumn column) {
    return function + "(" + Sql.identifier(column.name()) + ")";
  }

  private static String cast(ServerColumn column, String type) {
    return "cast(" + Sql.identifier(column.name()) + " AS " + type + ")";
  }
}
