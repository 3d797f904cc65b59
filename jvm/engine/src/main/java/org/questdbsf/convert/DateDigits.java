package org.questdbsf.convert;

import java.util.regex.Pattern;

/** Recognizes a number whose digits spell a date, such as 20260105. It counts nothing. */
final class DateDigits {
  private static final String FORM = "yyyyMMddHHmmssSSS";
  private static final Pattern DIGITS =
      Pattern.compile(
          "(19|20)\\d\\d(0[1-9]|1[0-2])(0[1-9]|[12]\\d|3[01])"
              + "(([01]\\d|2[0-3])([0-5]\\d){2}(\\d{3})?)?");

  private DateDigits() {}

  /**
   * The pattern of the date, or null. Ten and twelve digits are left out, because they are also
   * recent times in seconds or milliseconds.
   */
  static String formOf(long number) {
    boolean mayBe =
        isBetween(number, 1) || isBetween(number, 1_000_000) || isBetween(number, 1_000_000_000);
    String digits = mayBe ? Long.toString(number) : null;
    return mayBe && DIGITS.matcher(digits).matches() ? FORM.substring(0, digits.length()) : null;
  }

  private static boolean isBetween(long number, long scale) {
    return number > 19_000_100 * scale && number < 21_000_000 * scale;
  }
}
