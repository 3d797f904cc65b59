package org.questdbsf.verify;

import java.io.PrintStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.ServerRelease;
import org.questdbsf.net.JsonString;
import org.questdbsf.verify.sandbox.OwnTables;
import org.questdbsf.verify.trials.Trial;
import org.questdbsf.verify.trials.Trials;

/**
 * Prints a line of JSON for each event: {@code plan}, then each {@code feature}, then {@code end};
 * or only {@code error}. The Python package shows them. One thread at a time.
 */
final class VerifyReport {
  /** QuestDB reserves 16 MiB for each file of a column while it writes a table. */
  private static final int DISK_MIB = 1024;

  private static final Pattern RELEASE =
      Pattern.compile("QuestDB (Enterprise )?\\d+\\.\\d+\\.\\d+(-SNAPSHOT)?");

  private final PrintStream out;
  private final boolean anonymous;
  private final Anonymizer anonymizer = new Anonymizer();
  private boolean needsAttention;

  VerifyReport(PrintStream out, boolean anonymous) {
    this.out = out;
    this.anonymous = anonymous;
  }

  Anonymizer anonymizer() {
    return anonymizer;
  }

  boolean isAnonymous() {
    return anonymous;
  }

  void plan(String build, String prefix, List<String> ofOtherRuns) {
    Matcher release = RELEASE.matcher(build);
    String server = release.find() ? release.group() : "QuestDB of an unknown version";
    if (ServerRelease.isTrialServer(build)) {
      server = "the local development server, which only imitates " + server;
    }
    print(
        "plan",
        Map.of(
            "server",
            server,
            "table_prefix",
            prefix,
            "disk_mib",
            DISK_MIB,
            "left_by_other_runs",
            drops(ofOtherRuns)));
  }

  void result(Trial trial, TrialResult result) {
    needsAttention |= result.needsAttention();
    Map<String, Object> line = new HashMap<>(result.details());
    for (String fromServer : List.of("came", TrialResult.SERVER_REASON)) {
      line.computeIfPresent(fromServer, (key, text) -> shown((String) text));
    }
    line.put("name", trial.name());
    line.put("claim", trial.claim());
    line.put("status", result.status());
    line.put(
        "known_faults",
        result.knownFaults().stream()
            .map(one -> Map.of("fault", one.fault(), "guard", one.guard()))
            .toList());
    if (result.status().equals(TrialResult.FAILS)) {
      line.put("avoid", trial.avoid());
    }
    print("feature", line);
  }

  void end(List<String> left, boolean stopped) {
    boolean passed = !needsAttention && !stopped && left.isEmpty();
    print(
        "end",
        Map.of(
            "passed",
            passed,
            "stopped",
            stopped,
            "left",
            drops(left),
            "cannot_try",
            Trials.OUT_OF_REACH));
  }

  void error(SfException error) {
    print("error", Map.of("code", error.code().name(), "message", shown(error.detail())));
  }

  private static List<String> drops(List<String> tables) {
    return tables.stream().flatMap(name -> OwnTables.dropStatements(name).stream()).toList();
  }

  private String shown(String text) {
    return anonymous ? anonymizer.clean(text) : text;
  }

  private void print(String event, Map<String, ?> body) {
    out.println(json(Map.of(event, body)));
  }

  private static String json(Object value) {
    if (value instanceof Map<?, ?> map) {
      return map.entrySet().stream()
          .map(entry -> json(entry.getKey()) + ":" + json(entry.getValue()))
          .sorted()
          .collect(Collectors.joining(",", "{", "}"));
    } else if (value instanceof List<?> list) {
      return list.stream().map(VerifyReport::json).collect(Collectors.joining(",", "[", "]"));
    }
    return value instanceof String text ? JsonString.quote(text) : value.toString();
  }
}
