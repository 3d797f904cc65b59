package org.questdbsf.spark.json;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.io.SerializedString;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import org.questdbsf.qwp.Names;

/**
 * Finds the fields that an object's keys name. A producer keeps its order of keys, and comparing
 * the input with the key that came next last time is faster than a lookup. Not thread-safe.
 */
final class Keys {
  static final int UNKNOWN = -1;

  /** Keys may be data, so only so many spellings of at most this length are remembered. */
  private static final int MAX_SPELLINGS = 4096;

  private static final int MAX_LENGTH = 128;

  /** One spelling, with the place of its field or {@link #UNKNOWN}. */
  static final class Key {
    final SerializedString spelling;
    final int field;
    private Key next;

    private Key(String spelling, int field) {
      this.spelling = new SerializedString(spelling);
      this.field = field;
    }
  }

  private final Map<String, Integer> byFoldedName = new HashMap<>();
  private final Map<String, Key> bySpelling = new HashMap<>();
  private final Key start = new Key("", UNKNOWN);

  Keys(String[] fields) {
    for (int i = 0; i < fields.length; i++) {
      byFoldedName.put(Names.fold(fields[i]), i);
    }
  }

  /** Reads an object's first key; null if it has none. */
  Key first(JsonParser in) throws IOException {
    return after(start, in);
  }

  /** Reads the next key; null at the end of the object. */
  Key after(Key last, JsonParser in) throws IOException {
    if (last.next == null) {
      in.nextToken();
    } else if (in.nextFieldName(last.next.spelling)) {
      return last.next;
    }
    return in.hasToken(JsonToken.FIELD_NAME) ? learn(last, in.currentName()) : null;
  }

  private Key learn(Key last, String spelling) {
    Key key = bySpelling.get(spelling);
    if (key == null) {
      key = new Key(spelling, byFoldedName.getOrDefault(Names.fold(spelling), UNKNOWN));
      if (bySpelling.size() == MAX_SPELLINGS
          || spelling.length() > MAX_LENGTH
          // Jackson cannot compare the input with half of a pair.
          || spelling.chars().anyMatch(c -> Character.isSurrogate((char) c))) {
        return key;
      }
      bySpelling.put(spelling, key);
    }
    last.next = key;
    return key;
  }
}
