package org.questdbsf.spark.report;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;

/** JSON for Python and for dead letters, through the Jackson that Spark ships. */
public final class Json {
  private static final ObjectMapper MAPPER = new ObjectMapper();

  private Json() {}

  public static ObjectNode object() {
    return MAPPER.createObjectNode();
  }

  /** An event as {@link SfEvent#toJson} gives it. */
  public static ObjectNode of(SfEvent event) {
    return event.json();
  }

  /** Goes through bytes, because only then does Jackson escape a lone surrogate. */
  public static String text(ObjectNode json) {
    try {
      return new String(MAPPER.writeValueAsBytes(json), StandardCharsets.UTF_8);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e); // cannot happen in memory
    }
  }
}
