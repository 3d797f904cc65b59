package org.questdbsf.message;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.util.List;
import org.questdbsf.error.SfException;

/** Makes the objects that a reader's caller wants for exact values. */
public interface MessageValues {
  /** A number that fits a type of so many bytes. */
  Object whole(long value, int bytes);

  Object ofFloat(float value);

  Object ofDouble(double value);

  /** The value has the type's scale, and fits its precision. */
  Object decimal(BigDecimal value, int precision);

  /** Valid UTF-8 at the start of an array that is not used again. */
  Object text(byte[] utf8, int length);

  Object binary(byte[] bytes);

  Object time(Instant time);

  Object wallClock(LocalDateTime time);

  Object day(LocalDate day);

  Object array(Object[] elements);

  /** The keys come from {@link #text}. */
  Object map(Object[] keys, Object[] values);

  Object struct(List<String> names, Object[] values);

  /** Whether {@link #unfit} is asked. Otherwise such a value is a fault. */
  default boolean keepsUnfit() {
    return false;
  }

  /**
   * What stands for a value that its declared type does not take.
   *
   * @param text the value as it is written; an object or an array as JSON
   * @param isNumber whether a number was declared
   */
  default Object unfit(String text, boolean isNumber, SfException fault) {
    throw fault;
  }
}
