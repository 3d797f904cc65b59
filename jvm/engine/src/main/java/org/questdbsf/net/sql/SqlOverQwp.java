package org.questdbsf.net.sql;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.questdbsf.net.sql.QwpStatement.Answer;
import org.questdbsf.net.sql.SqlFailure.Source;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.result.ResultSchema;

/**
 * Answers a statement that is too long for a URL as {@code /exec} would.
 *
 * <p>A query without rows is how callers ask for columns, and QWP says too little about them. It
 * omits a decimal's precision and an array's dimensions, sends STRING as VARCHAR, and refuses a
 * whole result for one small decimal. The function {@code typeOf} knows neither decimals nor
 * arrays. But the server names the exact types of the arguments when it refuses an unknown
 * function, so this class calls one. That needs no right to write and reads no row.
 */
final class SqlOverQwp {
  /** The server logs the refusal, so the name explains it. */
  private static final String UNKNOWN_FUNCTION = "questdb_sf_asks_for_types";

  private static final Pattern ARGUMENTS = Pattern.compile(UNKNOWN_FUNCTION + "\\((.*)\\)$");
  private static final Pattern BETWEEN_TYPES = Pattern.compile(",(?!\\d)");
  private static final Pattern COLUMN_COUNT = Pattern.compile("out of range \\[max=(\\d{1,6})]");
  private static final String UNSENDABLE = "unsupported column type";

  private final QwpStatement server;

  SqlOverQwp(QwpStatement server) {
    this.server = server;
  }

  SqlResult query(String sql) throws SqlFailure, InterruptedException {
    Answer answer;
    try {
      answer = server.run(sql);
    } catch (SqlFailure e) {
      if (!isUnsendable(e) || !sql.endsWith(" LIMIT 0")) {
        throw e;
      }
      answer = new Answer(sendableSchema(sql), List.of(), 0);
    }
    ResultSchema schema = answer.schema();
    List<String> types =
        answer.rows().isEmpty()
            ? exactTypes(sql, schema)
            : schema.types().stream().map(SqlOverQwp::name).toList();
    return new SqlResult(schema.names(), types, answer.rows());
  }

  /**
   * The columns of a query, with text in place of the types that QWP cannot send. A union keeps the
   * names of its first part. With null it turns decimals into text, and with a geohash also
   * INTERVAL, LONG128 and NULL, but then it refuses BINARY.
   */
  private ResultSchema sendableSchema(String sql) throws SqlFailure, InterruptedException {
    String all = "SELECT * FROM (" + sql + ")";
    int count = Integer.parseInt(refusal(all + " ORDER BY 1000000", COLUMN_COUNT));
    try {
      return union(all, count, "null");
    } catch (SqlFailure e) {
      if (!isUnsendable(e)) {
        throw e;
      }
      return union(all, count, "#u");
    }
  }

  private ResultSchema union(String query, int count, String value)
      throws SqlFailure, InterruptedException {
    String list =
        IntStream.range(0, count).mapToObj(i -> value + " c" + i).collect(Collectors.joining(","));
    return server.run(query + " UNION ALL SELECT " + list + " FROM long_sequence(0)").schema();
  }

  private List<String> exactTypes(String sql, ResultSchema schema)
      throws SqlFailure, InterruptedException {
    List<String> types = new ArrayList<>(schema.types().stream().map(SqlOverQwp::name).toList());
    List<Integer> vague =
        IntStream.range(0, types.size())
            .filter(i -> isVague(schema.types().get(i)))
            .boxed()
            .toList();
    if (!vague.isEmpty()) {
      List<String> arguments = new ArrayList<>();
      for (int i : vague) {
        arguments.add(quoted(schema.names().get(i)));
      }
      String call =
          "SELECT %s(%s) FROM (%s)".formatted(UNKNOWN_FUNCTION, String.join(",", arguments), sql);
      String[] exact = BETWEEN_TYPES.split(refusal(call, ARGUMENTS), -1);
      if (exact.length != vague.size()) {
        throw untyped("the server named %s types, not %s".formatted(exact.length, vague.size()));
      }
      for (int i = 0; i < exact.length; i++) {
        types.set(vague.get(i), exact[i].equals("NULL") ? "STRING" : exact[i]); // as /exec does
      }
    }
    return List.copyOf(types);
  }

  /** Runs a statement that the server must refuse, and returns a part of the reason. */
  private String refusal(String sql, Pattern part) throws SqlFailure, InterruptedException {
    try {
      server.run(sql);
    } catch (SqlFailure e) {
      Matcher found = part.matcher(e.rawText());
      if (e.isStatementError() && found.find()) {
        return found.group(1);
      }
      throw e;
    }
    throw untyped("the server did not name them");
  }

  private static String quoted(String column) throws SqlFailure {
    if (column.chars().anyMatch(c -> c == '"' || c == '.' || Character.isISOControl(c))) {
      throw untyped("a column's name has a dot, a quote or a control character; rename it with AS");
    }
    return '"' + column + '"';
  }

  private static SqlFailure untyped(String reason) {
    String message = "the column types of a long query are unknown: " + reason;
    return new SqlFailure(Source.QUESTDB, 400, message, message, message);
  }

  private static boolean isUnsendable(SqlFailure e) {
    return e.isStatementError() && e.rawText().contains(UNSENDABLE);
  }

  private static boolean isVague(QwpType type) {
    return switch (type) {
      case VARCHAR, GEOHASH, DOUBLE_ARRAY, LONG_ARRAY, DECIMAL64, DECIMAL128, DECIMAL256 -> true;
      default -> false;
    };
  }

  static String name(QwpType type) {
    return switch (type) {
      case TIMESTAMP_NANOS -> "TIMESTAMP_NS";
      case IPV4 -> "IPv4";
      default -> type.name();
    };
  }
}
