package org.questdbsf.filter;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.metadata.Sql;

/**
 * The long lists of one filter. They stay in the statement if they fit there. Otherwise the filter
 * looks their values up in a temporary table, which its user must create and fill. Not thread-safe.
 *
 * <p>A server has {@code IN (SELECT ...)} only for symbols, and a cast to a symbol keeps each
 * distinct input on the server's heap, which a large table of unique ids would exhaust. So a value
 * is cast only after it has passed a series of lookups of ever longer hashes. The shortest has
 * 65,536 values at most, and each further one sees about 16 for each listed value. The server's
 * query cache would keep all that for each statement, so {@link #FLUSH} must precede a lookup.
 */
public final class ValueLists {
  /** The most values in a list. */
  public static final int MAX_VALUES = 100_000;

  /** The longest filter that leaves room for the rest of a statement, which has 1 MiB at most. */
  public static final int MAX_FILTER_BYTES = 950_000;

  /** Empties the server's cache of compiled queries. */
  public static final String FLUSH = "SELECT flush_query_cache()";

  /** Stands for the table's name. No name and no constant of a filter has a NUL. */
  private static final String TABLE = "\0";

  /** Stands for the test of the list with this number. */
  private static final Pattern MARK = Pattern.compile("\0(\\d+)\0");

  /** Far below the 1 MiB of a statement, even at three bytes a character. */
  private static final int INSERT_CHARACTERS = 200_000;

  private static final List<Integer> HASH_DIGITS = List.of(4, 5, 6, 7);

  /** A prime, so that round numbers spread evenly. */
  private static final long FIRST_MODULUS = 65_521;

  private final int inlineCharacters;
  private final List<Listed> lists = new ArrayList<>();

  private record Listed(String column, String serverType, List<String> values) {
    boolean isInteger() {
      return serverType.matches("(?i)BYTE|SHORT|INT|LONG");
    }
  }

  /**
   * A filter with its lists.
   *
   * @param sql needs {@link ValueLists#bind} if there are lists for the table
   * @param forTable empty if the SQL has all values
   */
  public record Expanded(String sql, List<List<String>> forTable) {}

  /**
   * Begins without lists.
   *
   * @param inlineCharacters the longest SQL of a list that needs no {@link #lookup}
   */
  public ValueLists(int inlineCharacters) {
    this.inlineCharacters = inlineCharacters;
  }

  /** Whether a list with this SQL needs no {@link #lookup}. */
  public boolean fitsInline(String sql) {
    return sql.length() <= inlineCharacters;
  }

  /**
   * Returns a mark for an expression that is 1 if a column's value is in a list, and 0 if not or if
   * it is null. Its CASE fixes the order of the lookups, and keeps them from a symbol's index.
   *
   * @param values distinct, and spelled as the server casts the column to text
   */
  public String lookup(String column, String serverType, List<String> values) {
    Listed list = new Listed(column, serverType, values);
    if (!lists.contains(list)) {
      lists.add(list);
    }
    return "CASE WHEN true AND \0" + lists.indexOf(list) + "\0 THEN 1 ELSE 0 END";
  }

  /** Replaces the marks in a filter by lists, or by lookups if it would exceed {@code maxBytes}. */
  public Expanded expand(String sql, int maxBytes) {
    String inline = replaced(sql, this::inline);
    return inline.getBytes(StandardCharsets.UTF_8).length <= maxBytes
        ? new Expanded(inline, List.of())
        : new Expanded(replaced(sql, this::inTable), lists.stream().map(Listed::values).toList());
  }

  private static String replaced(String sql, IntFunction<String> test) {
    return MARK.matcher(sql)
        .replaceAll(mark -> Matcher.quoteReplacement(test.apply(Integer.parseInt(mark.group(1)))));
  }

  private String inline(int number) {
    Listed list = lists.get(number);
    String value =
        list.serverType.equalsIgnoreCase("UUID")
            ? "cast(" + list.column + " AS varchar)"
            : list.column;
    return list.values.stream()
        .map(text -> list.isInteger() ? text : Sql.literal(text))
        .collect(Collectors.joining(",", value + " IN (", ")"));
  }

  private String inTable(int number) {
    Listed list = lists.get(number);
    String column = list.column;
    String from = " FROM %s WHERE list = %s)".formatted(TABLE, number);
    List<String> tests = new ArrayList<>();
    if (list.serverType.equalsIgnoreCase("SYMBOL")) {
      tests.add(column + " IN (SELECT v" + from);
    } else {
      for (UnaryOperator<String> form : forms(list.isInteger())) {
        tests.add(
            "cast(%s AS symbol) IN (SELECT %s%s"
                .formatted(form.apply(column), form.apply("v"), from));
      }
    }
    return String.join(" AND ", tests);
  }

  /** Whether a statement looks values up in the table of a write. */
  public static boolean looksUp(String statement) {
    return statement.contains("_values\" WHERE list = ");
  }

  /** The hashes of a value, and then the value itself, as text. */
  private static List<UnaryOperator<String>> forms(boolean isInteger) {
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
