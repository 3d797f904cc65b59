package org.questdbsf.spark.report;

import org.questdbsf.net.JsonString;

/** Builds a flat or nested JSON object for Python to read. */
public final class JsonObject {
  private final StringBuilder text = new StringBuilder("{");

  public JsonObject put(String name, long value) {
    name(name).append(value);
    return this;
  }

  /** Adds a string, which may be null. */
  public JsonObject put(String name, String value) {
    name(name);
    if (value == null) {
      text.append("null");
    } else {
      JsonString.quote(text, value);
    }
    return this;
  }

  public JsonObject put(String name, JsonObject value) {
    name(name).append(value);
    return this;
  }

  private StringBuilder name(String name) {
    if (text.length() > 1) {
      text.append(',');
    }
    JsonString.quote(text, name);
    return text.append(':');
  }

  @Override
  public String toString() {
    return text + "}";
  }
}
