package org.questdbsf.filter;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The hints that keep a server from the query plans which it is known to get wrong. */
public final class Hints {
  /** Follows SELECT. Covering indexes can lose rows, or give wrong values, if a filter applies. */
  public static final String FOR_FILTERS = "/*+ no_covering */";

  /** Quoted texts and comments match as a whole, so that no word in them is taken for a keyword. */
  private static final Pattern TOKEN =
      Pattern.compile(
          "'[^']*+'|\"[^\"]*+\"|`[^`]*+`|--[^\\r\\n]*+|/\\*.*?\\*/"
              + "|(?<select>\\bselect(?=\\s)(?!\\s*+/\\*\\+))|(?<where>\\bwhere\\b)",
          Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  private Hints() {}

  /**
   * Adds the hints to each SELECT of a statement that has a WHERE. A server does not pass them on
   * to every kind of subquery. A SELECT that has hints stays as it is.
   */
  public static String addTo(String statement) {
    StringBuilder hinted = new StringBuilder();
    boolean filters = false;
    int copied = 0;
    Matcher token = TOKEN.matcher(statement);
    while (token.find()) {
      filters |= token.group("where") != null;
      if (token.group("select") != null) {
        hinted.append(statement, copied, token.end()).append(' ').append(FOR_FILTERS);
        copied = token.end();
      }
    }
    return filters ? hinted.append(statement, copied, statement.length()).toString() : statement;
  }
}
