package org.questdbsf.deadletter;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.Arrays;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.questdbsf.convert.SpelledNumbers;
import org.questdbsf.error.SfException;
import org.questdbsf.message.MessageValues;
import org.questdbsf.net.sql.JsonReader.Digits;

/**
 * Represents the values that a message's parser finds as those of any other dead-letter record, so
 * that {@link JsonValues} can write both. A value that does not fit its declared type is left to
 * the table, which may have been widened for it.
 */
final class LetterValues implements MessageValues {
  /** A value that only a column of texts can take. */
  record Unfit(String text, SfException fault) {}

  @Override
  public Object whole(long value, int bytes) {
    return new Digits(Long.toString(value));
  }

  @Override
  public Object ofFloat(float value) {
    return Float.isFinite(value) ? new Digits(Float.toString(value)) : Float.toString(value);
  }

  @Override
  public Object ofDouble(double value) {
    return Double.isFinite(value) ? new Digits(Double.toString(value)) : Double.toString(value);
  }

  @Override
  public Object decimal(BigDecimal value, int precision) {
    return new Digits(value.toPlainString());
  }

  @Override
  public Object text(byte[] utf8, int length) {
    return new String(utf8, 0, length, StandardCharsets.UTF_8);
  }

  @Override
  public Object binary(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  @Override
  public Object time(Instant time) {
    return time.toString();
  }

  @Override
  public Object wallClock(LocalDateTime time) {
    return time.toString();
  }

  @Override
  public Object day(LocalDate day) {
    return day.toString();
  }

  @Override
  public Object array(Object[] elements) {
    return Arrays.asList(elements);
  }

  @Override
  public Object map(Object[] keys, Object[] values) {
    Map<Object, Object> members = new LinkedHashMap<>();
    for (int i = 0; i < keys.length; i++) {
      members.put(keys[i], values[i]);
    }
    return members;
  }

  @Override
  public Object struct(List<String> names, Object[] values) {
    return map(names.toArray(), values);
  }

  @Override
  public boolean keepsUnfit() {
    return true;
  }

  @Override
  public Object unfit(String text, boolean isNumber, SfException fault) {
    if (isNumber && isNumber(text)) {
      return new Digits(text);
    }
    boolean nested = text.startsWith("{") || text.startsWith("[");
    String advice = ". If it means null, name it in --option json_nulls=WORD";
    return new Unfit(text, nested ? fault : invalid(fault.fault() + advice));
  }

  private static boolean isNumber(String text) {
    try {
      SpelledNumbers.exact(text);
      return true;
    } catch (SfException e) {
      return false;
    }
  }
}
