package org.questdbsf.message;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;

/** Reads the values of one field as Spark holds them. An instance may keep scratch space. */
@FunctionalInterface
interface ValueReader {
  /**
   * Reads the value that begins at the current token, and stops at its last token.
   *
   * @throws SfException VALUE_INVALID if the field's type cannot hold the value exactly
   */
  Object read(JsonParser in, JsonToken token) throws IOException;

  /** Python and pandas write a missing value of any type as NaN, which QuestDB reads as null. */
  static boolean isNull(JsonParser in, JsonToken token) throws IOException {
    return token == JsonToken.VALUE_NULL
        || token == JsonToken.VALUE_NUMBER_FLOAT
            && in.getTextCharacters()[in.getTextOffset()] == 'N';
  }

  /** Names the current value for an error. */
  static String shown(JsonParser in) throws IOException {
    return switch (in.currentToken()) {
      case START_OBJECT -> "an object";
      case START_ARRAY -> "an array";
      case VALUE_STRING -> "text '" + Escaping.value(in.getText()) + "'";
      default -> "value " + Escaping.value(in.getText());
    };
  }

  static SfException isNot(String expected, JsonParser in) throws IOException {
    return ColumnConverter.invalid(
        "%s is not %s; correct the message or json_schema".formatted(shown(in), expected));
  }
}
