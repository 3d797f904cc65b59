package org.questdbsf.statement;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.config.ValueType;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.error.Warning;
import org.questdbsf.net.JsonString;
import org.questdbsf.net.sql.JsonReader;
import org.questdbsf.runtime.EngineContext;

/**
 * Runs statements on the server in {@code QDB_CLIENT_CONF}. Input and output are lines of JSON.
 *
 * <p>The first line of input is {@code {"sql": TEXT, "several": BOOLEAN}}, and the answer is {@code
 * {"lines": [...]}}, the line of each statement in that text. Each further line of input runs the
 * next statement, and the end of the input ends the process, so none is sent after the caller has
 * gone. Its answer is {@code {"columns": [{"name", "type"}], "rows": [[]], "definitions": [TEXT]}},
 * after any number of {@code {"warning": TEXT}}. In place of any answer, {@code {"error": {"code",
 * "message"}}} ends the output.
 */
public final class SqlCommand {
  private static final String WAIT_FOR_WAL = "wait_for_wal";

  private SqlCommand() {}

  /** Runs the statements. The output has the outcome, and the exit status does not. */
  public static void main(String[] args)
      throws IOException, InterruptedException, JsonReader.MalformedJsonException {
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    Map<?, ?> request = (Map<?, ?>) JsonReader.read(in.readLine());
    try {
      run((String) request.get("sql"), (Boolean) request.get("several"), turnsOf(in), out);
    } catch (SfException e) {
      out.println(
          "{\"error\":{\"code\":\"%s\",\"message\":%s}}"
              .formatted(e.code(), JsonString.quote(e.detail())));
    }
    System.exit(0);
  }

  /** Gives a permit for each further line, and ends the process with the input. */
  private static Semaphore turnsOf(BufferedReader in) {
    Semaphore turns = new Semaphore(0);
    Thread reader =
        new Thread(
            () -> {
              try {
                in.lines().forEach(unused -> turns.release());
              } finally {
                Runtime.getRuntime().halt(0);
              }
            },
            "questdb-sf-input");
    reader.setDaemon(true);
    reader.start();
    return turns;
  }

  private static void run(String sql, boolean several, Semaphore turns, PrintStream out)
      throws InterruptedException {
    ConnectString settings = ConnectString.of(ConnectString.inEnvironment(), Set.of(WAIT_FOR_WAL));
    SenderConfig config = SenderConfig.of(settings.values());
    String waits = settings.extras().getOrDefault(WAIT_FOR_WAL, "on");
    boolean waitsForWal = (Boolean) ValueType.bool().parse(WAIT_FOR_WAL, waits);
    Consumer<Warning> warnings =
        warning ->
            out.println(
                "{\"warning\":%s,\"warning_code\":\"%s\"}"
                    .formatted(
                        JsonString.quote(Escaping.message(warning.message())), warning.code()));

    List<StatementText> all = several ? StatementText.allOf(sql) : List.of(new StatementText(sql));
    out.println("{\"lines\":" + StatementText.lines(all) + "}");
    for (StatementText statement : all) {
      turns.acquire();
      StatementResult result =
          StatementRun.run(statement, config, EngineContext.shared(), waitsForWal, warnings);
      out.println(
          "{%s,\"definitions\":%s}".formatted(table(result), definitions(statement, result)));
    }
  }

  /** The statements in the result of SHOW CREATE, as a JSON array. */
  private static List<String> definitions(StatementText statement, StatementResult result) {
    return statement.beginsWith("show", "create") && result.columns().size() == 1
        ? result.rows().stream()
            .map(row -> JsonString.quote(Definition.runnable(String.valueOf(row.get(0)))))
            .toList()
        : List.of();
  }

  private static String table(StatementResult result) {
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
    return "\"columns\":[%s],\"rows\":[%s]"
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
