package org.questdbsf.spark.command;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.StructType;
import org.questdbsf.check.CheckReport;
import org.questdbsf.check.ServerCheck;
import org.questdbsf.config.SecretRef;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.HiddenTime;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.Endpoint;
import org.questdbsf.runtime.UserText;
import org.questdbsf.spark.options.OptionRules;
import org.questdbsf.spark.options.SfOption;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.spark.write.plan.SchemaCheck;
import org.questdbsf.spark.write.start.DryRun;
import org.questdbsf.spark.write.start.WritePreview;

/**
 * {@code questdb-sf check --schema}: runs {@link org.questdbsf.command.CheckCommand} and shows the
 * type of each DataFrame column, using the code that a query runs at its start. Needs Spark's
 * classes but no session.
 */
public final class SchemaReport {
  private static final int MAX_SCHEMA_BYTES = 16 << 20;

  private final CheckReport report = new CheckReport();
  private final StructType schema;
  private final SfOptions options;

  private SchemaReport(StructType schema, SfOptions options) {
    this.schema = schema;
    this.options = options;
  }

  /** Takes {@code TABLE SCHEMA_FILE [key=value ...]}, and the server in {@code QDB_CLIENT_CONF}. */
  public static void main(String[] args) throws InterruptedException {
    var result = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    System.exit(run(args, "${env:" + SenderConfig.ENVIRONMENT_VARIABLE + "}", result));
  }

  /** Prints the report. Returns 0 if it found no errors, 1 if it did, 2 for bad arguments. */
  static int run(String[] args, String connectString, PrintStream result)
      throws InterruptedException {
    SchemaReport command;
    try {
      Map<String, String> given = new HashMap<>();
      String key = SfOption.CONNECT_STRING.key();
      given.put(key, connectString);
      given.put(SfOption.TABLE.key(), args[0]);
      for (int i = 2; i < args.length; i++) {
        int end = args[i].indexOf('=');
        given.put(args[i].substring(0, end), args[i].substring(end + 1));
      }
      command = new SchemaReport(read(args[1]), SfOptions.of(given));
      command.check(SenderConfig.parse(SecretRef.parse(key, connectString).resolve()));
    } catch (SfException e) {
      CheckReport wrong = new CheckReport();
      wrong.error("settings", e.getMessage(), "");
      result.println(wrong.toJson());
      return 2;
    }
    result.println(command.report.toJson());
    return command.report.hasErrors() ? 1 : 0;
  }

  private static StructType read(String file) {
    String json;
    try {
      json = UserText.read(file, MAX_SCHEMA_BYTES);
    } catch (IOException e) {
      throw OptionRules.invalid("--schema " + file + " " + e.getMessage() + ".");
    }
    try {
      return (StructType) DataType.fromJson(json);
    } catch (Exception e) { // Spark throws various types for bad JSON, checked ones too
      throw new SfException(
          ErrorCode.CONFIG_INVALID_VALUE,
          "--schema %s is not a DataFrame schema (%s); write df.schema.json() to it."
              .formatted(file, e),
          e);
    }
  }

  private void check(SenderConfig config) throws InterruptedException {
    ServerCheck check = new ServerCheck(config, report);
    Optional<Endpoint> server = check.servers();
    check.features(options.get(SfOption.TABLE));
    TableDescription live = null;
    if (server.isPresent()) {
      live =
          check
              .table(server.get(), options.get(SfOption.TABLE), options.createsTable())
              .orElse(null);
    }
    DryRun start;
    try {
      start = new DryRun(options, schema, OptionRules.needStream(options), "check");
    } catch (SfException e) {
      report.error("schema", e.detail(), "");
      return;
    }
    List<SchemaCheck.ColumnMatch> matches = start.columns(live);
    WritePreview preview = null;
    String refusal = null;
    try {
      preview = start.preview(server.isPresent());
    } catch (SfException e) {
      refusal = e.detail();
    }
    String time = start.options().text(SfOption.TIMESTAMP).orElse(null);
    if (time != null && !HiddenTime.isName(time) && !options.isSet(SfOption.TIMESTAMP)) {
      report.warning(
          "option timestamp",
          "is not set; a batch write uses " + time + ", the table's designated timestamp",
          "for a stream, set timestamp=" + time);
    }
    for (SchemaCheck.ColumnMatch match : matches) {
      column(match, time, live);
    }
    if (preview != null) {
      preview.warnings().forEach(warning -> report.warning("schema", warning.message(), ""));
      if (live != null || preview.ddl() != null) {
        report.ok("schema", "all columns fit the table");
      }
    } else if (!isShown(refusal, matches)) {
      report.error("schema", refusal, "");
    }
  }

  private static boolean isShown(String refusal, List<SchemaCheck.ColumnMatch> matches) {
    return matches.stream()
        .anyMatch(match -> match.fault() != null && match.fault().detail().equals(refusal));
  }

  private void column(SchemaCheck.ColumnMatch match, String time, TableDescription live) {
    String name = match.column().name();
    String source = match.column().dataType().sql();
    if (match.fault() != null) {
      report.error("column " + name, match.fault().detail(), "");
    } else if (match.target() == null) {
      report.warning("column " + name, source + " is not written", "cast it, or drop it");
    } else {
      report.ok(
          "column " + name, source + " becomes " + match.target().ddl() + remark(name, time, live));
    }
  }

  private static String remark(String column, String time, TableDescription live) {
    if (column.equalsIgnoreCase(time)) {
      return ", the designated timestamp";
    }
    boolean exists =
        live == null || live.columns().keySet().stream().anyMatch(column::equalsIgnoreCase);
    return exists ? "" : ", a column that the server adds to the table";
  }
}
