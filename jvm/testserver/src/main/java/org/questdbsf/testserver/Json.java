package org.questdbsf.testserver;

import java.util.List;
import java.util.Map;
import org.questdbsf.net.sql.JsonReader;

/** Strictly converts JSON to and from Map, List, String, Long, Double, Boolean and null. */
final class Json {
  private Json() {}

  /** Reads one value; {@link IllegalArgumentException} gives the position of an error. */
  static Object parse(String text) {
    try {
      return JsonReader.read(text);
    } catch (JsonReader.MalformedJsonException e) {
      throw new IllegalArgumentException("JSON: " + e.getMessage(), e);
    }
  }

  static String write(Object value) {
    StringBuilder out = new StringBuilder();
    write(value, out);
    return out.toString();
  }

  private static void write(Object value, StringBuilder out) {
    if (value instanceof Map<?, ?> map) {
      String comma = "{";
      for (Map.Entry<?, ?> entry : map.entrySet()) {
        out.append(comma);
        quote(entry.getKey().toString(), out);
        out.append(": ");
        write(entry.getValue(), out);
        comma = ", ";
      }
      out.append(map.isEmpty() ? "{}" : "}");
    } else if (value instanceof List<?> list) {
      String comma = "[";
      for (Object item : list) {
        out.append(comma);
        write(item, out);
        comma = ", ";
      }
      out.append(list.isEmpty() ? "[]" : "]");
    } else if (value instanceof CharSequence string) {
      quote(string, out);
    } else {
      out.append(value);
    }
  }

  private static void quote(CharSequence string, StringBuilder out) {
    out.append('"');
    for (int i = 0; i < string.length(); i++) {
      char c = string.charAt(i);
      if (c == '"' || c == '\\') {
        out.append('\\').append(c);
      } else if (c < ' ') {
        out.append(String.format("\\u%04x", (int) c));
      } else {
        out.append(c);
      }
    }
    out.append('"');
  }
}
