package org.questdbsf.deadletter;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.net.sql.JsonReader;
import org.questdbsf.net.sql.JsonReader.MalformedJsonException;

/**
 * One row of a dead-letter file.
 *
 * @param index its place in the batch
 * @param timestamp the field that holds the designated timestamp, or null
 * @param version the field that is compared with the stored row, or null
 * @param recordsOptions whether the line has the options of its write; the oldest lines do not
 * @param fields the values that go to the table, by name
 * @param types the kind of each field; empty in older lines
 * @param zone of times without an offset
 * @param session the time zone of the write's session; null if the write ignored recorded types
 */
record Letter(
    int index,
    String table,
    String timestamp,
    String version,
    boolean recordsOptions,
    Map<String, Object> fields,
    Map<String, String> types,
    ConversionRules rules,
    ZoneId zone,
    ZoneId session,
    ReplayOptions options) {

  /**
   * Reads a line of {@code ReplayCommand}'s input. A JSON message may have any number of rows.
   *
   * @param ignoresRecord whether the replay has {@code record_types=off}
   * @throws org.questdbsf.error.SfException if the line is malformed, or names no table
   */
  static List<Letter> parse(int index, String text, boolean ignoresRecord) {
    try {
      List<?> pair = (List<?>) JsonReader.readExactly(text);
      return of(index, (Map<?, ?>) pair.get(0), (Map<?, ?>) pair.get(1), ignoresRecord);
    } catch (MalformedJsonException | IllegalArgumentException | DateTimeException e) {
      // Omit the parser's position: it includes the flags, so it is wrong for the user's file.
      String fault = e instanceof MalformedJsonException json ? json.problem() : e.getMessage();
      throw invalid("the line is not a valid dead letter (" + fault + "); correct it");
    }
  }

  private static List<Letter> of(
      int index, Map<?, ?> flags, Map<?, ?> line, boolean ignoresRecord) {
    Map<String, Object> fields = new LinkedHashMap<>();
    ((Map<?, ?>) line.get("row")).forEach((name, value) -> fields.put((String) name, value));
    ReplayOptions options = new ReplayOptions(flags);
    ConversionRules recorded = ConversionRules.fromMap(texts(line.get("rules")));
    // Up to 0.5.0, only this null shows record_types=off. The oldest lines lack the key.
    boolean wasOff = line.containsKey("session_zone") && line.get("session_zone") == null;
    ConversionRules amended = options.amend(recorded).ignoringRecord(ignoresRecord || wasOff);
    List<Map<String, Object>> rows =
        line.get("json") instanceof Map<?, ?> layout
            ? MessageFields.expand(layout, fields, amended, options)
            : List.of(fields);
    return rows.stream().map(row -> of(index, flags, line, row, amended, options)).toList();
  }

  private static Letter of(
      int index,
      Map<?, ?> flags,
      Map<?, ?> line,
      Map<String, Object> fields,
      ConversionRules rules,
      ReplayOptions options) {
    Map<String, String> types = texts(line.get("types"));
    Object ofRow = fields.remove(option("table_column", flags, line));
    fields.keySet().removeIf(name -> "SKIPPED".equals(types.get(name)));
    // The sink cannot tell the table of a message that it could not parse, or that has several.
    boolean rowNamesIt =
        line.get("json") instanceof Map<?, ?> layout
            && (line.get("table") == null || layout.containsKey("rows"))
            && ofRow != null;
    if (!((rowNamesIt ? ofRow : flags.get("table")) instanceof String table)) {
      throw invalid("the line names no table; name it with --table NAME");
    }
    String timestamp = option("timestamp", flags, line);
    String version = option("version_column", flags, line);
    return new Letter(
        index,
        table,
        timestamp,
        version == null || version.equalsIgnoreCase(timestamp) ? null : version, // that is a key
        line.containsKey("timestamp"),
        fields,
        types,
        rules,
        ZoneId.of(line.get("ntz_zone") instanceof String zone ? zone : "Z"),
        line.get("session_zone") instanceof String session ? ZoneId.of(session) : null,
        options);
  }

  private static String option(String key, Map<?, ?> flags, Map<?, ?> line) {
    return (line.containsKey(key) ? line : flags).get(key) instanceof String text ? text : null;
  }

  private static Map<String, String> texts(Object object) {
    Map<String, String> texts = new HashMap<>();
    if (object instanceof Map<?, ?> map) {
      map.forEach((key, value) -> {
        if (value instanceof String text) {
          texts.put((String) key, text);
        }
      });
    }
    return texts;
  }
}
