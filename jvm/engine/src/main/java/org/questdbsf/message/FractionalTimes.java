package org.questdbsf.message;

import java.math.BigDecimal;
import java.math.MathContext;
import java.math.RoundingMode;
import java.time.Instant;
import java.time.ZoneOffset;
import org.questdbsf.convert.ColumnConverter;
import org.questdbsf.convert.ConversionRules;

/**
 * Reads a column of doubles or decimals as times, by the rule for a message's numbers. Not
 * thread-safe.
 */
public final class FractionalTimes {
  /** Decimals with no more digits than this are all different doubles. */
  private static final int SAFE_DIGITS = 15;

  private final MessageTimes times;

  /** Creates the reader for the column that the rules know by this name. */
  public FractionalTimes(String column, ConversionRules rules) {
    // The present only serves the doubts about a feed, which nobody collects here.
    Instant anyFuture = Instant.ofEpochMilli(Long.MAX_VALUE);
    times =
        new MessageTimes(ZoneOffset.UTC, rules.unitOf(column), null, rules.cutsTimes(), anyFuture);
  }

  /** A double counts as its shortest decimal, which is how a producer of JSON would print it. */
  public Instant of(double number) {
    if (!Double.isFinite(number)) {
      throw ColumnConverter.invalid("value " + number + " is not a time");
    }
    BigDecimal printed = BigDecimal.valueOf(number);
    // Before Java 19, a large double may be printed with more digits than it needs.
    for (int digits = SAFE_DIGITS; digits < printed.precision(); digits++) {
      BigDecimal shorter = printed.round(new MathContext(digits, RoundingMode.HALF_EVEN));
      if (shorter.doubleValue() == number) {
        return of(shorter);
      }
    }
    return of(printed);
  }

  /** Throws VALUE_INVALID unless the number names exactly one time. */
  public Instant of(BigDecimal number) {
    return times.instant(number);
  }
}
