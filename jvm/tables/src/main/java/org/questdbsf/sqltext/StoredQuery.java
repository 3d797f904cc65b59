package org.questdbsf.sqltext;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.questdbsf.lexer.SqlLexer;

/**
 * The query of a view. The server has accepted it, so unlike {@link QueryText}, this rejects
 * nothing.
 *
 * @param tokens in lower case, without blanks and comments
 */
public record StoredQuery(List<String> tokens) {
  private static final Set<String> AFTER_TABLES =
      Set.of("select", "with", "declare", "where", "on", "by");

  /** An open parenthesis, and the name that a WITH clause gives its contents, or null. */
  private record Parenthesis(boolean isAmongTables, String alias) {}

  /** Splits a text into tokens. A comment that is left open ends with the text. */
  public static StoredQuery of(String text) {
    return new StoredQuery(
        NamesInQuery.folded(NamesInQuery.withDottedNames(SqlLexer.SERVER.tokens(text))));
  }

  /** Includes doubtful names, as {@link NamesInQuery} does. */
  public List<String> possibleTables() {
    return NamesInQuery.in(tokens);
  }

  /** The tables and views that it reads, in lower case, without any column, text or alias. */
  public List<String> tables() {
    Set<String> tables = new LinkedHashSet<>();
    Set<String> aliases = new HashSet<>();
    Deque<Parenthesis> open = new ArrayDeque<>();
    boolean amongTables = false;
    boolean tableFollows = true;
    for (int i = 0; i < tokens.size(); i++) {
      String token = tokens.get(i);
      if (token.equals("(")) {
        boolean isNamed = at(i - 1).equals("as");
        open.push(new Parenthesis(amongTables, isNamed ? NamesInQuery.plain(at(i - 2)) : null));
        tableFollows |= isNamed;
        amongTables = false;
      } else if (token.equals(")") && !open.isEmpty()) {
        aliases.add(open.peek().alias);
        amongTables = open.pop().isAmongTables;
        tableFollows = false;
      } else if (NamesInQuery.BEFORE_TABLE.contains(token) || AFTER_TABLES.contains(token)) {
        amongTables = !AFTER_TABLES.contains(token) && !at(i - 3).equals("extract");
        tableFollows = amongTables;
      } else if (!token.endsWith(".") && !at(i + 1).equals(".")) { // those name the schema
        String name = NamesInQuery.plain(token);
        if (tableFollows && NamesInQuery.isName(token) && !aliases.contains(name)) {
          tables.add(name);
        }
        tableFollows = amongTables && token.equals(",");
      }
    }
    return List.copyOf(tables);
  }

  private String at(int index) {
    return index >= 0 && index < tokens.size() ? tokens.get(index) : ";";
  }
}
