package org.questdbsf.metadata;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.lexer.SqlLexer;
import org.questdbsf.lexer.SqlToken;
import org.questdbsf.lexer.SqlToken.Kind;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.qwp.Names;

/**
 * Traces the columns of a query to the stored columns whose values they pass through. It follows
 * aliases, joins, subqueries, WITH and set operations. It takes only queries that the server has
 * accepted, and gives no origin where it is unsure.
 */
final class QueryLineage {
  /** Guards the stack against a deeply nested text. */
  private static final int MAX_DEPTH = 64;

  private static final Set<String> SET_OPERATORS = Set.of("union", "except", "intersect");
  private static final Set<String> CLAUSES =
      Set.of("where", "latest", "sample", "group", "order", "limit", "window");

  /** The words after a table that are not its alias, apart from {@link #CLAUSES}. */
  private static final Set<String> JOIN_WORDS =
      Set.of(
          "join inner left right full outer cross asof lt splice horizon on timestamp tolerance"
              .split(" "));

  /**
   * A column of a table or of a query's result.
   *
   * @param name in lower case; empty if the server makes one up
   * @param serverType that of the stored column; null without a recorded type
   * @param type null if none applies
   * @param designated whether SAMPLE BY would round it
   */
  record Column(String name, String serverType, RecordedType type, boolean designated) {
    static Column plain(String name) {
      return new Column(name, null, null, false);
    }

    Column as(String alias) {
      return new Column(alias, serverType, type, designated);
    }
  }

  /** Finds the columns of a table or a view by its lower-case name; none if they are unknown. */
  interface Tables {
    List<Column> columnsOf(String name) throws SqlFailure, InterruptedException;
  }

  /** A token, or an opening parenthesis with its contents. */
  private record Node(SqlToken token, List<Node> inner) {}

  /** A table or a subquery after FROM. It has no columns if they are unknown. */
  private record Source(String alias, List<Column> columns) {}

  private final Tables tables;

  /** The queries of the enclosing WITH clauses. */
  private final Map<String, List<Column>> named;

  private QueryLineage(Tables tables, Map<String, List<Column>> named) {
    this.tables = tables;
    this.named = new HashMap<>(named);
  }

  /** The columns of the query's result, in their order; none if their positions are unknown. */
  static List<Column> of(String query, Tables tables) throws SqlFailure, InterruptedException {
    List<SqlToken> tokens = new ArrayList<>(SqlLexer.SERVER.code(query));
    tokens.removeIf(token -> token.is(";"));
    int depth = 0;
    for (SqlToken token : tokens) {
      depth += opens(token) ? 1 : closes(token) ? -1 : 0;
      if (depth > MAX_DEPTH) {
        return List.of();
      }
    }
    return new QueryLineage(tables, Map.of()).query(nested(tokens.iterator()));
  }

  private static boolean opens(SqlToken token) {
    return token.is("(") || token.is("[");
  }

  private static boolean closes(SqlToken token) {
    return token.is(")") || token.is("]");
  }

  private static List<Node> nested(Iterator<SqlToken> tokens) {
    List<Node> nodes = new ArrayList<>();
    while (tokens.hasNext()) {
      SqlToken token = tokens.next();
      if (closes(token)) {
        break;
      }
      nodes.add(new Node(token, opens(token) ? nested(tokens) : List.of()));
    }
    return nodes;
  }

  private List<Column> query(List<Node> query) throws SqlFailure, InterruptedException {
    int start = word(query, 0).equals("declare") ? find(query, 0, Set.of("select", "with")) : 0;
    if (word(query, start).equals("with")) {
      do {
        if (!word(query, start + 3).equals("(")) {
          return List.of();
        }
        named.put(name(query, start + 1), subquery(query.get(start + 3)));
        start += 4;
      } while (word(query, start).equals(","));
    }
    int end = find(query, start, SET_OPERATORS);
    List<Column> columns = select(query.subList(start, end));
    while (end < query.size()) {
      start = end + (word(query, end + 1).equals("all") ? 2 : 1);
      end = find(query, start, SET_OPERATORS);
      columns = common(columns, select(query.subList(start, end)));
    }
    return columns;
  }

  private List<Column> subquery(Node parentheses) throws SqlFailure, InterruptedException {
    return new QueryLineage(tables, named).query(parentheses.inner);
  }

  /** A column of a union keeps a type only if both sides have it. */
  private static List<Column> common(List<Column> first, List<Column> second) {
    return IntStream.range(0, first.size())
        .mapToObj(i ->
            i < second.size()
                    && first.get(i).type != null
                    && first.get(i).type.equals(second.get(i).type)
                ? first.get(i)
                : Column.plain(first.get(i).name))
        .toList();
  }

  /** QuestDB lets a query omit {@code SELECT * FROM}. */
  private List<Column> select(List<Node> select) throws SqlFailure, InterruptedException {
    boolean hasList = word(select, 0).equals("select");
    int from = hasList ? find(select, 0, Set.of("from")) : -1;
    if (from == select.size() || find(select, from + 1, Set.of("pivot")) < select.size()) {
      return List.of();
    }
    List<Node> rest = select.subList(from + 1, select.size());
    List<Source> sources = sources(rest);
    if (!hasList) {
      return all(sources, rest);
    }
    List<Column> columns = new ArrayList<>();
    List<Node> list = select.subList(0, from);
    for (int start = word(list, 1).equals("distinct") ? 2 : 1; start < list.size(); ) {
      int end = find(list, start, Set.of(","));
      List<Column> found = item(list.subList(start, end), sources, rest);
      if (found.isEmpty()) {
        return List.of();
      }
      columns.addAll(found);
      start = end + 1;
    }
    return columns;
  }

  /** Takes what follows FROM. */
  private List<Source> sources(List<Node> rest) throws SqlFailure, InterruptedException {
    int end = 0;
    while (end < rest.size() && !endsSources(rest, end)) {
      end++;
    }
    List<Node> from = rest.subList(0, end);
    List<Source> sources = new ArrayList<>();
    for (int at = 0; at < end; at = find(from, at, Set.of("join", ",")) + 1) {
      sources.add(source(from.subList(at, end)));
    }
    return sources;
  }

  private static boolean endsSources(List<Node> rest, int at) {
    return at > 0 && CLAUSES.contains(word(rest, at)) && !word(rest, at + 1).equals("join");
  }

  private Source source(List<Node> nodes) throws SqlFailure, InterruptedException {
    String table = name(nodes, 0);
    int next = 1;
    for (; word(nodes, next).equals("."); next += 2) {
      table = (table.equals("public") ? "" : table + ".") + name(nodes, next + 1);
    }
    List<Column> columns;
    if (word(nodes, 0).equals("(")) {
      columns = subquery(nodes.get(0));
    } else if (word(nodes, next).equals("(")) { // a function
      columns = List.of();
      next++;
    } else if (table.isEmpty()) {
      columns = List.of();
    } else {
      columns = named.containsKey(table) ? named.get(table) : tables.columnsOf(table);
    }
    next += word(nodes, next).equals("as") ? 1 : 0;
    String word = word(nodes, next);
    boolean hasAlias =
        !name(nodes, next).isEmpty() && !JOIN_WORDS.contains(word) && !CLAUSES.contains(word);
    int choice = next + (hasAlias ? 1 : 0);
    if (word(nodes, choice).equals("timestamp") && word(nodes, choice + 1).equals("(")) {
      String time = name(nodes.get(choice + 1).inner, 0);
      columns =
          columns.stream()
              .map(one -> new Column(one.name, one.serverType, one.type, one.name.equals(time)))
              .toList();
    }
    return new Source(hasAlias ? name(nodes, next) : table, columns);
  }

  /** The columns of one entry of a select list; none if their number is unknown. */
  private static List<Column> item(List<Node> item, List<Source> sources, List<Node> rest) {
    int length = referenceLength(item);
    if (word(item, length - 1).equals("*") && item.size() == length) {
      return all(qualified(item, sources), rest);
    }
    boolean picks = RecordedView.PICKS.contains(word(item, 0)) && word(item, 1).equals("(");
    List<Node> reference = picks ? item.get(1).inner : item;
    int after = picks ? 2 : length;
    int alias = word(item, after).equals("as") ? after + 1 : after;
    // Single quotes make a literal, also after the name of a type, as in timestamp '2026-01-05'.
    boolean hasAlias = item.size() == alias + 1 && !word(item, after).startsWith("'");
    String column = name(reference, referenceLength(reference) - 1);
    if ((item.size() != after && !hasAlias)
        || word(reference, 0).startsWith("'")
        || (picks && (reference.size() != referenceLength(reference) || fillsValues(rest)))) {
      return List.of(Column.plain(""));
    }
    Column found =
        qualified(reference, sources).stream()
            .flatMap(source -> source.columns.stream())
            .filter(one -> !column.isEmpty() && one.name.equals(column))
            .findFirst()
            .orElse(Column.plain(column));
    String label = hasAlias ? name(item, alias) : picks ? word(item, 0) : column;
    return List.of((picks ? found : sampled(found, rest)).as(label));
  }

  /** The number of nodes in {@code column} or {@code table.column}. */
  private static int referenceLength(List<Node> reference) {
    return word(reference, 1).equals(".") ? 3 : 1;
  }

  /** The sources that a reference may mean. */
  private static List<Source> qualified(List<Node> reference, List<Source> sources) {
    return referenceLength(reference) == 1
        ? sources
        : sources.stream().filter(source -> source.alias.equals(name(reference, 0))).toList();
  }

  private static List<Column> all(List<Source> sources, List<Node> rest) {
    return sources.stream().anyMatch(source -> source.columns.isEmpty())
        ? List.of()
        : sources.stream()
            .flatMap(source -> source.columns.stream())
            .map(column -> sampled(column, rest))
            .toList();
  }

  /** The column after any SAMPLE BY. */
  private static Column sampled(Column column, List<Node> rest) {
    int start = find(rest, 0, Set.of("sample"));
    if (column.type == null || !column.designated || !word(rest, start + 1).equals("by")) {
      return column;
    }
    String clause =
        IntStream.range(start, find(rest, start, Set.of("order", "limit")))
            .mapToObj(i -> " " + rest.get(i).token.text())
            .filter(text -> !text.equalsIgnoreCase(" fill") && !text.equals(" ("))
            .collect(Collectors.joining());
    boolean fillsHours = // and so adds buckets that begin no day
        find(rest, start, Set.of("fill")) < rest.size()
            && !clause.matches("(?s) (?i:sample by) \\d*[dwMy]\\b.*");
    return RecordedView.survivesRounding(column.type, clause)
            && !(fillsHours && column.type.isDate())
        ? column
        : Column.plain(column.name);
  }

  /** Whether FILL gives the aggregates values that no row has. */
  private static boolean fillsValues(List<Node> rest) {
    int fill = find(rest, 0, Set.of("fill"));
    return word(rest, fill + 1).equals("(")
        && !rest.get(fill + 1).inner.stream()
            .map(node -> Names.fold(node.token.text()))
            .allMatch(word -> word.equals(",") || RecordedView.PLAIN_FILLS.contains(word));
  }

  /** The index of the next of these words outside parentheses, or else the size. */
  private static int find(List<Node> nodes, int start, Set<String> words) {
    int at = start;
    while (at < nodes.size() && !words.contains(word(nodes, at))) {
      at++;
    }
    return at;
  }

  /** A token in lower case, with its quotes; empty after the last. */
  private static String word(List<Node> nodes, int at) {
    return at < nodes.size() ? Names.fold(nodes.get(at).token.text()) : "";
  }

  /** A name in lower case, without its quotes; empty for any other token. */
  private static String name(List<Node> nodes, int at) {
    SqlToken token = at < nodes.size() ? nodes.get(at).token : null;
    return token != null && (token.kind() == Kind.WORD || token.kind() == Kind.QUOTED)
        ? Names.fold(token.unquoted())
        : "";
  }
}
