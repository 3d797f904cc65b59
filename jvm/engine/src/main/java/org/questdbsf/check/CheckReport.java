package org.questdbsf.check;

import static org.questdbsf.net.JsonString.quote;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.questdbsf.metadata.TableDescription;
import org.questdbsf.net.JsonString;

/** The findings of a check, in order. Not thread-safe. */
public final class CheckReport {
  private enum Level {
    OK,
    WARNING,
    ERROR
  }

  /**
   * One finding.
   *
   * @param about the server, table or column
   * @param what the observation
   * @param todo what to do about it; empty if there is nothing to do
   */
  private record Finding(Level level, String about, String what, String todo) {
    String toJson() {
      String name = level.name().toLowerCase(Locale.ROOT);
      return "{\"level\": %s, \"about\": %s, \"what\": %s, \"todo\": %s}"
          .formatted(quote(name), quote(about), quote(what), quote(todo));
    }
  }

  private final List<Finding> findings = new ArrayList<>();
  private final Map<String, TableDescription> tables = new LinkedHashMap<>();

  /** Records a passed check. */
  public void ok(String about, String what) {
    findings.add(new Finding(Level.OK, about, what, ""));
  }

  /** Records something that works but may be unintended. */
  public void warning(String about, String what, String todo) {
    findings.add(new Finding(Level.WARNING, about, what, todo));
  }

  /** Records a problem that keeps rows from reaching their table. */
  public void error(String about, String what, String todo) {
    findings.add(new Finding(Level.ERROR, about, what, todo));
  }

  /** Records a table's metadata under the requested name. */
  void found(String table, TableDescription facts) {
    tables.put(table, facts);
  }

  /** Whether there is an error among the findings. */
  public boolean hasErrors() {
    return findings.stream().anyMatch(finding -> finding.level() == Level.ERROR);
  }

  /**
   * Returns a JSON object with {@code findings} and {@code tables}, the latter keyed by requested
   * name.
   */
  public String toJson() {
    String list = findings.stream().map(Finding::toJson).collect(Collectors.joining(", "));
    return "{\"findings\": [%s], \"tables\": %s}"
        .formatted(list, jsonObject(tables, CheckReport::tableJson));
  }

  private static String tableJson(TableDescription table) {
    String columns = jsonObject(table.columns(), JsonString::quote);
    return "{\"name\": %s, \"designated\": %s, \"columns\": %s}"
        .formatted(quote(table.name()), quote(table.designated().orElse("")), columns);
  }

  private static <V> String jsonObject(Map<String, V> members, Function<V, String> toJson) {
    return members.entrySet().stream()
        .map(member -> quote(member.getKey()) + ": " + toJson.apply(member.getValue()))
        .collect(Collectors.joining(", ", "{", "}"));
  }
}
