package org.questdbsf.metadata;

import java.util.concurrent.ThreadLocalRandom;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;

/** Quotes names and text for QuestDB's SQL. */
public final class Sql {
  private static final int SHOWN_CHARACTERS = 200;

  private Sql() {}

  /**
   * Quotes a name as an identifier.
   *
   * @throws SfException NAME_INVALID
   */
  public static String identifier(String name) {
    boolean control = name.chars().anyMatch(Character::isISOControl);
    if (name.isEmpty() || control || name.indexOf('"') >= 0) {
      throw new SfException(
          ErrorCode.NAME_INVALID,
          ("name '%s' is empty or has a double quote or control character; rename the column"
                  + " or table.")
              .formatted(name.replaceAll("\\p{Cntrl}", "?")));
    }
    return '"' + name + '"';
  }

  /**
   * Writes a time as a number in its column's unit. Compared with a designated timestamp, a number
   * of six characters is taken for a year in quotes: 125998 would select from the year 2599.
   */
  public static String time(long time) {
    if (time < 0) {
      return "cast(" + time + " AS long)"; // a plain one is refused as an invalid date
    }
    String number = Long.toString(time);
    return number.length() == "'2599'".length() ? "0" + number : number;
  }

  /** Abbreviates a long statement for display. */
  public static String abbreviate(String sql) {
    return sql.length() <= 2 * SHOWN_CHARACTERS
        ? sql
        : sql.substring(0, SHOWN_CHARACTERS) + "… (" + sql.length() + " characters)";
  }

  /**
   * The SQL for a call such as {@code table_partitions('trades')}. A random alias keeps the server
   * from reusing a cached plan, which could still refer to an earlier table of that name.
   */
  public static String call(String function, String table) {
    return "%s(%s) t%x".formatted(function, literal(table), ThreadLocalRandom.current().nextLong());
  }

  /** Quotes a string as a literal. */
  public static String literal(String value) {
    return "'" + value.replace("'", "''") + "'";
  }

  /**
   * A condition that is true, or else fails its statement. QuestDB's SQL cannot raise an error, so
   * it compares a timestamp with text that cannot be parsed.
   *
   * @param marker that text, which the server quotes in its error
   */
  public static String failsIf(String condition, String marker) {
    return "cast(0 AS timestamp) = CASE WHEN %s THEN %s ELSE '1970-01-01T00:00:00.000000Z' END"
        .formatted(condition, literal(marker));
  }
}
