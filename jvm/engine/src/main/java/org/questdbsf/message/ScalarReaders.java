package org.questdbsf.message;

import static org.questdbsf.convert.ColumnConverter.invalid;
import static org.questdbsf.message.ValueReader.isNot;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.CharBuffer;
import java.time.Instant;
import java.util.Base64;
import org.questdbsf.convert.SpelledNumbers;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.net.JsonString;
import org.questdbsf.qwp.Utf8;

/**
 * Creates the readers of one column's numbers, times and texts.
 *
 * @param rounds whether the nearest double will do
 * @param format as in {@code json_formats}, or null
 */
record ScalarReaders(MessageValues values, MessageTimes times, boolean rounds, String format) {
  /** The bytes of a decimal's digits, as Kafka Connect sends them. */
  static final String BASE64 = "base64";

  /** A boolean as 1 or 0. */
  static final String NUMBER = "number";

  private static final int LONG_DIGITS = 18;

  /** The reader for a Spark type, by its name in JSON. */
  ValueReader of(String type) {
    String[] words = type.split("[(,)]");
    return switch (words[0]) {
      case "boolean" -> orUnfit(false, (in, token) -> bool(in));
      case "byte" -> whole(Byte.BYTES, "TINYINT");
      case "short" -> whole(Short.BYTES, "SMALLINT");
      case "integer" -> whole(Integer.BYTES, "INT");
      case "long" -> whole(Long.BYTES, "BIGINT");
      case "float" ->
          orUnfit(true, (in, token) -> values.ofFloat(SpelledNumbers.toFloat(digits(in))));
      case "double" ->
          orUnfit(
              true,
              (in, token) ->
                  values.ofDouble(
                      SpelledNumbers.toDouble(
                          chars(in, "a number"), in.getTextOffset(), in.getTextLength(), rounds)));
      case "decimal" -> {
        int precision = Integer.parseInt(words[1]);
        int scale = Integer.parseInt(words[2]);
        yield BASE64.equals(format)
            ? (in, token) -> decimal(ofBytes(in, token, scale), precision, scale)
            : orUnfit(true, (in, token) -> decimal(spelled(in), precision, scale));
      }
      case "binary" -> orUnfit(false, (in, token) -> values.binary(base64(in, token)));
      case "timestamp" -> orUnfit(false, (in, token) -> values.time(timestamp(in)));
      case "timestamp_ntz" ->
          orUnfit(
              false,
              (in, token) ->
                  values.wallClock(
                      times.wallClock(
                          chars(in, "a time"), in.getTextOffset(), in.getTextLength())));
      case "date" ->
          orUnfit(
              false,
              (in, token) ->
                  values.day(
                      times.date(chars(in, "a date"), in.getTextOffset(), in.getTextLength())));
      default -> this::text;
    };
  }

  /** No reader that is wrapped here moves the parser. */
  private ValueReader orUnfit(boolean isNumber, ValueReader reader) {
    if (!values.keepsUnfit()) {
      return reader;
    }
    return (in, token) -> {
      try {
        return reader.read(in, token);
      } catch (SfException e) {
        return values.unfit(token.isStructStart() ? json(in) : in.getText(), isNumber, e);
      }
    };
  }

  /** The buffer that holds a number or a text. */
  private static char[] chars(JsonParser in, String expected) throws IOException {
    if (in.currentToken() != JsonToken.VALUE_STRING && !in.currentToken().isNumeric()) {
      throw isNot(expected, in);
    }
    return in.getTextCharacters();
  }

  private static String digits(JsonParser in) throws IOException {
    return new String(chars(in, "a number"), in.getTextOffset(), in.getTextLength());
  }

  private static boolean isLong(JsonParser in) throws IOException {
    return in.currentToken() == JsonToken.VALUE_NUMBER_INT
        && (in.getTextLength() <= LONG_DIGITS
            || in.getTextLength() == LONG_DIGITS + 1
                && in.getTextCharacters()[in.getTextOffset()] != '9');
  }

  private boolean bool(JsonParser in) throws IOException {
    boolean number = NUMBER.equals(format);
    String text = in.getText();
    boolean value = text.equalsIgnoreCase("true") || (number && text.equals("1"));
    if (value || text.equalsIgnoreCase("false") || (number && text.equals("0"))) {
      return value;
    }
    SfException fault = isNot("true or false", in);
    throw text.matches("[01]")
        ? invalid(fault.fault() + ", or give the column the format number in json_formats")
        : fault;
  }

  private ValueReader whole(int bytes, String type) {
    long max = Long.MAX_VALUE >> (Long.SIZE - Byte.SIZE * bytes);
    return orUnfit(
        true,
        (in, token) -> {
          long value;
          try {
            value =
                isLong(in) ? in.getLongValue() : SpelledNumbers.exact(digits(in)).longValueExact();
          } catch (ArithmeticException e) {
            throw doesNotFit(in.getText(), type);
          }
          if (value > max || value < -max - 1) {
            throw doesNotFit(in.getText(), type);
          }
          return values.whole(value, bytes);
        });
  }

  private static BigDecimal spelled(JsonParser in) throws IOException {
    try {
      return SpelledNumbers.exact(digits(in));
    } catch (SfException e) {
      boolean encoded =
          in.isExpectedStartObjectToken()
              || in.getText().matches("([\\w+/]{4})*[\\w+/]{2}[\\w+/=]{2}");
      throw encoded
          ? invalid(
              e.fault()
                  + ". For Debezium's decimals, give the column the format base64 in json_formats")
          : e;
    }
  }

  /** Debezium sends a decimal without a declared scale as an object of its scale and its bytes. */
  private static BigDecimal ofBytes(JsonParser in, JsonToken token, int scale) throws IOException {
    if (token != JsonToken.START_OBJECT) {
      return new BigDecimal(unscaled(in, token), scale);
    }
    BigInteger unscaled = null;
    Integer own = null;
    for (String key = in.nextFieldName(); key != null; key = in.nextFieldName()) {
      JsonToken value = in.nextToken();
      if (key.equals("value")) {
        unscaled = unscaled(in, value);
      } else if (key.equals("scale")
          && value == JsonToken.VALUE_NUMBER_INT
          && in.getTextLength() < 4) {
        own = in.getIntValue();
      }
      in.skipChildren();
    }
    if (unscaled == null || own == null) {
      throw invalid("the object is not a decimal with a scale and a value; correct the message");
    }
    return new BigDecimal(unscaled, own);
  }

  private static BigInteger unscaled(JsonParser in, JsonToken token) throws IOException {
    byte[] bytes = base64(in, token);
    if (bytes.length == 0 || bytes.length > Long.SIZE) {
      throw isNot("a decimal in Base64", in);
    }
    return new BigInteger(bytes);
  }

  private Object decimal(BigDecimal value, int precision, int scale) {
    try {
      BigDecimal scaled = value.setScale(scale);
      if (scaled.precision() <= precision) {
        return values.decimal(scaled, precision);
      }
    } catch (ArithmeticException e) {
      // It has more decimals than the type.
    }
    SfException fault = doesNotFit(value.toString(), "DECIMAL(%s,%s)".formatted(precision, scale));
    if (values.keepsUnfit() && BASE64.equals(format)) {
      return values.unfit(value.toPlainString(), true, fault);
    }
    throw fault;
  }

  private static SfException doesNotFit(String value, String type) {
    return invalid(
        "value %s does not fit %s; correct the message or json_schema"
            .formatted(Escaping.value(value), type));
  }

  private Instant timestamp(JsonParser in) throws IOException {
    return isLong(in) && times.takesCounts()
        ? times.instant(in.getLongValue())
        : times.instant(chars(in, "a time"), in.getTextOffset(), in.getTextLength());
  }

  private static byte[] base64(JsonParser in, JsonToken token) throws IOException {
    if (token != JsonToken.VALUE_STRING) {
      throw isNot("Base64 text", in);
    }
    try {
      return Base64.getDecoder().decode(in.getText());
    } catch (IllegalArgumentException e) {
      throw isNot("Base64", in);
    }
  }

  /** Any other value becomes its JSON, with each number as it is written. */
  private Object text(JsonParser in, JsonToken token) throws IOException {
    if (token.isStructStart()) {
      return text(json(in));
    }
    char[] chars = in.getTextCharacters();
    int from = in.getTextOffset();
    byte[] ascii = new byte[in.getTextLength()];
    int bits = 0;
    for (int i = 0; i < ascii.length; i++) {
      bits |= chars[from + i];
      ascii[i] = (byte) chars[from + i];
    }
    return bits < 0x80
        ? values.text(ascii, ascii.length)
        : text(CharBuffer.wrap(chars, from, ascii.length));
  }

  Object text(CharSequence text) {
    byte[] bytes = new byte[(int) Utf8.maxBytes(text)];
    int length = Utf8.encode(text, bytes, 0);
    if (length < 0) {
      throw invalid("the text has half of a surrogate pair at character " + (-1 - length));
    }
    return values.text(bytes, length);
  }

  /** Reads the current value as compact JSON. */
  static String json(JsonParser in) throws IOException {
    StringBuilder json = new StringBuilder();
    copy(in, json);
    return json.toString();
  }

  private static void copy(JsonParser in, StringBuilder json) throws IOException {
    JsonToken token = in.currentToken();
    if (token == JsonToken.VALUE_STRING || token == JsonToken.FIELD_NAME) {
      JsonString.quote(json, in.getText());
    } else {
      json.append(ValueReader.isNull(in, token) ? "null" : in.getText());
    }
    if (token == JsonToken.FIELD_NAME) {
      in.nextToken();
      copy(in, json.append(':'));
    } else if (token.isStructStart()) {
      for (String comma = ""; !in.nextToken().isStructEnd(); comma = ",") {
        copy(in, json.append(comma));
      }
      json.append(in.getText());
    }
  }
}
