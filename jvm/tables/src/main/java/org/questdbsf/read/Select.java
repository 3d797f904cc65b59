package org.questdbsf.read;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import org.questdbsf.filter.Hints;
import org.questdbsf.metadata.Sql;

/**
 * One SELECT, in parts, so that a cursor can continue it from a designated time.
 *
 * @param table the plain name of the table; null for a view or a query
 * @param columns SQL expressions; none if only the number of rows matters
 * @param from a quoted name or a parenthesized query
 * @param where an SQL condition, or null
 * @param designated the plain name of the designated timestamp; null if the rows have no order
 * @param lower the first time, in the unit of the designated timestamp; null for no bound
 * @param upper the first time that is left out; null for no bound
 * @param descending whether the newest row comes first
 * @param limit the most rows; -1 for all
 * @param grouping the clauses that follow the conditions of an aggregation; else empty
 */
public record Select(
    String table,
    List<String> columns,
    String from,
    String where,
    String designated,
    Long lower,
    Long upper,
    boolean descending,
    long limit,
    String grouping)
    implements Serializable {
  /** Takes the newest row from {@link #times}. */
  static final String LAST = "ORDER BY 1 DESC LIMIT 1";

  /** The alias of {@code from}. */
  private static final String SOURCE = "q";

  /**
   * Copies the columns.
   *
   * @throws IllegalArgumentException if bounds or an order are given without their column
   */
  public Select {
    columns = List.copyOf(columns);
    if (designated == null && (lower != null || upper != null || descending)) {
      throw new IllegalArgumentException("bounds and order need a designated timestamp");
    }
  }

  /** A select of rows that are not aggregated. */
  public Select(
      String table,
      List<String> columns,
      String from,
      String where,
      String designated,
      Long lower,
      Long upper,
      boolean descending,
      long limit) {
    this(table, columns, from, where, designated, lower, upper, descending, limit, "");
  }

  /**
   * A column of {@code from}, for the select list. Despite its quotes, a server takes a bare name
   * for a function if a subquery's {@code *} hides it, as with {@code version}, and some names also
   * in an argument, as with {@code pg_class}.
   */
  public static String qualified(String column) {
    return SOURCE + "." + Sql.identifier(column);
  }

  /** The statement. Without columns it counts the rows, and the cursor applies the limit. */
  public String sql() {
    return sql(0);
  }

  /** The statement without its first rows; the limit counts from there. */
  String sql(long skipped) {
    if (columns.isEmpty()) {
      return verb() + "count() FROM " + from + conditions();
    }
    String list = String.join(", ", columns);
    String alias = list.contains(SOURCE + ".\"") ? " " + SOURCE : "";
    String sql = verb() + list + " FROM " + from + alias + conditions() + grouping;
    if (designated != null) {
      // A server takes a name that is a number for a position.
      boolean byPosition = Character.isDigit(designated.charAt(0)) && designatedIndex() >= 0;
      String key =
          byPosition ? Integer.toString(designatedIndex() + 1) : Sql.identifier(designated);
      sql += " ORDER BY " + key + (descending ? " DESC" : "");
    }
    long end = limit < 0 ? Long.MAX_VALUE / 2 : skipped + limit;
    if (skipped > 0) {
      return sql + " LIMIT " + skipped + ", " + end;
    }
    // Without a LIMIT, a server copies whole pages. Rows then ascend despite DESC, and values from
    // a covering index are null. A view or a query may hide either case, so it always gets a LIMIT.
    return limit < 0 && !descending && table != null ? sql : sql + " LIMIT " + end;
  }

  /**
   * Disables covering indexes where a filter may apply: they can lose rows or give wrong values.
   */
  private String verb() {
    return where != null || table == null ? "SELECT " + Hints.FOR_FILTERS + " " : "SELECT ";
  }

  /** The same rows, reduced to aggregates. */
  public Select aggregated(List<String> functions, String grouping) {
    String conditions = conditions().replaceFirst(" WHERE ", "");
    return new Select(
        table,
        functions,
        from,
        conditions.isEmpty() ? null : conditions,
        null,
        null,
        null,
        false,
        -1,
        grouping);
  }

  /** The statement for aggregates of these columns, over the rows within the limit. */
  public String ofLimited(List<String> functions) {
    return verb() + String.join(", ", functions) + " FROM (" + withDesignated().sql() + ")";
  }

  /** The first and the last of these rows, which a server finds without reading the others. */
  public Select ends() {
    String both = "(SELECT * FROM (%s) UNION ALL SELECT * FROM (%s))";
    String name = Sql.identifier(designated);
    String ends = both.formatted(times(name, "LIMIT 1"), times(name, LAST));
    return new Select(table, columns, ends, null, designated, null, null, descending, limit);
  }

  /** The statement for the designated times of the rows, under an alias and with a last clause. */
  String times(String alias, String clause) {
    return "SELECT %s %s FROM %s%s %s"
        .formatted(Sql.identifier(designated), alias, from, conditions(), clause);
  }

  /** Those of the rows for which a further condition holds. */
  public Select and(String condition) {
    String both = where == null ? condition : where + " AND " + condition;
    return new Select(table, columns, from, both, designated, lower, upper, descending, limit);
  }

  /** The same rows with other columns. */
  public Select with(List<String> others) {
    return new Select(table, others, from, where, designated, lower, upper, descending, limit);
  }

  /** The same columns without any row. */
  public Select none() {
    return new Select(table, columns, from, "false", null, null, null, false, -1);
  }

  /** The same select with other bounds. */
  Select between(Long first, Long end) {
    return new Select(table, columns, from, where, designated, first, end, descending, limit);
  }

  /** Whether both times lie within the bounds. */
  boolean spans(long first, long last) {
    return (lower == null || lower <= first) && (upper == null || last < upper);
  }

  private String conditions() {
    List<String> all = new ArrayList<>();
    if (lower != null) {
      all.add(Sql.identifier(designated) + " >= " + Sql.time(lower));
    }
    if (upper != null) {
      all.add(Sql.identifier(designated) + " < " + Sql.time(upper));
    }
    if (where != null) {
      all.add(all.isEmpty() ? where : "(" + where + ")");
    }
    return all.isEmpty() ? "" : " WHERE " + String.join(" AND ", all);
  }

  /** The same rows with the designated timestamp among the columns. */
  Select withDesignated() {
    if (designated == null || columns.isEmpty() || designatedIndex() >= 0) {
      return this;
    }
    List<String> all = new ArrayList<>(columns);
    all.add(Sql.identifier(designated));
    return with(all);
  }

  /** The position of the designated timestamp among the columns, or -1. */
  int designatedIndex() {
    return designated == null ? -1 : columns.indexOf(Sql.identifier(designated));
  }

  /** The rows from a time on, in this order, after some have counted against the limit. */
  Select continuedAt(long time, long rowsRead) {
    Long first = descending ? lower : Long.valueOf(time);
    Long end = descending ? Long.valueOf(time + 1) : upper;
    long rest = limit < 0 ? limit : limit - rowsRead;
    return new Select(table, columns, from, where, designated, first, end, descending, rest);
  }
}
