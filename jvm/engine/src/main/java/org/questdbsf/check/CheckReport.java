package org.questdbsf.check;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.questdbsf.net.JsonString;
import org.questdbsf.table.TableFacts;

/** The findings of a check, in order. Not thread-safe. */
public final class CheckReport {
  /** The severity of a finding. */
  public enum Level {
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
  public record Finding(Level level, String about, String what, String todo) {}

  private final List<Finding> findings = new ArrayList<>();
  private final Map<String, TableFacts> tables = new LinkedHashMap<>();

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
  void found(String table, TableFacts facts) {
    tables.put(table, facts);
  }

  public List<Finding> findings() {
    return List.copyOf(findings);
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
    StringBuilder json = new StringBuilder("{\"findings\": [");
    for (Finding finding : findings) {
      json.append(json.charAt(json.length() - 1) == '[' ? "" : ", ");
      json.append("{\"level\": ");
      JsonString.quote(json, finding.level().name().toLowerCase(Locale.ROOT));
      put(json, "about", finding.about());
      put(json, "what", finding.what());
      put(json, "todo", finding.todo());
      json.append('}');
    }
    json.append("], \"tables\": {");
    String separator = "";
    for (var table : tables.entrySet()) {
      JsonString.quote(json.append(separator), table.getKey());
      append(json.append(": "), table.getValue());
      separator = ", ";
    }
    return json.append("}}").toString();
  }

  private static void append(StringBuilder json, TableFacts table) {
    json.append("{\"name\": ");
    JsonString.quote(json, table.table());
    json.append(", \"designated\": ");
    JsonString.quote(json, table.designated().orElse(""));
    json.append(", \"columns\": {");
    String separator = "";
    for (var column : table.columns().entrySet()) {
      json.append(separator);
      JsonString.quote(json, column.getKey());
      json.append(": ");
      JsonString.quote(json, column.getValue());
      separator = ", ";
    }
    json.append("}}");
  }

  private static void put(StringBuilder json, String name, String value) {
    json.append(", ");
    JsonString.quote(json, name);
    json.append(": ");
    JsonString.quote(json, value);
  }
}
