package org.questdbsf.net.sql;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonFactoryBuilder;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonParser.NumberType;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads one JSON text into Map (in order), List, String, Long (a whole number that fits), Double
 * (any other number), Boolean and null. Strict: no trailing text, no duplicate names, no lone
 * surrogates, no deeper than 64.
 */
public final class JsonReader {

  /** Invalid JSON. The message gives the position. */
  public static final class MalformedJsonException extends Exception {
    private static final long serialVersionUID = 1L;

    private final String problem;

    MalformedJsonException(String problem) {
      super(problem);
      this.problem = problem;
    }

    MalformedJsonException(String problem, long position) {
      super(problem + " at character " + position);
      this.problem = problem;
    }

    /** The message without the position. */
    public String problem() {
      return problem;
    }
  }

  /** A number as it is written. */
  public record Digits(String text) {}

  private static final int MAX_DEPTH = 64;
  private static final int LONG_DIGITS = 20;

  private static final JsonFactory FACTORY = factory().build();
  private static final JsonFactory OF_RESPONSES =
      factory().enable(JsonReadFeature.ALLOW_UNESCAPED_CONTROL_CHARS).build();

  private final JsonParser in;
  private final boolean keepDigits;

  private JsonReader(JsonParser in, boolean keepDigits) {
    this.in = in;
    this.keepDigits = keepDigits;
  }

  /** Names may be data, so the factory must not remember them. */
  private static JsonFactoryBuilder factory() {
    return new JsonFactoryBuilder()
        .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
        .disable(StreamReadFeature.INCLUDE_SOURCE_IN_LOCATION)
        .streamReadConstraints(anyLength());
  }

  /** A dead letter may hold any text, also as the key of a map. */
  private static StreamReadConstraints anyLength() {
    StreamReadConstraints.Builder limits = StreamReadConstraints.builder();
    try {
      limits.getClass().getMethod("maxNameLength", int.class).invoke(limits, Integer.MAX_VALUE);
    } catch (ReflectiveOperationException e) {
      // The Jackson of Spark 3.5 has no such limit.
    }
    return limits.maxStringLength(Integer.MAX_VALUE).maxNumberLength(Integer.MAX_VALUE).build();
  }

  /** Reads a text that holds exactly one value. */
  public static Object read(String text) throws MalformedJsonException {
    return read(text, FACTORY, false);
  }

  /** As {@link #read(String)}, for QuestDB's JSON, which leaves a NUL in a VARCHAR unescaped. */
  static Object readResponse(String text) throws MalformedJsonException {
    return read(text, OF_RESPONSES, false);
  }

  /** As {@link #read(String)}, but every number becomes {@link Digits}. */
  public static Object readExactly(String text) throws MalformedJsonException {
    return read(text, FACTORY, true);
  }

  private static Object read(String text, JsonFactory factory, boolean keepDigits)
      throws MalformedJsonException {
    try (JsonParser in = factory.createParser(text)) {
      return new JsonReader(in, keepDigits).whole();
    } catch (IOException e) {
      throw new UncheckedIOException(e); // cannot happen in memory
    }
  }

  private Object whole() throws IOException, MalformedJsonException {
    try {
      in.nextToken();
      Object value = value(0);
      require(in.nextToken() == null, "unexpected text after the value");
      return value;
    } catch (JsonProcessingException e) {
      throw malformed("invalid JSON"); // Jackson's text quotes the input, which may have a secret
    }
  }

  private Object value(int depth) throws IOException, MalformedJsonException {
    require(in.hasCurrentToken(), "unexpected end of input");
    require(
        depth < MAX_DEPTH || !in.currentToken().isStructStart(), "nested deeper than " + MAX_DEPTH);
    return switch (in.currentToken()) {
      case START_OBJECT -> object(depth + 1);
      case START_ARRAY -> array(depth + 1);
      case VALUE_STRING -> text();
      case VALUE_NUMBER_INT, VALUE_NUMBER_FLOAT -> keepDigits ? new Digits(in.getText()) : number();
      case VALUE_TRUE, VALUE_FALSE -> in.getBooleanValue();
      default -> null;
    };
  }

  private Map<String, Object> object(int depth) throws IOException, MalformedJsonException {
    Map<String, Object> object = new LinkedHashMap<>();
    while (in.nextToken() == JsonToken.FIELD_NAME) {
      String name = text();
      if (object.containsKey(name)) {
        throw malformed("duplicate name " + name);
      }
      in.nextToken();
      object.put(name, value(depth));
    }
    return object;
  }

  private List<Object> array(int depth) throws IOException, MalformedJsonException {
    List<Object> array = new ArrayList<>();
    while (in.nextToken() != JsonToken.END_ARRAY) {
      array.add(value(depth));
    }
    return array;
  }

  private String text() throws IOException, MalformedJsonException {
    String text = in.getText();
    for (int at = 0; at < text.length(); at++) {
      if (Character.isSurrogate(text.charAt(at))) {
        require(!Character.isBmpCodePoint(text.codePointAt(at++)), "lone surrogate in a string");
      }
    }
    return text;
  }

  private Object number() throws IOException {
    if (in.hasToken(JsonToken.VALUE_NUMBER_INT)
        && in.getTextLength() <= LONG_DIGITS
        && in.getNumberType() != NumberType.BIG_INTEGER) {
      return in.getLongValue();
    }
    return Double.valueOf(in.getText());
  }

  private void require(boolean holds, String otherwise) throws MalformedJsonException {
    if (!holds) {
      throw malformed(otherwise);
    }
  }

  private MalformedJsonException malformed(String what) {
    return new MalformedJsonException(what, in.currentLocation().getCharOffset());
  }
}
