package org.questdbsf.deadletter;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.ZoneId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.MessageBytes;
import org.questdbsf.convert.MessageTimes;
import org.questdbsf.convert.SpelledNumbers;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.net.sql.JsonReader;
import org.questdbsf.net.sql.JsonReader.Digits;
import org.questdbsf.net.sql.JsonReader.MalformedJsonException;
import org.questdbsf.qwp.Names;

/**
 * Turns the fields of a letter's JSON message into values as any other letter has them. A number
 * that is too large or too fine for its declared type is left to the table, which may have been
 * widened for it.
 *
 * @param rounds whether {@code decimals_double} names the column
 */
record MessageFields(MessageTimes times, boolean rounds) {
  /**
   * Replaces the message in a row with its fields. A value that was added to the row wins.
   *
   * @param layout the letter's key {@code json}
   */
  static void expand(Map<?, ?> layout, Map<String, Object> row, ConversionRules rules) {
    Object message = parse(row.remove(part(layout, "column", String.class)));
    ZoneId zone = ZoneId.of(part(layout, "zone", String.class));
    for (Object field : part(layout, "fields", List.class)) {
      String name = part(field, "name", String.class);
      var reader =
          new MessageFields(
              new MessageTimes(zone, rules.unitOf(name)),
              rules.asDouble().contains(Names.fold(name)));
      try {
        Object value =
            row.containsKey(name) ? row.get(name) : find(message, part(field, "path", List.class));
        row.put(name, reader.field(value, field));
      } catch (SfException e) {
        throw SfException.at(e.code(), "field " + name, e.fault());
      }
    }
  }

  private static <T> T part(Object object, String key, Class<T> type) {
    if (object instanceof Map<?, ?> map && type.isInstance(map.get(key))) {
      return type.cast(map.get(key));
    }
    throw new IllegalArgumentException("\"json\" lacks a valid \"" + key + "\"");
  }

  /** A user may also put the corrected object itself in place of its text. */
  private static Map<?, ?> parse(Object saved) {
    byte[] bytes =
        saved instanceof String text
            ? text.getBytes(StandardCharsets.UTF_8)
            : JsonValues.bytesOfText(saved);
    if (bytes == null) {
      return object(saved);
    }
    try {
      String text = new String(MessageBytes.utf8(bytes), StandardCharsets.UTF_8);
      return object(JsonReader.readMessage(text));
    } catch (MalformedJsonException e) {
      throw invalid("the message is not valid JSON (" + e.getMessage() + "); correct it");
    }
  }

  private static Object find(Object value, List<?> path) {
    if (value == null || path.isEmpty()) {
      return value;
    }
    String name = Names.fold(String.valueOf(path.get(0)));
    Map<?, ?> object = object(value);
    List<?> keys =
        object.keySet().stream().filter(key -> Names.fold((String) key).equals(name)).toList();
    if (keys.size() > 1) {
      throw invalid("the key is repeated as " + keys + "; keep one");
    }
    return keys.isEmpty() ? null : find(object.get(keys.get(0)), path.subList(1, path.size()));
  }

  private Object field(Object value, Object field) {
    if (value == null && !part(field, "nullable", Boolean.class)) {
      throw invalid("the message has no value for it; add one");
    }
    return typed(value, part(field, "type", Object.class));
  }

  /** The type is in Spark's JSON form. */
  private Object typed(Object value, Object type) {
    if (value == null) {
      return null;
    }
    if (type instanceof String name) {
      return scalar(value instanceof String text ? text : JsonValues.json(value), name, value);
    }
    Map<Object, Object> members = new LinkedHashMap<>();
    switch (part(type, "type", String.class)) {
      case "array" -> {
        if (!(value instanceof List<?> list)) {
          throw isNot("an array", value);
        }
        Object element = part(type, "elementType", Object.class);
        return list.stream().map(each -> typed(each, element)).toList();
      }
      case "map" -> {
        Object element = part(type, "valueType", Object.class);
        object(value).forEach((key, each) -> members.put(key, typed(each, element)));
      }
      default -> {
        for (Object field : part(type, "fields", List.class)) {
          String name = part(field, "name", String.class);
          members.put(name, field(find(value, List.of(name)), field));
        }
      }
    }
    return members;
  }

  private Object scalar(String text, String type, Object value) {
    char[] chars = text.toCharArray();
    String[] words = type.split("[(,)]");
    return switch (words[0]) {
      case "timestamp" -> times.instant(chars, 0, chars.length).toString();
      case "timestamp_ntz" -> times.wallClock(chars, 0, chars.length).toString();
      case "date" -> times.date(chars, 0, chars.length).toString();
      case "byte", "short", "integer", "long" -> withScale(text, 0);
      case "decimal" -> withScale(text, Integer.parseInt(words[words.length - 1]));
      case "float", "double" -> floating(text, type.equals("float"));
      case "boolean" -> {
        if (!text.equalsIgnoreCase("true") && !text.equalsIgnoreCase("false")) {
          throw isNot("true or false", value);
        }
        yield Boolean.valueOf(text);
      }
      case "binary" -> {
        if (!(value instanceof String)) {
          throw isNot("Base64 text", value);
        }
        yield text;
      }
      default -> text;
    };
  }

  private static Digits withScale(String text, int scale) {
    BigDecimal number = SpelledNumbers.exact(text).stripTrailingZeros();
    return new Digits(number.setScale(Math.max(scale, number.scale())).toPlainString());
  }

  private Object floating(String text, boolean single) {
    if (SpelledNumbers.isNotFinite(text)) {
      return text;
    }
    try {
      return new Digits(
          single
              ? Float.toString(SpelledNumbers.toFloat(text))
              : Double.toString(
                  SpelledNumbers.toDouble(text.toCharArray(), 0, text.length(), rounds)));
    } catch (SfException e) {
      return withScale(text, 0);
    }
  }

  private static Map<?, ?> object(Object value) {
    if (value instanceof Map<?, ?> map) {
      return map;
    }
    throw isNot("a JSON object", value);
  }

  private static SfException isNot(String expected, Object value) {
    return invalid(
        "value %s is not %s; correct the message"
            .formatted(Escaping.value(JsonValues.json(value)), expected));
  }
}
