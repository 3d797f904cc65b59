package org.questdbsf.convert;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.DoubleStream;
import org.questdbsf.error.Escaping;

/**
 * Reads numbers from their digits. A DOUBLE or FLOAT takes a number if it is that number exactly,
 * or prints as that number with as many digits.
 */
public final class SpelledNumbers {
  /** The powers of ten that a double holds exactly. */
  private static final List<Double> TENS =
      DoubleStream.iterate(1, x -> 10 * x).limit(23).boxed().toList();

  private static final long OVER_15_DIGITS = 1_000_000_000_000_000L;
  private static final long OVER_16_DIGITS = 10 * OVER_15_DIGITS;
  private static final int DOUBLE_DIGITS = 17;

  /** Far more than the rounding error of a distance in {@link #ifShortest}. */
  private static final double MARGIN = 1e-6;

  private SpelledNumbers() {}

  /** The number that a text spells in JSON's grammar. Throws VALUE_INVALID for any other text. */
  public static BigDecimal exact(String text) {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    return TextValues.number(utf8, 0, utf8.length);
  }

  /** Whether a text is one of the usual names of NaN and the infinities. */
  public static boolean isNotFinite(String text) {
    return text.equals("NaN") || text.equals("Infinity") || text.equals("-Infinity");
  }

  /**
   * Reads a DOUBLE, or throws VALUE_INVALID.
   *
   * @param rounds whether the nearest double will do
   */
  public static double toDouble(char[] chars, int from, int length, boolean rounds) {
    double quick = quickly(chars, from, from + length);
    if (!Double.isNaN(quick)) {
      return quick;
    }
    String text = new String(chars, from, length);
    BigDecimal value = isNotFinite(text) ? null : exact(text);
    double nearest = Double.parseDouble(text);
    if (value == null || rounds && Double.isFinite(nearest) || fits(value, nearest, false)) {
      return nearest;
    }
    String fault =
        Double.isFinite(nearest)
            ? "has more digits than DOUBLE holds; declare it as DECIMAL or LONG, or list the"
                + " column in decimals_double to round it"
            : "does not fit DOUBLE";
    throw invalid("value " + Escaping.value(text) + " " + fault);
  }

  /** Reads a FLOAT, also one that was printed as a double, or throws VALUE_INVALID. */
  public static float toFloat(String text) {
    BigDecimal value = isNotFinite(text) ? null : exact(text);
    float nearest = Float.parseFloat(text);
    if (value == null || fits(value, nearest, true) || fits(value, nearest, false)) {
      return nearest;
    }
    throw invalid(
        "value %s has more digits than FLOAT holds; declare it as DOUBLE"
            .formatted(Escaping.value(text)));
  }

  /** Whether the nearest double, or float, stands for a value. */
  static boolean fits(BigDecimal value, double nearest, boolean single) {
    if (!Double.isFinite(nearest)) {
      return false;
    }
    // As with %.17g, the digits may be any rounding of the number that still reads back.
    if (nearest != 0
        && new BigDecimal(nearest)
                .round(new MathContext(value.precision(), RoundingMode.HALF_EVEN))
                .compareTo(value)
            == 0) {
      return true;
    }
    String printed = single ? Float.toString((float) nearest) : Double.toString(nearest);
    return new BigDecimal(printed).compareTo(value) == 0
        || ColumnConverter.isExact(nearest, value)
        || shortest(nearest, single).compareTo(value) == 0;
  }

  /** What most languages print. Java 17 sometimes prints more digits, such as for 2e23. */
  private static BigDecimal shortest(double number, boolean single) {
    BigDecimal exact = new BigDecimal(number);
    for (int digits = 1; digits <= DOUBLE_DIGITS; digits++) {
      // Above a power of two the gaps are wider, so the farther neighbour may still read back.
      for (RoundingMode mode : new RoundingMode[] {RoundingMode.HALF_EVEN, RoundingMode.UP}) {
        BigDecimal rounded = exact.round(new MathContext(digits, mode));
        String text = rounded.toString();
        if ((single ? Float.parseFloat(text) : Double.parseDouble(text)) == number) {
          return rounded;
        }
      }
    }
    return exact;
  }

  /** Reads a plain fraction of up to 17 digits that certainly fits. Gives NaN for all others. */
  private static double quickly(char[] chars, int from, int end) {
    int first = from < end && chars[from] == '-' ? from + 1 : from;
    int point = end;
    long digits = 0;
    for (int i = first; i < end; i++) {
      int digit = chars[i] - '0';
      if (digit >= 0 && digit <= 9 && digits < OVER_16_DIGITS) {
        digits = 10 * digits + digit;
      } else if (chars[i] == '.' && point == end) {
        point = i;
      } else {
        return Double.NaN;
      }
    }
    int scale = Math.max(0, end - point - 1);
    boolean malformed =
        point == first || point == end - 1 || chars[first] == '0' && point > first + 1;
    if (malformed || scale >= TENS.size()) {
      return Double.NaN;
    }
    double power = TENS.get(scale);
    // Up to 15 digits always read back, and one division of exact doubles rounds correctly.
    double value = digits < OVER_15_DIGITS ? (double) digits / power : ifShortest(digits, power);
    return first > from ? -value : value;
  }

  /**
   * Returns the double that prints as {@code digits / power}, or NaN if in doubt. Most doubles in
   * JSON have 16 or 17 digits. Without this method, a message with two of them among eight fields
   * takes three times as long to parse.
   *
   * <p>All distances are in units of the last digit. A fused multiplication gives the distance from
   * a candidate to the digits almost exactly, and one step of correction gives the nearest double.
   * That double prints as these digits if they lie within half the gap to its neighbours, no other
   * last digit is nearer, and neither number with one digit less lies within that half gap. At a
   * power of two the gaps differ, so each test uses the gap that makes it stricter.
   */
  private static double ifShortest(long digits, double power) {
    double high = (double) digits;
    double low = (double) (digits - (long) high);
    double value = high / power;
    value += (Math.fma(-value, power, high) + low) / power;
    double distance = Math.fma(-value, power, high) + low;
    double narrow = Math.ulp(Math.nextDown(value)) / 2 * power;
    double wide = Math.ulp(value) / 2 * power;
    double toShorter = distance - (double) (digits % 10);
    boolean certain =
        Math.abs(distance) < Math.min(narrow, 0.5) - MARGIN
            && Math.min(Math.abs(toShorter), Math.abs(toShorter + 10)) > wide + MARGIN;
    return certain ? value : Double.NaN;
  }
}
