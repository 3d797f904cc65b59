package org.questdbsf.convert;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.math.BigInteger;
import java.time.Instant;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;

/** Converts times between units. A unit is given in nanoseconds. */
public final class TimeValues {
  public static final long SECOND = 1_000_000_000;
  static final long MILLI = 1_000_000;
  static final long MICRO = 1_000;
  public static final long YEAR_10000 = 253_402_300_800L;

  /** Seconds in the year 1970, and in the year before it. */
  static final long YEAR = 365 * 86_400L;

  /** Seconds of the years 1973 to 2286: a number in this range is probably a time. */
  public static final long PLAUSIBLE_FROM = 100_000_000L;

  public static final long PLAUSIBLE_TO = 10_000_000_000L;

  private TimeValues() {}

  static long unit(QwpType column) {
    return column == QwpType.DATE ? MILLI : column == QwpType.TIMESTAMP_NANOS ? 1 : MICRO;
  }

  /** The unit of a name in {@link ConversionRules#UNITS}. */
  public static long unit(String name) {
    return switch (name) {
      case "s" -> SECOND;
      case "ms" -> MILLI;
      case "ns" -> 1;
      default -> MICRO;
    };
  }

  /** Converts a time exactly. */
  static long convert(long time, long from, long to) {
    if (from == to) {
      return time;
    }
    if (from < to) {
      if (time % (to / from) != 0) {
        throw losesPrecision(instant(time, from), to);
      }
      return time / (to / from);
    }
    long scaled = time * (from / to);
    if (Math.multiplyHigh(time, from / to) != scaled >> 63 || scaled == Long.MIN_VALUE) {
      throw outOfRange(time, to);
    }
    return scaled;
  }

  static long convert(Instant time, long to) {
    if (time.getNano() % to != 0) {
      throw losesPrecision(time, to);
    }
    BigInteger units =
        BigInteger.valueOf(time.getEpochSecond())
            .multiply(BigInteger.valueOf(SECOND / to))
            .add(BigInteger.valueOf(time.getNano() / to));
    if (units.abs().bitLength() >= Long.SIZE) {
      throw outOfRange(time, to);
    }
    return units.longValue();
  }

  /** Returns the coarser unit in which a number would be a recent time, or null. */
  static String plausibleUnit(long number, long assumed) {
    if (number >= PLAUSIBLE_TO * (SECOND / 1000 / assumed)) {
      return null; // the usual case, decided without a loop
    }
    for (String name : ConversionRules.UNITS) {
      long seconds = number / (SECOND / unit(name));
      if (unit(name) > assumed && seconds >= PLAUSIBLE_FROM && seconds < PLAUSIBLE_TO) {
        return name;
      }
    }
    return null;
  }

  static boolean isAfter9999(long number, long unit) {
    return number / (SECOND / unit) >= YEAR_10000;
  }

  /** The time of a count since 1970. */
  public static Instant instant(long time, long unit) {
    long perSecond = SECOND / unit;
    return Instant.ofEpochSecond(
        Math.floorDiv(time, perSecond), Math.floorMod(time, perSecond) * unit);
  }

  /** A unit in words. */
  public static String name(long unit) {
    return unit == SECOND
        ? "seconds"
        : unit == MILLI ? "milliseconds" : unit == MICRO ? "microseconds" : "nanoseconds";
  }

  private static SfException losesPrecision(Instant time, long unit) {
    return new LostPrecision(
        "time %s would lose precision in %s".formatted(time, name(unit)), time, unit);
  }

  private static SfException outOfRange(Object time, long unit) {
    return invalid("time %s is out of range in %s".formatted(time, name(unit)));
  }
}
