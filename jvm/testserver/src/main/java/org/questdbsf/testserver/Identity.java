package org.questdbsf.testserver;

import java.util.List;
import org.questdbsf.lexer.SqlLexer;
import org.questdbsf.lexer.SqlToken;

/**
 * What a port says that it is. All ports share one embedded QuestDB, which computes {@code build()}
 * only once, so the name is put into statements and replies on their way.
 *
 * @param name the product
 * @param version its release
 */
record Identity(String name, String version) {
  /** What a QuestDB says whose jar has no manifest. */
  static final Identity UNTOLD = new Identity("unknown", "[DEVELOPMENT]");

  /** Replaces each call of {@code build()} with its value. Only a lone call keeps its heading. */
  String inStatement(String sql) {
    String value =
        "cast('Build Information: %s %s, JDK %s, Commit Hash imitated' AS STRING)%s"
            .formatted(
                name,
                version,
                Runtime.version().feature(),
                sql.matches("(?i)\\s*select\\s+build\\(\\)[\\s;]*") ? " \"build()\"" : "");
    List<SqlToken> code = SqlLexer.SERVER.code(sql);
    StringBuilder told = new StringBuilder();
    int copied = 0;
    for (int i = 0; i + 2 < code.size(); i++) {
      if (code.get(i).is("build") && code.get(i + 1).is("(") && code.get(i + 2).is(")")) {
        told.append(sql, copied, code.get(i).start()).append(value);
        copied = code.get(i + 2).end();
      }
    }
    return told.append(sql, copied, sql.length()).toString();
  }

  /** Replaces the version in the reply to {@code /settings}. */
  String inSettings(String json) {
    return json.replaceFirst("(?<=\"release\\.version\":\")[^\"]*+", version);
  }
}
