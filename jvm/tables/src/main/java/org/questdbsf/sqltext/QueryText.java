package org.questdbsf.sqltext;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.filter.Hints;
import org.questdbsf.qwp.Names;

/**
 * A user's query, made safe to embed. Servers run any statement that they are sent, but inside
 * parentheses they accept only a query. So the text must not be able to close them.
 *
 * @param subquery the query in parentheses, without comments or a final semicolon
 * @param tables the names, in lower case, that stand where a table can; see {@link NamesInQuery}
 */
public record QueryText(String subquery, List<String> tables) {
  /** Only for a clear message: the parentheses stop every such statement. */
  private static final Set<String> CHANGES =
      Set.of("alter", "copy", "create", "drop", "insert", "rename", "truncate", "update");

  /** Has no character that could hide the end of a comment, or a quote. */
  private static final Pattern HINT =
      Pattern.compile("/\\*\\+[\\w ]*+(?:\\([\\w ]*+\\)[\\w ]*+){0,32}\\*/");

  private static final Pattern OWN_HINT = Pattern.compile("\\s*+/\\*\\+");
  static final Pattern WORD = Pattern.compile("[\\w$[^\\p{ASCII}]][\\w$.[^\\p{ASCII}]]*+");
  private static final Pattern LINE_COMMENT = Pattern.compile("--[^\\r\\n]*+");

  /**
   * Checks a query.
   *
   * @throws SfException CONFIG_INVALID_VALUE
   */
  public static QueryText of(String text) {
    StringBuilder sql = new StringBuilder();
    List<String> tokens = new ArrayList<>();
    int depth = 0;
    boolean ended = false;
    for (int at = 0, end; at < text.length(); at = end) {
      char first = text.charAt(at);
      end = endOfComment(text, at);
      if (end > at) {
        sql.append(endOf(HINT, text, at) == end ? text.substring(at, end) : " ");
        continue;
      }
      end = endOfToken(text, at);
      if (first == ';') {
        ended = true;
        continue;
      }
      if (ended && !Character.isWhitespace(first)) {
        throw invalid("has more than one statement");
      }
      depth += first == '(' ? 1 : first == ')' ? -1 : 0;
      if (depth < 0) {
        throw invalid("closes a parenthesis that it did not open, at character " + at);
      }
      if (!Character.isWhitespace(first)) {
        tokens.add(Names.fold(text.substring(at, end)));
      }
      sql.append(text, at, end);
      // The hint of an outer SELECT reaches all subqueries but those of a WITH.
      if (text.substring(at, end).equalsIgnoreCase("select")
          && tokens.contains("with")
          && endOf(OWN_HINT, text, end) == end) {
        sql.append(' ').append(Hints.FOR_FILTERS);
      }
    }
    if (depth > 0) {
      throw invalid("leaves a parenthesis open");
    }
    String query = sql.toString().strip();
    if (tokens.isEmpty() || CHANGES.contains(tokens.get(0))) {
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "the option query is not a query, and a read cannot change data; set it to one SELECT"
              + " statement. To run other SQL, use questdb_sf.spark.execute or questdb-sf sql.");
    }
    return new QueryText("(" + query + ")", NamesInQuery.in(tokens));
  }

  /** The {@link #tables} of a statement of any kind, which is not checked. */
  public static List<String> namesIn(String text) {
    List<String> tokens = new ArrayList<>();
    for (int at = 0, end; at < text.length(); at = end) {
      end = endOfComment(text, at);
      if (end == at) {
        end = endOfToken(text, at);
        tokens.add(Names.fold(text.substring(at, end)));
      }
    }
    tokens.removeIf(String::isBlank);
    return NamesInQuery.in(tokens);
  }

  private static int endOfToken(String text, int at) {
    char first = text.charAt(at);
    if (!isQuote(first)) {
      return Math.max(at + 1, endOf(WORD, text, at));
    }
    int closing = text.indexOf(first, at + 1); // a doubled quote is two texts in a row
    if (closing < 0) {
      throw invalid("leaves the quote at character " + at + " open");
    }
    return closing + 1;
  }

  /** Returns {@code at} if no comment begins there. Block comments nest. */
  private static int endOfComment(String text, int at) {
    if (!text.startsWith("/*", at)) {
      return endOf(LINE_COMMENT, text, at);
    }
    int depth = 0;
    int end = at;
    do {
      if (end >= text.length()) {
        throw invalid("leaves the comment at character " + at + " open");
      }
      int change = text.startsWith("/*", end) ? 1 : text.startsWith("*/", end) ? -1 : 0;
      depth += change;
      end += change == 0 ? 1 : 2;
    } while (depth > 0);
    return end;
  }

  private static int endOf(Pattern pattern, String text, int at) {
    Matcher matcher = pattern.matcher(text).region(at, text.length());
    return matcher.lookingAt() ? matcher.end() : at;
  }

  static boolean isQuote(char c) {
    return c == '\'' || c == '"' || c == '`';
  }

  private static SfException invalid(String problem) {
    return new SfException(
        ErrorCode.CONFIG_INVALID_VALUE,
        "the option query " + problem + "; set it to one SELECT statement.");
  }
}
