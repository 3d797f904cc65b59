package org.questdbsf.spark.json;

import static org.questdbsf.convert.ColumnConverter.invalid;
import static org.questdbsf.spark.json.ValueReader.isNot;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.CharBuffer;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoField;
import java.util.Base64;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.Decimal;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.unsafe.types.UTF8String;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.MessageTimes;
import org.questdbsf.convert.SpelledNumbers;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.net.JsonString;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.Utf8;
import org.questdbsf.spark.plan.SparkType;

/**
 * Creates the readers of numbers, times and texts.
 *
 * @param zone of times without an offset
 */
record ScalarReaders(ConversionRules rules, ZoneId zone) {
  private static final int LONG_DIGITS = 18;

  /** The reader for a type that {@code MessageColumn} allows, under the options for a column. */
  ValueReader of(DataType type, String column) {
    MessageTimes times = new MessageTimes(zone, rules.unitOf(column));
    boolean rounds = rules.asDouble().contains(Names.fold(column));
    return switch (SparkType.of(type)) {
      case BOOLEAN -> (in, token) -> bool(in);
      case BYTE -> (in, token) -> (byte) whole(in, Byte.MAX_VALUE, type);
      case SHORT -> (in, token) -> (short) whole(in, Short.MAX_VALUE, type);
      case INT -> (in, token) -> (int) whole(in, Integer.MAX_VALUE, type);
      case LONG -> (in, token) -> whole(in, Long.MAX_VALUE, type);
      case FLOAT -> (in, token) -> SpelledNumbers.toFloat(digits(in));
      case DOUBLE ->
          (in, token) ->
              SpelledNumbers.toDouble(
                  chars(in, "a number"), in.getTextOffset(), in.getTextLength(), rounds);
      case DECIMAL -> (in, token) -> decimal(in, (DecimalType) type);
      case STRING -> ScalarReaders::text;
      case BINARY -> ScalarReaders::base64;
      case TIMESTAMP -> (in, token) -> timestamp(in, times);
      case TIMESTAMP_NTZ -> (in, token) -> wallClock(in, times);
      case DATE -> (in, token) -> day(in, times);
      default -> throw new IllegalArgumentException("no reader for " + type);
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

  private static boolean bool(JsonParser in) throws IOException {
    boolean value = in.getText().equalsIgnoreCase("true");
    if (!value && !in.getText().equalsIgnoreCase("false")) {
      throw isNot("true or false", in);
    }
    return value;
  }

  private static long whole(JsonParser in, long max, DataType type) throws IOException {
    long value;
    try {
      value = isLong(in) ? in.getLongValue() : SpelledNumbers.exact(digits(in)).longValueExact();
    } catch (ArithmeticException e) {
      throw doesNotFit(in, type);
    }
    if (value > max || value < -max - 1) {
      throw doesNotFit(in, type);
    }
    return value;
  }

  private static Decimal decimal(JsonParser in, DecimalType type) throws IOException {
    BigDecimal value;
    try {
      value = SpelledNumbers.exact(digits(in)).setScale(type.scale());
    } catch (ArithmeticException e) {
      throw doesNotFit(in, type);
    }
    if (value.precision() > type.precision()) {
      throw doesNotFit(in, type);
    }
    return Decimal.apply(value, type.precision(), type.scale());
  }

  private static SfException doesNotFit(JsonParser in, DataType type) throws IOException {
    return invalid(
        "value %s does not fit %s; correct the message or json_schema"
            .formatted(Escaping.value(in.getText()), type.sql()));
  }

  /** A time with nanoseconds stays an {@link Instant}, and its column decides whether it fits. */
  private static Object timestamp(JsonParser in, MessageTimes times) throws IOException {
    Instant time =
        isLong(in)
            ? times.instant(in.getLongValue())
            : times.instant(chars(in, "a time"), in.getTextOffset(), in.getTextLength());
    return hasNanos(time) ? time : (Object) micros(time);
  }

  private static long wallClock(JsonParser in, MessageTimes times) throws IOException {
    var wall = times.wallClock(chars(in, "a time"), in.getTextOffset(), in.getTextLength());
    Instant asInUtc = wall.toInstant(ZoneOffset.UTC);
    if (hasNanos(asInUtc)) {
      throw invalid("time " + wall + " would lose precision in microseconds");
    }
    return micros(asInUtc);
  }

  private static int day(JsonParser in, MessageTimes times) throws IOException {
    return (int)
        times.date(chars(in, "a date"), in.getTextOffset(), in.getTextLength()).toEpochDay();
  }

  private static boolean hasNanos(Instant time) {
    return time.get(ChronoField.NANO_OF_SECOND) % 1000 != 0;
  }

  private static long micros(Instant time) {
    return time.getEpochSecond() * 1_000_000 + time.getNano() / 1000;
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
  private static UTF8String text(JsonParser in, JsonToken token) throws IOException {
    if (token.isStructStart()) {
      StringBuilder json = new StringBuilder();
      copy(in, json);
      return utf8(json);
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
        ? UTF8String.fromBytes(ascii)
        : utf8(CharBuffer.wrap(chars, from, ascii.length));
  }

  static UTF8String utf8(CharSequence text) {
    byte[] bytes = new byte[(int) Utf8.maxBytes(text)];
    int length = Utf8.encode(text, bytes, 0);
    if (length < 0) {
      throw invalid("the text has half of a surrogate pair at character " + (-1 - length));
    }
    return UTF8String.fromBytes(bytes, 0, length);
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
