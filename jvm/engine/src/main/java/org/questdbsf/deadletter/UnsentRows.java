package org.questdbsf.deadletter;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.questdbsf.error.Escaping;
import org.questdbsf.message.MessageParser;
import org.questdbsf.net.sql.JsonReader.Digits;

/**
 * Selects the rows of a dead-letter record's JSON message that are still to be sent. The sink may
 * have stored the others, so an edited message must still have those in their places.
 */
final class UnsentRows {
  private UnsentRows() {}

  /**
   * Returns the positions of the unsent rows, or throws if they may now name other rows.
   *
   * @param stored the record's key {@code json}
   * @param count how many rows the message has now
   * @param parser has just parsed the message
   */
  static List<Integer> positions(Map<?, ?> stored, int count, MessageParser parser) {
    if (!(stored.get("positions") instanceof List<?> positions)) {
      return IntStream.range(0, count).boxed().toList();
    }
    int before = number(stored.get("count"));
    List<Integer> unsent = positions.stream().map(UnsentRows::number).distinct().toList();
    if (before > 0
        && before == unsent.size()
        && unsent.stream().allMatch(position -> position >= 0 && position < before)) {
      return IntStream.range(0, count).boxed().toList(); // none was stored
    }
    if (before != count
        || unsent.stream().anyMatch(position -> position < 0 || position >= count)) {
      throw invalid(
          ("the message had %s rows, of which those at the positions %s were not stored, and now"
               + " has %s. Correct those rows in their places, or change count and positions under"
               + " json")
              .formatted(before, Escaping.value(unsent), count));
    }
    if (stored.get("keys_digest") instanceof String digest
        && !digest.equals(parser.keysDigest(unsent))) {
      throw invalid(
          ("the keys of the message have another order or spelling than when a part of it was"
                  + " stored, so the positions %s may now name other rows. Restore the keys, or"
                  + " correct positions and remove keys_digest under json")
              .formatted(Escaping.value(unsent)));
    }
    return unsent;
  }

  private static int number(Object value) {
    return Integer.parseInt(value instanceof Digits digits ? digits.text() : String.valueOf(value));
  }
}
