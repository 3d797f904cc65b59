package org.questdbsf.net.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.lexer.SqlLexer;
import org.questdbsf.lexer.SqlToken;
import org.questdbsf.net.Owner;

/**
 * A statement as it is sent. One that creates a table, a view or a column ends with {@code OWNED
 * BY} if {@code owned_by} is set. {@link SqlOverHttp} and {@link SqlOnce} pass every statement
 * through this class, so no caller writes the clause.
 *
 * <p>A statement that names an owner keeps it. {@code CREATE OR REPLACE VIEW} gets none, because
 * the server rejects the clause if the view exists.
 *
 * @param sql the text to send; the positions of the original's words are unchanged
 * @param clauseAt where the added clause begins; -1 if none was added
 */
record OwnedBy(String sql, int clauseAt) {
  /** Spares queries, which may be long, the work of the lexer. */
  private static final Pattern MAY_CREATE = Pattern.compile("(?i)\\s*+(CREATE|ALTER|/\\*|--)");

  /** Matches the {@link #outline} of a statement. The column may follow ADD without COLUMN. */
  private static final Pattern CREATES =
      Pattern.compile(
          "(?i)CREATE ((ATOMIC |BATCH \\S+ (o3MaxLag \\S+ )?)?TABLE|(MATERIALIZED |LIVE )?VIEW) "
              + "|ALTER TABLE \\S+ (\\S \\S+ )?ADD ");

  private static final Pattern HAS_OWNER = Pattern.compile("(?i) OWNED BY ");

  static OwnedBy of(String sql, Optional<Owner> owner) {
    if (owner.isEmpty() || !MAY_CREATE.matcher(sql).lookingAt()) {
      return new OwnedBy(sql, -1);
    }
    List<SqlToken> outer = outsideParentheses(sql);
    String outline = outline(outer);
    if (!CREATES.matcher(outline).lookingAt() || HAS_OWNER.matcher(outline).find()) {
      return new OwnedBy(sql, -1);
    }
    StringBuilder text =
        new StringBuilder(sql).delete(outer.get(outer.size() - 1).end(), sql.length());
    encloseQuery(text, outer);
    return new OwnedBy(text + " OWNED BY " + owner.get().quoted(), text.length());
  }

  /** Includes the outermost parentheses, but no semicolon at the end. */
  private static List<SqlToken> outsideParentheses(String sql) {
    List<SqlToken> outer = new ArrayList<>();
    int depth = 0;
    for (SqlToken token : SqlLexer.SERVER.code(sql)) {
      depth -= token.is(")") ? 1 : 0;
      if (depth == 0) {
        outer.add(token);
      }
      depth += token.is("(") ? 1 : 0;
    }
    while (!outer.isEmpty() && outer.get(outer.size() - 1).is(";")) {
      outer.remove(outer.size() - 1);
    }
    return depth == 0 ? outer : List.of(); // the server explains an unbalanced statement
  }

  /** The tokens between single blanks, and without the text in quotes. */
  private static String outline(List<SqlToken> tokens) {
    return tokens.stream()
        .map(token -> token.kind() == SqlToken.Kind.QUOTED ? "''" : token.text())
        .collect(Collectors.joining(" "));
  }

  /** A clause can follow a view's query only if that is in parentheses. */
  private static void encloseQuery(StringBuilder text, List<SqlToken> outer) {
    for (int i = 0; i + 1 < outer.size(); i++) {
      if (outer.get(i).is("AS")) {
        int at = outer.get(i).end();
        if (!outer.get(i + 1).is("(")) {
          text.replace(at, Character.isWhitespace(text.charAt(at)) ? at + 1 : at, "(").append(')');
        }
        return;
      }
    }
  }

  /** Notes in a failure that the added clause has caused it, if that is so. */
  SqlFailure explain(SqlFailure failure) {
    failure.isOfOwner |= clauseAt >= 0 && failure.position() >= clauseAt;
    return failure;
  }
}
