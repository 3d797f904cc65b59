package org.questdbsf.metadata;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.lexer.SqlLexer;
import org.questdbsf.lexer.SqlToken;
import org.questdbsf.lexer.SqlToken.Kind;
import org.questdbsf.qwp.Names;

/**
 * Finds the columns of a materialized view that provably hold values of a recorded column of its
 * base table. It understands one SELECT from that table, and gives no type where it is unsure.
 */
final class RecordedView {
  /** The aggregates that return one of their values. */
  static final Set<String> PICKS =
      Set.of("min", "max", "first", "last", "first_not_null", "last_not_null");

  /** The arguments of FILL that bring no other values. */
  static final Set<String> PLAIN_FILLS = Set.of("null", "prev", "none");

  private static final Pattern IN_UTC =
      Pattern.compile(
          ".* sample by (\\d*)([a-zA-Z])(?: align to calendar)?",
          Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  /**
   * The column of the base that an item of the select list passes on.
   *
   * @param column in lower case
   * @param isKey whether the item is the column itself, and not an aggregate of it
   */
  private record Source(String column, boolean isKey) {}

  private RecordedView() {}

  /**
   * The types of a view's columns, by its own names for them.
   *
   * @param recorded the types of the base table
   */
  static Map<String, RecordedType> types(
      TableDescription view,
      String query,
      TableDescription base,
      Map<String, RecordedType> recorded) {
    List<SqlToken> tokens = SqlLexer.SERVER.code(query);
    String text = tokens.stream().map(SqlToken::text).collect(Collectors.joining(" "));
    List<List<SqlToken>> items = mayBringOtherValues(tokens) ? List.of() : items(tokens);
    List<String> columns = List.copyOf(view.columns().keySet());
    Map<String, RecordedType> types = new LinkedHashMap<>();
    for (int i = 0; items.size() == columns.size() && i < items.size(); i++) {
      Source source = sourceOf(items.get(i));
      if (source != null) {
        String column = columns.get(i);
        recorded.forEach((name, type) -> {
          boolean rounded = source.isKey && base.designated().equals(Optional.of(name));
          if (Names.fold(name).equals(source.column)
              && base.columns().get(name).equals(view.columns().get(column))
              && (!rounded || survivesRounding(type, text))) {
            types.put(column, type);
          }
        });
      }
    }
    return types;
  }

  /** A day stays one if its bucket begins at midnight in UTC. */
  static boolean survivesRounding(RecordedType type, String query) {
    Matcher bucket = IN_UTC.matcher(query);
    if (!type.isDate() || !bucket.matches()) {
      return !type.isDate();
    }
    return "dwMy".contains(bucket.group(2)) || bucket.group(1).matches("|[123468]|12|24");
  }

  private static boolean mayBringOtherValues(List<SqlToken> query) {
    for (int i = 0; i < query.size(); i++) {
      String word = at(query, i);
      boolean fills =
          word.equals("fill")
              && !(PLAIN_FILLS.contains(at(query, i + 2)) && at(query, i + 3).equals(")"));
      if (fills || word.equals("union") || word.equals("join")) {
        return true;
      }
    }
    return false;
  }

  /** The select list, split at its commas; empty unless the query selects from one table. */
  private static List<List<SqlToken>> items(List<SqlToken> query) {
    List<List<SqlToken>> items = new ArrayList<>();
    int start = 1;
    int depth = 0;
    for (int i = start; at(query, 0).equals("select") && i < query.size(); i++) {
      SqlToken token = query.get(i);
      depth += token.is("(") || token.is("[") ? 1 : token.is(")") || token.is("]") ? -1 : 0;
      if (depth == 0 && (token.is(",") || token.is("from"))) {
        items.add(query.subList(start, i));
        start = i + 1;
        if (token.is("from")) {
          return isOneTable(query.subList(start, query.size())) ? items : List.of();
        }
      }
    }
    return List.of();
  }

  /**
   * Whether the tokens after FROM are a table's name and at most an alias, up to the next clause.
   */
  private static boolean isOneTable(List<SqlToken> from) {
    int end = 0;
    while (end < from.size() && !at(from, end).equals("where") && !at(from, end + 1).equals("by")) {
      end++;
    }
    return end > 0 && isName(from.get(0)) && isAliasOrEmpty(from.subList(1, end));
  }

  /** Returns null for any other expression than a column, or one of {@link #PICKS} of a column. */
  private static Source sourceOf(List<SqlToken> item) {
    boolean isKey = !(PICKS.contains(at(item, 0)) && at(item, 1).equals("("));
    int name = isKey ? 0 : 2;
    if (at(item, name + 1).equals(".")) {
      name += 2; // the query has one table, so any qualifier names it
    }
    // Single quotes make a literal, also after the name of a type, as in timestamp '2026-01-05'.
    if (name >= item.size()
        || at(item, name).startsWith("'")
        || at(item, name + 1).startsWith("'")) {
      return null;
    }
    boolean endsThere = isKey || at(item, name + 1).equals(")");
    return endsThere && isAliasOrEmpty(item.subList(name + (isKey ? 1 : 2), item.size()))
        ? new Source(Names.fold(item.get(name).unquoted()), isKey)
        : null;
  }

  private static boolean isAliasOrEmpty(List<SqlToken> tokens) {
    int name = at(tokens, 0).equals("as") ? 1 : 0;
    return tokens.isEmpty() || tokens.size() == name + 1 && isName(tokens.get(name));
  }

  private static boolean isName(SqlToken token) {
    return token.kind() == Kind.WORD || token.kind() == Kind.QUOTED;
  }

  /** A token in lower case; empty after the last. */
  private static String at(List<SqlToken> tokens, int index) {
    return index < tokens.size() ? Names.fold(tokens.get(index).text()) : "";
  }
}
