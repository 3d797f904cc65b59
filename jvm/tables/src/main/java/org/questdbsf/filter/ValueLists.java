package org.questdbsf.filter;

import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.questdbsf.metadata.Sql;

/**
 * The lists of one filter that are too long for a statement. The filter looks their values up in a
 * temporary table, which its user must create and fill. Not thread-safe.
 *
 * <p>A server has {@code IN (SELECT ...)} only for symbols, and a cast to a symbol keeps each
 * distinct input on the server's heap, which a large table of unique ids would exhaust. So a value
 * is cast only after it has passed a series of lookups of ever longer hashes. The shortest has
 * 65,536 values at most, and each further one sees about 16 for each listed value.
 */
public final class ValueLists {
  /** The most values in a list. */
  public static final int MAX_VALUES = 100_000;

  /** Stands for the table's name. No name and no constant of a filter has this character. */
  private static final String TABLE = "\0";

  /** Far below the 1 MiB of a statement, even at three bytes a character. */
  private static final int INSERT_CHARACTERS = 200_000;

  private static final List<Integer> HASH_DIGITS = List.of(4, 5, 6, 7);

  /** A prime, so that round numbers spread evenly. */
  private static final long FIRST_MODULUS = 65_521;

  private final int inlineCharacters;
  private final List<List<String>> lists = new ArrayList<>();

  /**
   * Begins without lists.
   *
   * @param inlineCharacters the longest SQL of a list that stays in the statement
   */
  public ValueLists(int inlineCharacters) {
    this.inlineCharacters = inlineCharacters;
  }

  /** Whether a list with this SQL may stay in the statement. */
  public boolean fitsInline(String sql) {
    return sql.length() <= inlineCharacters;
  }

  /** The lists that {@link #lookup} has been given. */
  public List<List<String>> all() {
    return List.copyOf(lists);
  }

  /**
   * Returns an expression that is 1 if a column's value is in a list, and 0 if not or if it is
   * null. Its CASE fixes the order of the lookups, and keeps them from a symbol's index.
   *
   * @param values distinct, and spelled as the server casts the column to text
   */
  public String lookup(String column, String serverType, List<String> values) {
    if (!lists.contains(values)) {
      lists.add(values);
    }
    String from = " FROM %s WHERE list = %s)".formatted(TABLE, lists.indexOf(values));
    List<String> tests = new ArrayList<>();
    if (serverType.equalsIgnoreCase("SYMBOL")) {
      tests.add(column + " IN (SELECT v" + from);
    } else {
      for (UnaryOperator<String> form : forms(serverType)) {
        tests.add(
            "cast(%s AS symbol) IN (SELECT %s%s"
                .formatted(form.apply(column), form.apply("v"), from));
      }
    }
    return "CASE WHEN true AND %s THEN 1 ELSE 0 END".formatted(String.join(" AND ", tests));
  }

  /** The hashes of a value, and then the value itself, as text. */
  private static List<UnaryOperator<String>> forms(String serverType) {
    boolean isInteger = serverType.matches("(?i)BYTE|SHORT|INT|LONG");
    List<UnaryOperator<String>> forms = new ArrayList<>();
    long modulus = FIRST_MODULUS;
    for (int digits : HASH_DIGITS) {
      String before = isInteger ? "cast(cast(" : "left(md5(cast(";
      String after =
          isInteger ? " AS long) % " + modulus + " AS string)" : " AS string)), " + digits + ")";
      forms.add(value -> before + value + after);
      modulus *= 16;
    }
    forms.add(value -> "cast(" + value + " AS string)");
    return forms;
  }

  /** Puts the table's name into a filter's SQL. */
  public static String bind(String sql, String table) {
    return sql.replace(TABLE, Sql.identifier(table));
  }

  /** The statement that creates the table. Its log shows if a crash has rolled it back. */
  public static String createSql(String table) {
    return "CREATE TABLE %s (ts TIMESTAMP, list INT, v STRING) TIMESTAMP(ts) PARTITION BY YEAR WAL"
        .formatted(Sql.identifier(table));
  }

  /** The statements that fill the table. One that runs twice does no harm. */
  public static List<String> insertSql(String table, List<List<String>> lists) {
    String start = "INSERT INTO " + Sql.identifier(table) + " VALUES ";
    List<String> statements = new ArrayList<>();
    for (int list = 0; list < lists.size(); list++) {
      StringBuilder rows = new StringBuilder();
      for (String value : lists.get(list)) {
        if (rows.length() > INSERT_CHARACTERS) {
          statements.add(start + rows);
          rows.setLength(0);
        }
        rows.append(rows.isEmpty() ? "(0," : ",(0,").append(list).append(',');
        rows.append(Sql.literal(value)).append(')');
      }
      statements.add(start + rows);
    }
    return statements;
  }
}
