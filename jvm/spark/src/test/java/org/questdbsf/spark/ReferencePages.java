package org.questdbsf.spark;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.ValueType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.driver.SinkException;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.SfMetric;

/**
 * {@code make reference}: generates {@code options.md}, {@code metrics.md}, {@code errors.md},
 * {@code api.txt} ({@link PublicApi}) and the Python tables ({@link PythonTables}) from the code. A
 * test fails if they are out of date.
 */
public final class ReferencePages {
  private static final String NOTE =
      "<!-- Made from the code by `make reference`: change it there. -->\n\n";
  private static final String METRICS_NOTE =
      "<!-- Made by `make reference`: the table is `SfMetric`; `DriverLedger` computes the values."
          + " -->\n\n";
  private static final List<SfOption> FIRST =
      List.of(
          SfOption.ADDR,
          SfOption.TABLE,
          SfOption.TIMESTAMP,
          SfOption.SYMBOLS,
          SfOption.CREATE_TABLE,
          SfOption.DEDUP_KEYS,
          SfOption.COMMIT_ON);
  private static final Map<SfOption, String> GROUPS = new LinkedHashMap<>();
  private static final Map<ErrorCode, String> ERROR_GROUPS = new LinkedHashMap<>();

  static {
    GROUPS.put(SfOption.CONNECT_STRING, "Where the rows go");
    GROUPS.put(SfOption.TABLE, "What is written");
    GROUPS.put(SfOption.CREATE_TABLE, "Tables");
    GROUPS.put(SfOption.COMMIT_ON, "Delivery");
    GROUPS.put(SfOption.ON_SCHEMA_ERROR, "Refusals");
    GROUPS.put(SfOption.INITIAL_CONNECT, "Connection");
    ERROR_GROUPS.put(ErrorCode.CONFIG_UNKNOWN_KEY, "Settings");
    ERROR_GROUPS.put(ErrorCode.NAME_INVALID, "Rows");
    ERROR_GROUPS.put(ErrorCode.SLOT_LOCKED, "Slots and disks");
    ERROR_GROUPS.put(ErrorCode.CONNECT_FAILED, "Servers");
    ERROR_GROUPS.put(ErrorCode.TABLE_MISSING, "Tables");
    ERROR_GROUPS.put(ErrorCode.SENDER_CLOSED, "Everything else");
  }

  private ReferencePages() {}

  /** Writes the pages into the repository that the one argument names. */
  public static void main(String[] args) throws IOException {
    for (Map.Entry<String, String> page : pages().entrySet()) {
      Files.writeString(Path.of(args[0], page.getKey()), page.getValue());
    }
  }

  /** Content by path in the repository. */
  static Map<String, String> pages() {
    Map<String, String> pages = new LinkedHashMap<>(PythonTables.files());
    pages.put("docs/options.md", options());
    pages.put("docs/metrics.md", metrics());
    pages.put("docs/errors.md", errors());
    pages.put("docs/api.txt", PublicApi.text());
    return pages;
  }

  private static String options() {
    StringBuilder page = new StringBuilder("# Options\n\n").append(NOTE);
    page.append(
        """
        Options of `format("questdb-sf")`. Each may also be a key of `connect_string`; the same
        option with two values is an error, and so is one that does not exist or has no effect
        beside the others. Case does not matter. Switches take on and off, or true and false.
        Sizes take bytes or a whole number with k, m, g or t (1024-based). Lists are separated by
        commas. Secrets take a literal, `${env:NAME}` or `${file:/path}`; the latter two are
        resolved at each connect, by the driver at the start and by executors, so that a changed
        file needs no restart.

        ## Start with these

        Most queries need no others. A stream also needs Spark's `checkpointLocation`.

        | option | what it does |
        |---|---|
        """);
    for (SfOption option : FIRST) {
      row(page, "[`" + option.key() + "`](#" + option.key() + ")", option.doc());
    }
    for (SfOption option : SfOption.values()) {
      if (GROUPS.containsKey(option)) {
        page.append("\n## ").append(GROUPS.get(option)).append('\n');
      }
      section(page, option);
    }
    page.append(
        """

        ## Keys of the plain `Sender`

        The engine can be used without Spark. A connect string for `Sender` has these keys;
        defaults differ in places from those of the sink.

        | key | value | default | what it does |
        |---|---|---|---|
        """);
    for (ConnectKey key : ConnectKey.values()) {
      String alias =
          key.aliases().stream().map(name -> ", `" + name + "`").reduce("", String::concat);
      String byDefault = key.defaultText(ConfigPreset.ENGINE);
      row(
          page,
          "`" + key.key() + "`" + alias,
          value(key.type()),
          byDefault == null ? "–" : "`" + byDefault + "`",
          key.doc());
    }
    return page.toString();
  }

  /** A heading for each option, so that pages and messages can link to it. */
  private static void section(StringBuilder page, SfOption option) {
    page.append("\n### `").append(option.key()).append("`\n\n");
    page.append("Value: ").append(value(option.type())).append('.');
    if (option.defaultValue() != null) {
      page.append(" Default: `").append(option.defaultValue()).append("`.");
    }
    String aliases =
        option.connectKey().stream()
            .flatMap(key -> key.aliases().stream())
            .map(name -> "`" + name + "`")
            .collect(Collectors.joining(", "));
    if (!aliases.isEmpty()) {
      page.append(" Other name: ").append(aliases).append('.');
    }
    page.append("\n\n").append(option.doc()).append(reach(option.where())).append('\n');
  }

  private static String value(ValueType type) {
    return switch (type.kind()) {
      case BOOL -> "switch";
      case INT -> "number" + range(type, Integer.MIN_VALUE, Integer.MAX_VALUE);
      case MILLIS -> "milliseconds" + range(type, Integer.MIN_VALUE, Integer.MAX_VALUE);
      case SIZE -> "size" + range(type, 0, Long.MAX_VALUE);
      case ENUM -> "`" + String.join("`, `", type.accepted()) + "`";
      case LIST -> "list";
      case STRING -> "text";
      case PATH -> "path";
      case SECRET -> "secret";
      case INT_OR_OFF -> "number or `off`";
      case SIZE_OR_OFF -> "size or `off`";
      case MILLIS_OR_OFF -> "milliseconds or `off`";
    };
  }

  private static String range(ValueType type, long low, long high) {
    if (type.min() > low && type.max() < high) {
      return ", " + type.min() + " to " + type.max();
    }
    return type.min() > low ? ", at least " + type.min() : "";
  }

  private static String reach(SfOption.Where where) {
    return switch (where) {
      case ANY -> "";
      case STREAM -> " *Streams only.*";
      case BATCH -> " *Batch writes only.*";
      case STORE -> " *Only with `commit_on=store`.*";
      case SF_DIR -> " *Only with `sf_dir`.*";
      case CREATE_TABLE -> " *Only with `create_table=on` or `on_missing_table=create`.*";
    };
  }

  private static String metrics() {
    StringBuilder page = new StringBuilder("# Metrics\n\n").append(METRICS_NOTE);
    page.append(
        """
        Counters grow within a run of a query; gauges say how it is now. All of them are in the
        query's progress (`query.lastProgress["sink"]["metrics"]`), as text, together with
        `health`: `ok`, or the state of the executor that is worst off (reconnecting, rejecting,
        unanswered, backpressure, failed, since when and why). Those with a name in the SQL
        tab show there and in its REST API as well, added up over the tasks of a write; a task is
        asked once more when it has committed, so the values of a finished write are final. With
        `commit_on=store` frames are acknowledged after the commit, and show with the tasks that
        come next. Over executors counters and gauges are added up; for gauges in milliseconds and
        for `suspended_tables` the maximum is shown, and for
        `failed_slots` and `stranded_slots` the maximum of each host, added up. With speculation,
        what a task counted that ended second is missing where Spark ignored its result. What to
        alert on: [monitoring](monitoring.md#alerts).

        | metric | unit | kind | in the SQL tab | what |
        |---|---|---|---|---|
        """);
    for (SfMetric metric : SfMetric.values()) {
      row(
          page,
          "`" + metric.key() + "`",
          metric.unit(),
          metric.kind().name().toLowerCase(java.util.Locale.ROOT),
          metric.label().orElse("–"),
          metric.doc());
    }
    page.append(
        """

        `suspended_tables` is as of the last look at the tables: before a frame, once in a second
        where frames follow each other, at once after a pause of 100 ms. What was suspended or resumed
        when the last row had gone shows with the next one. A lane that closes, 10 s after its last row,
        counts no more, and on the driver what an executor said holds for a minute: 0 where no rows
        flow does not say that no table is suspended; `wal_tables()` does.

        Spark's own `recordsWritten` and `bytesWritten` are filled too. While rows wait in slots
        the progress also has `undelivered_rows_by_slot`: host and slot, and how many rows wait
        there as of the last report.
        """);
    return page.toString();
  }

  private static String errors() {
    StringBuilder page = new StringBuilder("# Errors\n\n").append(NOTE);
    page.append(
        """
        Every error begins with one of these codes, then says what went wrong, the value, where
        (table, column, slot, segment, offset, frame number) and what to do next. A code never
        changes its meaning. Messages never hold a secret or a password.

        What the driver finds wrong before a row is written (options, columns, tables, servers) is an
        `IllegalArgumentException`, and a use of Spark that the sink does not support is an
        `UnsupportedOperationException`. PySpark has classes of the same names, and shows the
        sentence without a Java stack trace. Both are errors of Spark's own kind: the error condition
        is `QUESTDB_SF.` and the code, and the SQLSTATE is the one in the tables. In Python that
        is `error.getCondition()` (`getErrorClass()` in Spark 3.5) and `error.getSqlState()`;
        `error.getMessage()` knows Spark's own conditions only, so take `str(error)`. What fails in a
        task, or ends a query, is shown in one sentence as well if the session was made with
        `questdb_sf.spark.configure`, and `failure(error)` gives it with its code.
        """);
    for (ErrorCode code : ErrorCode.values()) {
      if (ERROR_GROUPS.containsKey(code)) {
        page.append("\n## ").append(ERROR_GROUPS.get(code)).append("\n\n");
        page.append("| code | SQLSTATE | what it means | what to do |\n|---|---|---|---|\n");
      }
      row(
          page,
          "`" + code + "`",
          SinkException.sqlState(code),
          code.meaning(),
          linked(code.advice()));
    }
    return page.toString();
  }

  /** Names of pages become links. */
  private static String linked(String text) {
    return text.replaceAll("`([a-z]+)\\.md`", "[$1]($1.md)");
  }

  private static void row(StringBuilder page, String... cells) {
    page.append('|');
    for (String cell : cells) {
      page.append(' ').append(cell.replace("|", "\\|")).append(" |");
    }
    page.append('\n');
  }
}
