package org.questdbsf.convert;

import java.math.BigDecimal;
import java.util.regex.Pattern;

/** Recognizes a number whose digits spell a date, such as 20260105. It counts nothing. */
public final class DateDigits {
  private static final String FORM = "yyyyMMddHHmmssSSS";
  private static final Pattern DIGITS =
      Pattern.compile(
          "(19|20)\\d\\d(0[1-9]|1[0-2])(0[1-9]|[12]\\d|3[01])"
              + "(([01]\\d|2[0-3])([0-5]\\d([0-5]\\d(\\d{3})?)?)?)?");

  private DateDigits() {}

  /**
   * The pattern of the date, or null. Ten digits count only from the year 1970 on, because smaller
   * ones are also the epoch seconds of the years until 2032.
   */
  public static String formOf(long number) {
    boolean mayBe =
        isFrom(1900, number, 1)
            || isFrom(1970, number, 100)
            || isFrom(1900, number, 10_000)
            || isFrom(1900, number, 1_000_000)
            || isFrom(1900, number, 1_000_000_000);
    String digits = mayBe ? Long.toString(number) : null;
    return mayBe && DIGITS.matcher(digits).matches() ? FORM.substring(0, digits.length()) : null;
  }

  /** As {@link #formOf(long)}. A number with a fraction is no date. */
  public static String formOf(BigDecimal number) {
    long digits = (long) number.precision() - number.scale();
    String form = digits > 0 && digits <= FORM.length() ? formOf(number.longValue()) : null;
    return form != null && number.stripTrailingZeros().scale() <= 0 ? form : null;
  }

  /** Whether a number is between a year and 2100, if its digits after the day give this scale. */
  private static boolean isFrom(int year, long number, long scale) {
    return number > year * 10_000L * scale && number < 21_000_000 * scale;
  }
}
