package org.questdbsf.spark;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.questdbsf.config.ConfigPreset;
import org.questdbsf.config.ConnectKey;
import org.questdbsf.config.ConnectString;
import org.questdbsf.config.ValueType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.spark.error.SinkException;
import org.questdbsf.spark.options.ReadOption;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.report.SfMetric;

/**
 * {@code make reference}: generates {@code options.md}, {@code metrics.md}, {@code errors.md},
 * {@code warnings.md}, {@code api.txt} ({@link PublicApi}) and the Python tables ({@link
 * PythonTables}) from the code. A test fails if they are out of date.
 */
public final class ReferencePages {
  static final String NOTE =
      "<!-- Made from the code by `make reference`: change it there. -->\n\n";
  private static final String METRICS_NOTE =
      "<!-- Made by `make reference`: the table is `SfMetric`; `QuerySnapshot` has the values."
          + " -->\n\n";
  private static final String OPTIONS_HEAD =
      "| Option | Value | Default | Description |\n|---|---|---|---|\n";
  private static final List<SfOption> FIRST =
      List.of(
          SfOption.ADDR,
          SfOption.TABLE,
          SfOption.TIMESTAMP,
          SfOption.SYMBOLS,
          SfOption.CREATE_TABLE,
          SfOption.DEDUP_KEYS,
          SfOption.EXACTLY_ONCE,
          SfOption.JSON_COLUMN,
          SfOption.JSON_SCHEMA,
          SfOption.COLUMN_NAMES,
          SfOption.UPDATE_KEYS,
          SfOption.COMMIT_ON,
          SfOption.SF_DIR,
          SfOption.ON_ROW_ERROR,
          SfOption.DEAD_LETTER_DIR);
  private static final Map<SfOption, String> GROUPS = new LinkedHashMap<>();
  private static final Map<ErrorCode, String> ERROR_GROUPS = new LinkedHashMap<>();

  static {
    GROUPS.put(SfOption.CONNECT_STRING, "Connection and authentication");
    GROUPS.put(SfOption.TABLE, "Columns and values");
    GROUPS.put(SfOption.CREATE_TABLE, "Tables");
    GROUPS.put(SfOption.COMMIT_ON, "Delivery");
    GROUPS.put(SfOption.ON_SCHEMA_ERROR, "Server errors");
    GROUPS.put(SfOption.INITIAL_CONNECT, "Timeouts, retries and limits");
    GROUPS.put(SfOption.ALLOW, "Rules and warnings");
    ERROR_GROUPS.put(ErrorCode.CONFIG_UNKNOWN_KEY, "Configuration errors");
    ERROR_GROUPS.put(ErrorCode.NAME_INVALID, "Data errors");
    ERROR_GROUPS.put(ErrorCode.SLOT_LOCKED, "Slot and disk errors");
    ERROR_GROUPS.put(ErrorCode.CONNECT_FAILED, "Connection and server errors");
    ERROR_GROUPS.put(ErrorCode.TABLE_MISSING, "Table and query errors");
    ERROR_GROUPS.put(ErrorCode.KEYS_DIFFER_FROM_GROUPING, "Rules that allow lifts");
    ERROR_GROUPS.put(ErrorCode.SENDER_CLOSED, "Other errors");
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
    pages.put("docs/warnings.md", WarningsPage.text());
    pages.put("docs/api.txt", PublicApi.text());
    return pages;
  }

  private static String options() {
    StringBuilder page = new StringBuilder("# Options\n\n").append(NOTE);
    page.append(
        """
        These are the options of `format("questdb-sf")` and of the catalog. Names are case-insensitive, and have at most 128 characters.
        Each option can also be a key of `connect_string`. [The glossary](troubleshooting.md#glossary) explains terms such as frame, lane and slot.

        An unknown option is an error. So is an option that has two different values, or that has no effect with your other options.
        An option that [applies to no column](monitoring.md#data-quality-warnings) logs a warning.

        | Value | Syntax |
        |---|---|
        | switch | `on`, `off`, `true` or `false` |
        | size | bytes, or a whole number with `k`, `m`, `g` or `t` (1024-based) |
        | milliseconds | a whole number. A value is capped at ten years. For `connect_timeout` and `auth_timeout_ms` it is capped at 24 days |
        | list | separated by commas, or a Python list. `column_types` and `timestamp_units` also take a dict |
        | secret | the text, `${env:NAME}` or `${file:/path}`. A reference is resolved at each connect |

        ## Common options

        Most writes need no others. A stream also needs Spark's `checkpointLocation`.

        """);
    page.append(OPTIONS_HEAD);
    FIRST.forEach(option -> row(page, option));
    for (SfOption option : SfOption.values()) {
      if (GROUPS.containsKey(option)) {
        page.append("\n## ").append(GROUPS.get(option)).append("\n\n").append(OPTIONS_HEAD);
      }
      if (!FIRST.contains(option)) {
        row(page, option);
      }
    }
    page.append(
        """

        ## Reads

        A read takes `table` or `query`, and the options for addresses, TLS, credentials, proxies,
        timeouts, `sql_path` and `reconnect_*`. It also uses [`column_types` and `ntz_zone`](reading.md#read-a-column-as-another-type),
        `record_types`, `max_connections` and `ignore_warnings`, and ignores the other options of writes. The options
        below are for reads only. Those from `max_batch_rows` on may also be keys of `connect_string`.

        """);
    page.append(OPTIONS_HEAD);
    for (ReadOption option : ReadOption.values()) {
      row(
          page,
          code(option.key()) + anchor(option.key()),
          value(option.type()),
          code(option.defaultValue()),
          option.doc());
    }
    page.append(
        """

        ## Connect strings of other clients

        A `ws` or `wss` string of QuestDB's own clients works for the sink and for `Sender`, unless it has
        an [unsupported key](#unsupported-keys). Keys that only tune those clients, such as their pools, are ignored with a warning.
        Without an address, the sink reads the string in the driver's `QDB_CLIENT_CONF`; set it before
        Spark starts. These keys differ:

        | Key | In QuestDB's clients | In this connector |
        |---|---|---|
        | `reconnect_max_duration_millis` | It limits only the first connect. | It also limits each later outage, after which the sender or query fails. With 0, they never give up. |
        | `on_*_error` | They have no effect in Java, Rust and Python. | They take effect. |
        | `sf_dir` | A frame that does not fit its table stops the client. | `Sender` moves such a frame to `.rejected`, unless `on_schema_error=terminal`. The sink also needs `commit_on`. |
        | `request_durable_ack` | Frames stay in `sf_dir` until they are durable. | The sink's tasks wait until their frames are durable, and store nothing new in `sf_dir`. |
        | `sender_id` | A pool names its slots `ID-N` or `ID-ingest-N`. | If the key comes from a string, the sink names its slots `ID.spark-N`. |
        | `drain_orphans=on` | The client drains every slot. | The sink leaves other clients' slots alone. |
        | `drain_orphans=off` | The client still sends its own slot. | In a string it means `own`. Only the sink's option turns all draining off. |
        | `sf_max_total_bytes` | It limits each slot. | In the sink, it limits each executor. |
        """);
    unsupportedKeys(page);
    senderKeys(page);
    return page.toString();
  }

  private static void unsupportedKeys(StringBuilder page) {
    page.append(
        """

        ### Unsupported keys

        A connect string with one of these keys fails with `CONFIG_UNKNOWN_KEY`. The exceptions are
        `transaction=off`, `protocol_version=auto`, `schema_mode=auto` and `qwp_ws_progress=background`, which are accepted.

        | Key | What to do |
        |---|---|
        """);
    Map<String, List<String>> byAdvice = new LinkedHashMap<>();
    ConnectString.unsupported()
        .forEach((key, advice) ->
            byAdvice.computeIfAbsent(advice, unused -> new ArrayList<>()).add(code(key)));
    byAdvice.forEach((advice, keys) -> {
      String sentence = Character.toUpperCase(advice.charAt(0)) + advice.substring(1) + ".";
      row(page, String.join(", ", keys), sentence.replaceAll("\\w+[_=][^ ,.]+", "`$0`"));
    });
  }

  /** Describes only the keys that the sink lacks, or that mean something else there. */
  private static void senderKeys(StringBuilder page) {
    List<String> same = new ArrayList<>();
    StringBuilder common = new StringBuilder();
    StringBuilder own = new StringBuilder();
    for (ConnectKey key : ConnectKey.values()) {
      String byDefault = key.defaultText(ConfigPreset.ENGINE);
      Optional<SfOption> shared = optionLike(key);
      String names = names(key.key(), key.aliases()) + anchor("sender-" + key.key());
      if (shared.isPresent() && Objects.equals(shared.get().defaultValue(), byDefault)) {
        same.add("[" + code(key.key()) + "](#" + key.key() + ")");
      } else if (shared.isPresent()) {
        row(common, names, value(key.type()), code(byDefault));
      } else {
        row(own, names, value(key.type()), code(byDefault), key.doc());
      }
    }
    page.append(
        """

        ## Keys of the plain `Sender`

        [`Sender`](python.md) shares many keys with the sink, so they are described above. The notes in italics
        there concern only Spark.

        """);
    page.append("These have the same defaults: ").append(String.join(", ", same)).append(".\n");
    page.append(
        """

        These have another default:

        | Key | Value | Default in `Sender` |
        |---|---|---|
        """);
    page.append(common);
    page.append(
        """

        With `auto`, a `Sender` retries a transient server error. If it has an `sf_dir`, it saves a frame that
        does not fit its table in `sf_dir/.rejected`. Any other server error stops it.

        The sink lacks the following keys, or gives them another meaning:

        | Key | Value | Default | Description |
        |---|---|---|---|
        """);
    page.append(own);
  }

  /**
   * The option that takes the same values as this key, and whose description includes the key's.
   */
  private static Optional<SfOption> optionLike(ConnectKey key) {
    return Stream.of(SfOption.values())
        .filter(option -> option.connectKey().equals(Optional.of(key)))
        .filter(option -> option.type().equals(key.type()) && option.doc().startsWith(key.doc()))
        .findAny();
  }

  private static String names(String key, List<String> aliases) {
    return code(key)
        + aliases.stream().map(name -> ", " + code(name)).collect(Collectors.joining());
  }

  /** Markdown has no syntax for an anchor in a table. */
  static String anchor(String id) {
    return " <a id=\"" + id + "\"></a>";
  }

  static String code(String text) {
    return text == null ? "–" : "`" + text + "`";
  }

  private static String value(ValueType type) {
    return switch (type.kind()) {
      case BOOL ->
          type.accepted().stream().reduce("switch", (all, word) -> all + ", `" + word + "`");
      case INT -> "number" + range(type, Integer.MIN_VALUE, Integer.MAX_VALUE);
      case MILLIS -> "milliseconds" + range(type, Integer.MIN_VALUE, Long.MAX_VALUE);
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
    };
  }

  private static String metrics() {
    StringBuilder page = new StringBuilder("# Metrics\n\n").append(METRICS_NOTE);
    page.append(
        """
        [Monitoring](monitoring.md#read-the-metrics) shows how to read these metrics, and
        [the glossary](troubleshooting.md#glossary) explains terms such as frame, lane and slot.

        A gauge shows the current value. A counter grows while a query runs, and restarts at 0 with
        it. With `foreachBatch`, counters cover all writes of the stream, and are reset by the first.
        There are also two strings: [`health`](troubleshooting.md#rows-do-not-arrive) is `ok` or
        names the write's worst problem, and `advice` gives the fix.

        | Metric | Unit | Kind | In the SQL tab | Description |
        |---|---|---|---|---|
        """);
    for (SfMetric metric : SfMetric.values()) {
      row(
          page,
          code(metric.key()) + anchor(metric.key()),
          metric.unit(),
          metric.kind().name().toLowerCase(java.util.Locale.ROOT),
          metric.label().orElse("–"),
          metric.doc());
    }
    page.append(
        """

        Most values are added up over the executors. Gauges in milliseconds, `health_code` and
        `suspended_tables` show the maximum instead, and `failed_slots` and `stranded_slots` count each host once.

        With `commit_on=store`, frames are acknowledged after their task has committed, so the SQL
        tab shows them with later tasks. Without the plugin, the counts of a speculative copy that
        Spark ignored are missing. So are the last counts of a write whose final report is lost.

        `suspended_tables` and `invisible_rows` are checked only while a task's connection is open,
        and the driver keeps their values for a minute. So 0 does not prove that all is visible;
        [`await_visible`](exactly-once.md#wait-until-rows-are-visible) does.

        While rows wait in slots, the progress also has `undelivered_rows_by_slot`. Spark's own
        `recordsWritten` and `bytesWritten` are filled too.
        """);
    return page.toString();
  }

  private static String errors() {
    StringBuilder page = new StringBuilder("# Errors\n\n").append(NOTE);
    page.append(
        """
        Every error that the connector raises has a code, whose meaning never changes. The `questdb-sf`
        commands print the code only with `--json`. Messages never contain secrets.

        In Python, `failure(error)` returns the code and message of an error from a task or a query.
        It also works if your own exception includes the connector's message, for example after a retry
        loop. With Spark Connect, chain the two exceptions with `raise ... from error`.

        Errors that the driver detects before any row is written are raised as `IllegalArgumentException`, or as
        `UnsupportedOperationException` for an unsupported Spark feature. Their error condition is
        `QUESTDB_SF.` followed by the code. In Python, get it with `error.getCondition()`, or
        `getErrorClass()` on Spark 3.5, and get the message with `str(error)`.
        """);
    for (ErrorCode code : ErrorCode.values()) {
      if (ERROR_GROUPS.containsKey(code)) {
        page.append("\n## ").append(ERROR_GROUPS.get(code)).append("\n\n");
        page.append("| Code | SQLSTATE | Cause | Fix |\n|---|---|---|---|\n");
      }
      row(
          page,
          code(code.name()) + anchor(code.name()),
          SinkException.sqlState(code),
          code.meaning(),
          linked(code.advice()));
    }
    page.append(
        """

        ## Python and the command line

        | Code | Cause | Fix |
        |---|---|---|
        | `JAVA_MISSING` <a id="JAVA_MISSING"></a> | Java 17 or later was not found, or the Java process exited without a result. | Install Java 17 or later, or set `JAVA_HOME`, unless the message names another cause. |
        | `JAR_MISSING` <a id="JAR_MISSING"></a> | A jar is missing from the Python package. | Reinstall the package. |
        | `PACKAGE_MISSING` <a id="PACKAGE_MISSING"></a> | An optional Python dependency is not installed. | Install the package that the message names. |
        | `USAGE` <a id="USAGE"></a> | The command's arguments are invalid. | Run the command with `--help`. |
        | `CANNOT_READ` <a id="CANNOT_READ"></a> | A file or directory cannot be read. | Check the path and its permissions. |
        | `SLOT_NOT_REPAIRABLE` <a id="SLOT_NOT_REPAIRABLE"></a> | `slots repair` cannot repair this slot. | Save the slot's rows with `slots extract`. |
        """);
    return page.toString();
  }

  /** Names of pages become links. */
  static String linked(String text) {
    return text.replaceAll("`([a-z-]+)\\.md`", "[$1]($1.md)");
  }

  private static void row(StringBuilder page, SfOption option) {
    row(
        page,
        names(option.key(), option.connectKey().map(ConnectKey::aliases).orElse(List.of()))
            + anchor(option.key()),
        value(option.type()),
        code(option.defaultValue()),
        option.doc() + reach(option.where()));
  }

  static void row(StringBuilder page, String... cells) {
    page.append('|');
    for (String cell : cells) {
      page.append(' ').append(cell.replace("|", "\\|")).append(" |");
    }
    page.append('\n');
  }
}
