package org.questdbsf.sqltext;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the names in a query that may refer to tables. An extra name only makes a read wait for an
 * unrelated table, while a missing one gives stale rows, so a doubtful name is included. QuestDB
 * lets a query omit {@code SELECT * FROM}, so a table may also begin a query or a subquery.
 */
final class NamesInQuery {
  static final Set<String> BEFORE_TABLE =
      Set.of("from", "join", "union", "all", "except", "intersect", "lateral");

  /** After any other word, a parenthesis holds the arguments of a function. */
  private static final Set<String> BEFORE_SUBQUERY = Set.of("as", "in", "exists");

  /** After these, a comma separates columns. */
  private static final Set<String> BEFORE_COLUMNS = Set.of("select", "where", "by");

  private static final Set<String> COMPARISONS = Set.of("=", "<", ">", "!");
  private static final String SCHEMA = "public.";

  private NamesInQuery() {}

  /** Takes the tokens of a query, in lower case and without blanks. */
  static List<String> in(List<String> tokens) {
    Set<String> names = new LinkedHashSet<>();
    Deque<Boolean> outer = new ArrayDeque<>();
    boolean amongTables = true;
    boolean tableMayFollow = true;
    for (int i = 0; i < tokens.size(); i++) {
      String token = tokens.get(i);
      String before = i == 0 ? "(" : tokens.get(i - 1);
      String after = i + 1 == tokens.size() ? ")" : tokens.get(i + 1);
      if (token.equals("(")) {
        outer.push(amongTables);
        boolean isListOfTexts = before.equals("in") && after.startsWith("'");
        amongTables =
            !isListOfTexts
                && (tableMayFollow || !isName(before) || BEFORE_SUBQUERY.contains(before));
        tableMayFollow = amongTables;
      } else if (token.equals(")")) {
        amongTables = !outer.isEmpty() && outer.pop();
        tableMayFollow = amongTables; // as in WITH q AS (...) trades
      } else if (BEFORE_TABLE.contains(token) || BEFORE_COLUMNS.contains(token)) {
        amongTables = BEFORE_TABLE.contains(token);
        tableMayFollow = amongTables;
      } else if (isName(token)) {
        if (tableMayFollow && !COMPARISONS.contains(after)) {
          names.add(plain(token));
        }
        tableMayFollow &= token.endsWith(".") || after.equals(".");
      } else if (!token.equals(".")) {
        boolean declared = token.equals("=") && before.equals(":"); // DECLARE @t := trades
        tableMayFollow = declared || (amongTables && token.equals(","));
      }
    }
    return List.copyOf(names);
  }

  static boolean isName(String token) {
    char first = token.charAt(0);
    return QueryText.isQuote(first) || Character.isJavaIdentifierPart(first) || first > 0x7F;
  }

  static String plain(String token) {
    String name =
        QueryText.isQuote(token.charAt(0)) ? token.substring(1, token.length() - 1) : token;
    return name.startsWith(SCHEMA) ? name.substring(SCHEMA.length()) : name;
  }
}
