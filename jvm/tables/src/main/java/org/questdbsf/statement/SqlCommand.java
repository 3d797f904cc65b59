package org.questdbsf.statement;

import java.io.IOException;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.SfException;
import org.questdbsf.net.JsonString;
import org.questdbsf.net.sql.JsonReader;
import org.questdbsf.runtime.EngineContext;

/**
 * Runs a statement on the server in {@code QDB_CLIENT_CONF}. Standard input has the statement as a
 * JSON string. The last line of the output is {@code {"columns": [{"name", "type"}], "rows": [[]]}}
 * or {@code {"error": {"code", "message"}}}.
 */
public final class SqlCommand {
  private SqlCommand() {}

  /** Runs the statement. The output has the outcome, and the exit status does not. */
  public static void main(String[] args) throws IOException, JsonReader.MalformedJsonException {
    String sql =
        (String) JsonReader.read(new String(System.in.readAllBytes(), StandardCharsets.UTF_8));
    String report;
    try {
      report = json(StatementRun.run(sql, SenderConfig.fromEnvironment(), EngineContext.shared()));
    } catch (SfException e) {
      report =
          "{\"error\":{\"code\":\"%s\",\"message\":%s}}"
              .formatted(e.code(), JsonString.quote(e.detail()));
    }
    new PrintStream(System.out, true, StandardCharsets.UTF_8).println(report);
    System.exit(0);
  }

  private static String json(StatementResult result) {
    List<String> columns = new ArrayList<>();
    List<DateTimeFormatter> formats = new ArrayList<>();
    for (int i = 0; i < result.columns().size(); i++) {
      String type = result.types().get(i);
      columns.add(
          "{\"name\":%s,\"type\":%s}"
              .formatted(JsonString.quote(result.columns().get(i)), JsonString.quote(type)));
      int digits = type.equals("DATE") ? 3 : type.equals("TIMESTAMP") ? 6 : 9;
      formats.add(new DateTimeFormatterBuilder().appendInstant(digits).toFormatter(Locale.ROOT));
    }
    List<String> rows = new ArrayList<>();
    for (List<Object> row : result.rows()) {
      List<String> cells = new ArrayList<>();
      for (int i = 0; i < row.size(); i++) {
        cells.add(json(row.get(i), formats.get(i)));
      }
      rows.add("[" + String.join(",", cells) + "]");
    }
    return "{\"columns\":[%s],\"rows\":[%s]}"
        .formatted(String.join(",", columns), String.join(",", rows));
  }

  private static String json(Object value, DateTimeFormatter format) {
    if (value instanceof List<?> list) {
      return list.stream().map(one -> json(one, format)).collect(Collectors.joining(",", "[", "]"));
    } else if (value instanceof Instant instant) {
      return JsonString.quote(format.format(instant));
    } else if (value instanceof BigDecimal decimal) {
      return JsonString.quote(decimal.toPlainString()); // JSON readers would round a number
    }
    return value instanceof String text ? JsonString.quote(text) : String.valueOf(value);
  }
}
