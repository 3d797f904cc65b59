package org.questdbsf.sqltext;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.questdbsf.lexer.SqlLexer;
import org.questdbsf.lexer.SqlToken;
import org.questdbsf.qwp.Names;

/**
 * The query of a live view: {@code SELECT ... FROM table [alias] [WHERE ...] [WINDOW ...]}. QuestDB
 * allows no join and no subquery there, and cannot run an anchored window outside a view.
 */
public final class WindowQuery {
  /** A word after one of these is an alias, a type, a window, the table or a keyword. */
  private static final Set<String> BEFORE_OTHER_NAME = Set.of("as", "over", "window", "from", ")");

  private static final Set<String> AFTER_FILTER = Set.of("window", "order", ";");
  private static final Set<String> AFTER_KEYS = Set.of("order", "rows", "range", "anchor");

  private final String text;
  private final List<SqlToken> tokens;

  public WindowQuery(String text) {
    this.text = text;
    this.tokens = SqlLexer.SERVER.code(text);
  }

  /** Whether it may read a column. A quoted text with the column's name counts too. */
  public boolean mayRead(String column) {
    return IntStream.range(0, tokens.size())
        .filter(i -> NamesInQuery.plain(at(i)).equals(Names.fold(column)))
        .anyMatch(i -> !BEFORE_OTHER_NAME.contains(at(i - 1)) && !at(i + 1).matches("[(.]"));
  }

  /** Whether a window's frame is a number of rows. */
  public boolean countsRows() {
    return IntStream.range(0, tokens.size()).anyMatch(i -> at(i).equals("rows"));
  }

  /** The SQL after each PARTITION BY. */
  public List<String> keys() {
    List<String> lists = new ArrayList<>();
    for (int i = 0; i < tokens.size(); i++) {
      if (at(i).equals("partition") && at(i + 1).equals("by")) {
        lists.add(text(i + 2, find(i + 2, AFTER_KEYS)));
      }
    }
    return lists.stream().distinct().toList();
  }

  /** The SQL after FROM that applies the view's filter to a query in place of its table. */
  public String filtering(String query) {
    int from = find(0, Set.of("from"));
    int end = find(from, AFTER_FILTER);
    int where = Math.min(find(from, Set.of("where")), end);
    String alias = tokens.get(where - 1).text(); // the table's name if it has no alias
    return "(%s) %s%s"
        .formatted(
            query,
            alias.startsWith("'") ? alias.replace('\'', '"') : alias,
            where < end ? " " + text(where, end) : "");
  }

  /** The index of the first of these words outside parentheses, or of the end of this level. */
  private int find(int start, Set<String> words) {
    int depth = 0;
    for (int i = start; i < tokens.size(); i++) {
      depth += at(i).equals("(") ? 1 : at(i).equals(")") ? -1 : 0;
      if (depth < 0 || (depth == 0 && words.contains(at(i)))) {
        return i;
      }
    }
    return tokens.size();
  }

  private String text(int first, int end) {
    return text.substring(tokens.get(first).start(), tokens.get(end - 1).end());
  }

  private String at(int index) {
    return index >= 0 && index < tokens.size() ? Names.fold(tokens.get(index).text()) : ";";
  }
}
