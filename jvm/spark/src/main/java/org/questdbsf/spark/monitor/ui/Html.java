package org.questdbsf.spark.monitor.ui;

import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Markup. Only a template and other markup get in unescaped. */
record Html(String markup) {
  static final Html NONE = new Html("");

  /** Fills each {@code %s} with a value. Null gives nothing. */
  static Html of(String template, Object... values) {
    return new Html(template.formatted(Stream.of(values).map(Html::escaped).toArray()));
  }

  static Html join(Stream<Html> parts) {
    return new Html(parts.map(Html::markup).collect(Collectors.joining()));
  }

  private static String escaped(Object value) {
    return value instanceof Html html
        ? html.markup
        : Objects.toString(value, "")
            .replace("&", "&amp;")
            .replace("<", "&lt;")
            .replace(">", "&gt;")
            .replace("\"", "&quot;")
            .replace("'", "&#39;");
  }
}
