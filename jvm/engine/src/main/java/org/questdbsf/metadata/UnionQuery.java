package org.questdbsf.metadata;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import org.questdbsf.net.Endpoint;
import org.questdbsf.net.sql.SqlFailure;
import org.questdbsf.net.sql.SqlOverHttp;

/**
 * Asks many questions in one request. A question is a query without its leading SELECT, and has two
 * texts and a boolean as its columns.
 */
final class UnionQuery {
  /**
   * Fits the request line that nginx takes by default, and the depth that a server allows a union.
   */
  static final int MAX_BYTES = 7500;

  record Row(String name, String value, boolean flag) {}

  private UnionQuery() {}

  /** What a question adds to the URL. */
  static int bytes(String question) {
    return URLEncoder.encode(" UNION ALL SELECT 00," + question, StandardCharsets.UTF_8).length();
  }

  /** Returns the rows of one question. */
  static List<Row> run(SqlOverHttp sql, Endpoint host, String question)
      throws SqlFailure, InterruptedException {
    return run(sql, host, List.of(question), false).get(question);
  }

  /** Returns the rows of each question. */
  static Map<String, List<Row>> run(
      SqlOverHttp sql, Endpoint host, List<String> questions, boolean aside)
      throws SqlFailure, InterruptedException {
    Map<String, List<Row>> answers = new HashMap<>();
    StringJoiner union = new StringJoiner(" UNION ALL ");
    for (int i = 0; i < questions.size(); i++) {
      if (answers.putIfAbsent(questions.get(i), new ArrayList<>()) == null) {
        union.add("SELECT " + i + "," + questions.get(i));
      }
    }
    for (List<Object> row : sql.lookUp(host, union.toString(), aside).rows()) {
      answers
          .get(questions.get(((Long) row.get(0)).intValue()))
          .add(new Row((String) row.get(1), (String) row.get(2), (Boolean) row.get(3)));
    }
    return answers;
  }
}
