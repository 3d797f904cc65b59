package org.questdbsf.deadletter;

import static java.util.stream.Collectors.joining;
import static org.questdbsf.convert.ColumnConverter.invalid;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.questdbsf.admission.RecordedCast;
import org.questdbsf.convert.ClockChange;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.NestedLists;
import org.questdbsf.convert.SpelledNumbers;
import org.questdbsf.convert.TimeText;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.message.FractionalTimes;
import org.questdbsf.net.JsonString;
import org.questdbsf.net.sql.JsonReader.Digits;
import org.questdbsf.qwp.encode.ColumnBuffer;

/**
 * Decodes a dead letter's JSON value to its original type, and passes it to the column's converter.
 * The kind that the line records is only a hint: older lines have none, and an operator may have
 * edited the value. A missing kind is inferred from the value and the column's type.
 *
 * @param cast null unless the column has a recorded Spark type
 * @param fractions null unless the column is the designated timestamp
 * @param onChange takes the clock change that repeats or skips the value
 */
record JsonValues(
    ColumnConverter converter,
    ColumnBuffer out,
    ZoneId zone,
    RecordedCast cast,
    FractionalTimes fractions,
    Consumer<ClockChange> onChange) {

  private static final Pattern WHOLE = Pattern.compile("-?\\d+");
  private static final Pattern BASE64_OF_16_OR_32 = Pattern.compile(".{22}==|.{43}=");
  private static final String NOT_UTF8 = "not_utf8_base64";

  /** More digits than any column holds; a larger exponent would be expanded into text. */
  private static final int MAX_SCALE = 400;

  /** Writes a value that is not null. */
  void put(Object value, String kind) {
    byte[] bytes = bytesOfText(value);
    if (value instanceof LetterValues.Unfit unfit) {
      if (!converter.target().isText()) {
        throw unfit.fault();
      }
      converter.putText(unfit.text(), out);
    } else if (bytes != null) {
      converter.putText(bytes, 0, bytes.length, out);
    } else if ("JSON".equals(kind) || value instanceof Map) {
      converter.putText(json(value), out);
    } else if (value instanceof Boolean flag) {
      converter.putBoolean(flag, out);
    } else if (value instanceof Digits number) {
      putNumber(number.text(), kind == null ? "" : kind);
    } else if (value instanceof String text) {
      putString(text, kind == null ? kindOf(text) : kind);
    } else if (kind == null && column() == ValueKind.TEXT) {
      converter.putText(json(value), out);
    } else {
      int dimensions = column() == ValueKind.ARRAY ? converter.target().precision() : 1;
      NestedLists.put((List<?>) elements(value), dimensions, converter, out);
    }
  }

  /** The bytes of a text that was saved in Base64; null for any other value. */
  static byte[] bytesOfText(Object value) {
    return value instanceof Map<?, ?> map && map.get(NOT_UTF8) instanceof String bytes
        ? base64(bytes)
        : null;
  }

  private ValueKind column() {
    return ValueKind.of(converter.target().type());
  }

  private void putNumber(String text, String kind) {
    Number number = exact(text);
    boolean floating = column() == ValueKind.FLOAT || column() == ValueKind.DOUBLE;
    boolean isDouble =
        kind.equals("DOUBLE") && Double.toString(Double.parseDouble(text)).equals(text);
    if (fractions != null && (kind.equals("DOUBLE") || kind.equals("DECIMAL"))) {
      converter.putTime(
          isDouble ? fractions.of(Double.parseDouble(text)) : fractions.of(new BigDecimal(text)),
          out);
    } else if (kind.equals("FLOAT") && Float.toString(Float.parseFloat(text)).equals(text)) {
      converter.putFloat(Float.parseFloat(text), out);
    } else if (isDouble) {
      converter.putDouble(Double.parseDouble(text), out);
    } else if (kind.equals("DECIMAL")) {
      converter.putDecimal(new BigDecimal(text), out);
    } else if (kind.equals("NANOS_OF_DAY")) { // stored as microseconds
      converter.putDecimal(new BigDecimal(text).movePointLeft(3).stripTrailingZeros(), out);
    } else if (number instanceof Long whole) {
      putInteger(whole);
    } else if (floating) {
      converter.putText(text, out); // fits if the column prints the same number
    } else {
      converter.putDecimal((BigDecimal) number, out);
    }
  }

  private void putInteger(long value) {
    try {
      converter.putInteger(value, out);
    } catch (SfException e) {
      throw column() == ValueKind.TIME ? invalid(e.fault() + "; see --timestamp-unit") : e;
    }
  }

  private static Number exact(String text) {
    try {
      BigDecimal number = new BigDecimal(text);
      if (WHOLE.matcher(text).matches() && number.unscaledValue().bitLength() < Long.SIZE) {
        return number.longValue();
      }
      if (Math.abs((long) number.scale()) <= MAX_SCALE) {
        return number;
      }
    } catch (NumberFormatException e) {
      // The exponent overflows an int, which is beyond MAX_SCALE too.
    }
    throw invalid("value " + Escaping.value(text) + " is out of the range of every type");
  }

  private String kindOf(String text) {
    return switch (column()) {
      case BINARY -> "BINARY";
      case UUID, LONG256 -> BASE64_OF_16_OR_32.matcher(text).matches() ? "BINARY" : "TEXT";
      case TIME -> "TIME";
      case INTEGER, FLOAT, DOUBLE, DECIMAL -> "DOUBLE";
      case BOOLEAN, TEXT, CHAR, IPV4, GEOHASH, ARRAY -> "TEXT";
    };
  }

  private void putString(String text, String kind) {
    Instant time = kind.equals("TIME") ? time(text) : null;
    if (time != null) {
      converter.putTime(time, out);
    } else if (fractions != null && SpelledNumbers.isNotFinite(text)) {
      throw invalid("value " + text + " is not a time; set one");
    } else if (cast != null) {
      converter.putTime(
          castInstant(ColumnConverter.instantOfText(text.getBytes(StandardCharsets.UTF_8))), out);
    } else if (kind.equals("BINARY")) {
      converter.putBinary(base64(text), out);
    } else if ((kind.equals("FLOAT") || kind.equals("DOUBLE"))
        && SpelledNumbers.isNotFinite(text)) {
      converter.putDouble(Double.parseDouble(text), out);
    } else {
      converter.putText(text, out);
    }
  }

  /** Null if the text is no time. A date is its midnight in UTC, as the sink stores it. */
  private Instant time(String text) {
    TimeText parser = new TimeText(false, "");
    LocalDateTime wall;
    try {
      wall = parser.read(text.toCharArray(), 0, text.length());
    } catch (SfException e) {
      return null;
    }
    if (parser.offset() != null) {
      Instant time = wall.toInstant(parser.offset());
      return cast == null ? time : castInstant(time);
    }
    if (cast != null && cast.isLocal()) {
      cast.changeOfWallClock(wall).ifPresent(onChange);
      return cast.ofWallClock(wall);
    }
    return text.contains(":") || text.contains("T") ? inZone(wall) : wall.toInstant(ZoneOffset.UTC);
  }

  private Instant castInstant(Instant time) {
    cast.changeOfInstant(time).ifPresent(onChange);
    return cast.ofInstant(time);
  }

  private Instant inZone(LocalDateTime wallClock) {
    ClockChange.at(wallClock, zone).ifPresent(onChange);
    if (zone.getRules().getValidOffsets(wallClock).isEmpty()) {
      throw invalid("time %s does not exist in %s; correct it".formatted(wallClock, zone));
    }
    return wallClock.atZone(zone).toInstant();
  }

  private static byte[] base64(String text) {
    try {
      return Base64.getDecoder().decode(text);
    } catch (IllegalArgumentException e) {
      throw invalid("value '" + Escaping.value(text) + "' is not base64");
    }
  }

  /** A fraction counts as the double that prints as the same number, if there is one. */
  private static Object elements(Object value) {
    if (value instanceof LetterValues.Unfit unfit) {
      throw unfit.fault();
    }
    if (value instanceof List<?> list) {
      return list.stream().map(JsonValues::elements).toList();
    }
    if (value instanceof Digits digits) {
      Number number = exact(digits.text());
      double nearest = Double.parseDouble(digits.text());
      boolean same =
          number instanceof BigDecimal decimal
              && Double.isFinite(nearest)
              && BigDecimal.valueOf(nearest).compareTo(decimal) == 0;
      return same ? (Number) nearest : number;
    }
    return value instanceof String text && SpelledNumbers.isNotFinite(text)
        ? Double.valueOf(text)
        : value;
  }

  static String json(Object value) {
    if (value instanceof LetterValues.Unfit unfit) {
      throw unfit.fault();
    }
    if (value instanceof Map<?, ?> map) {
      if (map.containsKey(NOT_UTF8)) {
        throw invalid("a nested text is not UTF-8; correct it");
      }
      return map.entrySet().stream()
          .map(entry -> json(entry.getKey()) + ":" + json(entry.getValue()))
          .collect(joining(",", "{", "}"));
    }
    if (value instanceof List<?> list) {
      return list.stream().map(JsonValues::json).collect(joining(",", "[", "]"));
    }
    if (value instanceof Digits number) {
      return number.text();
    }
    return value instanceof String text ? JsonString.quote(text) : String.valueOf(value);
  }
}
