package org.questdbsf.deadletter;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.error.SfException;
import org.questdbsf.message.FieldFault;
import org.questdbsf.message.MessageIds;
import org.questdbsf.message.MessageLayout;
import org.questdbsf.message.MessageParser;

/**
 * Expands the JSON message of a dead-letter record into rows of fields, with the corrections that
 * the user has made to the record or to the replay's options.
 */
final class MessageFields {
  private final MessageLayout layout;
  private final Map<String, Object> given; // the row's other values, and the fields added to it
  private final List<Object[]> parsed;
  private final List<Object[]> before; // parsed at the write's paths, without corrections

  private MessageFields(
      MessageLayout layout,
      Map<String, Object> given,
      List<Object[]> parsed,
      List<Object[]> before) {
    this.layout = layout;
    this.given = given;
    this.parsed = parsed;
    this.before = before;
  }

  /**
   * Replaces the message in a row with its fields, for each of its rows that is still to be sent. A
   * value that was added to the row wins.
   *
   * @param stored the letter's key {@code json}
   */
  static List<Map<String, Object>> expand(
      Map<?, ?> stored, Map<String, Object> given, ConversionRules rules, ReplayOptions options) {
    if (!(stored.get("column") instanceof String column)) {
      throw new IllegalArgumentException("\"json\" lacks a valid \"column\"");
    }
    MessageLayout recorded = options.amend(MessageLayout.ofStored(stored));
    MessageLayout layout = options.correctPaths(recorded);
    MessageParser parser = parser(layout, rules);
    byte[] message = bytes(given.remove(column));
    if (MessageParser.isBlank(message)
        && layout.columns().stream().anyMatch(field -> given.containsKey(field.name()))) {
      throw invalid(
          "the message is blank, so the fields that were added to its row would not be stored;"
              + " replace the message with a JSON object");
    }
    UUID firstId =
        given.remove(MessageIds.LETTER_KEY) instanceof String id ? UUID.fromString(id) : null;
    options
        .unknownNames()
        .checkMessage(layout, rules, (other, otherRules) -> rowsIfAny(other, otherRules, message));
    List<Object[]> parsed = parser.parse(message);
    List<Object[]> before = layout.equals(recorded) ? parsed : rowsIfAny(recorded, rules, message);
    MessageFields fields = new MessageFields(layout, given, parsed, before);
    List<Map<String, Object>> rows = new ArrayList<>();
    for (int position : UnsentRows.positions(stored, parsed.size(), parser)) {
      Map<String, Object> row = fields.row(position);
      if (firstId != null) {
        row.put(TableSpec.ROW_ID, MessageIds.ofRow(firstId, position));
      }
      rows.add(row);
    }
    return rows;
  }

  private Map<String, Object> row(int position) {
    Map<String, Object> row = new LinkedHashMap<>(given);
    for (int i = 0; i < layout.columns().size(); i++) {
      String name = layout.columns().get(i).name();
      Object value = given.containsKey(name) ? given.get(name) : parsed.get(position)[i];
      if (value instanceof FieldFault fault) {
        String place = layout.rows() == null ? "" : "position " + position + ", ";
        throw SfException.at(fault.code(), place + "field " + name, fault.fault());
      }
      Object old = before.size() == parsed.size() ? before.get(position)[i] : null;
      if (value == null
          && !given.containsKey(name)
          && old != null
          && !(old instanceof FieldFault)) {
        // A feed that has renamed a field leaves letters with each name.
        throw invalid(
            ("field %s has a value at the write's path, and none at that of json_fields. Replay"
                    + " this letter without that path, or add the field to its row as null")
                .formatted(name));
      }
      row.put(name, value);
    }
    return row;
  }

  private static MessageParser parser(MessageLayout layout, ConversionRules rules) {
    int width = layout.columns().size();
    int[] slots = IntStream.range(0, width).toArray();
    return new MessageParser(layout, slots, width, rules, new LetterValues(), Instant.EPOCH);
  }

  private static List<Object[]> rowsIfAny(
      MessageLayout layout, ConversionRules rules, byte[] message) {
    try {
      return parser(layout, rules).parse(message);
    } catch (SfException e) {
      return List.of(); // the message as a whole does not fit these settings
    }
  }

  /** A user may also put the corrected object itself in place of its text. */
  private static byte[] bytes(Object saved) {
    byte[] bytes = JsonValues.bytesOfText(saved);
    return bytes != null
        ? bytes
        : (saved instanceof String text ? text : JsonValues.json(saved))
            .getBytes(StandardCharsets.UTF_8);
  }
}
