package org.questdbsf.convert;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.math.BigDecimal;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.List;
import java.util.regex.Pattern;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;

/**
 * Reads the times of one field of JSON messages, for the sink and for a replay. Each method throws
 * VALUE_INVALID unless its value names exactly one time. Not thread-safe.
 */
public final class MessageTimes {
  private static final long YEAR_1 = -62_135_596_800L;

  /** What Java and Go print after an offset. The offset alone decides. */
  private static final Pattern ZONE_NAME = Pattern.compile("\\[[\\w/+:-]+]| [A-Z]{3,5}");

  private static final Pattern YEAR_LAST = Pattern.compile("\\d\\d?[-/.]\\d\\d?[-/.]\\d\\d");

  private final ZoneId zone;
  private final long unit; // in nanoseconds; 0 if each number decides

  // The text that is being read.
  private char[] chars;
  private int from;
  private int at;
  private int end;

  /**
   * Creates the reader.
   *
   * @param zone of times without an offset
   * @param unit of numbers, as {@link ConversionRules#unitOf} gives it
   */
  public MessageTimes(ZoneId zone, String unit) {
    this.zone = zone;
    this.unit = ConversionRules.UNITS.contains(unit) ? TimeValues.unit(unit) : 0;
  }

  /** Reads a count since 1970. */
  public Instant instant(long number) {
    long nanos = unit == 0 ? unitOf((double) number) : unit;
    check(number, nanos, Math.floorDiv(number, TimeValues.SECOND / nanos));
    return TimeValues.instant(number, nanos);
  }

  /** Reads a date with an optional time and offset, or the digits of a count since 1970. */
  public Instant instant(char[] text, int offset, int length) {
    begin(text, offset, length);
    if (looksLikeNumber()) {
      return instant(SpelledNumbers.exact(new String(text, offset, length)));
    }
    try {
      LocalDateTime wall = dateAndTime();
      return wall.toInstant(at == end ? offsetInZone(wall) : offset());
    } catch (DateTimeException e) {
      throw impossible(e);
    }
  }

  private Instant instant(BigDecimal number) {
    long nanos = unit == 0 ? unitOf(number.doubleValue()) : unit;
    BigDecimal seconds = number.multiply(BigDecimal.valueOf(nanos, 9));
    check(number, nanos, (long) seconds.doubleValue());
    BigDecimal rest = seconds.subtract(BigDecimal.valueOf(seconds.longValue())).movePointRight(9);
    if (rest.compareTo(BigDecimal.valueOf(rest.longValue())) != 0) {
      throw fault("is finer than nanoseconds");
    }
    return Instant.ofEpochSecond(seconds.longValue(), rest.longValue());
  }

  /** Reads a date with an optional time, and without an offset. */
  public LocalDateTime wallClock(char[] text, int offset, int length) {
    begin(text, offset, length);
    try {
      LocalDateTime wall = dateAndTime();
      if (at < end) {
        throw fault("would lose its offset " + offset() + "; declare the field as TIMESTAMP");
      }
      return wall;
    } catch (DateTimeException e) {
      throw impossible(e);
    }
  }

  /** Reads a date, or its midnight. */
  public LocalDate date(char[] text, int offset, int length) {
    LocalDateTime wall = wallClock(text, offset, length);
    if (!wall.toLocalTime().equals(LocalTime.MIDNIGHT)) {
      throw fault("would lose its time of day; declare the field as TIMESTAMP");
    }
    return wall.toLocalDate();
  }

  /** The only unit that can make a recent time: the ranges of the units are far apart. */
  private static long unitOf(double number) {
    long nanos = TimeValues.SECOND;
    for (double limit = 5.0 * TimeValues.PLAUSIBLE_TO; number > limit && nanos > 1; limit *= 1000) {
      nanos /= 1000;
    }
    return nanos;
  }

  private void check(Number number, long nanos, long seconds) {
    if (unit == 0 && (seconds < TimeValues.PLAUSIBLE_FROM || seconds >= TimeValues.PLAUSIBLE_TO)) {
      throw invalid(
          "value %s is not a time between 1973 and 2286 in any unit; give its unit in timestamp_units"
              .formatted(Escaping.value(number)));
    }
    if (seconds < YEAR_1 || seconds >= TimeValues.YEAR_10000) {
      throw invalid(
          "value %s in %s is outside the years 1 to 9999; correct its unit in timestamp_units"
              .formatted(Escaping.value(number), TimeValues.name(nanos)));
    }
  }

  private void begin(char[] text, int offset, int length) {
    chars = text;
    from = offset;
    at = offset;
    end = offset + length;
  }

  private boolean looksLikeNumber() {
    skip('-');
    boolean digits = skipDigits() && (!skip('.') || skipDigits());
    boolean number = digits && (at == end || skip('e') || skip('E'));
    at = from;
    return number;
  }

  private LocalDateTime dateAndTime() {
    int year = digits(4);
    char mark = at < end && chars[at] == '/' ? '/' : '-';
    boolean marked = skip(mark);
    int month = digits(2);
    require(skip(mark) == marked);
    int day = digits(2);
    if (at == end) {
      require(marked); // eight digits may be a count, or have the year last
      return LocalDateTime.of(year, month, day, 0, 0);
    }
    require(skip('T') || marked && (skip(' ') || skip('t')));
    int hour = digits(2);
    require(skip(':') == marked);
    int minute = digits(2);
    boolean hasSeconds = marked ? skip(':') : isDigit();
    int second = hasSeconds ? digits(2) : 0;
    int nanos = hasSeconds && (skip('.') || skip(',')) ? fraction() : 0;
    return LocalDateTime.of(year, month, day, hour, minute, second, nanos);
  }

  private int fraction() {
    require(isDigit());
    int nanos = 0;
    for (int worth = 100_000_000; isDigit(); worth /= 10) {
      int digit = chars[at++] - '0';
      if (worth == 0 && digit != 0) {
        throw fault("is finer than nanoseconds");
      }
      nanos += worth * digit;
    }
    return nanos;
  }

  private ZoneOffset offset() {
    skip(' ');
    ZoneOffset offset = ZoneOffset.UTC;
    boolean utc = skip('Z') || skip('z') || (skip("UTC") || skip("GMT")) && at == end;
    if (!utc) {
      int sign = skip('-') ? -1 : 1;
      require(sign < 0 || skip('+'));
      int hours = digits(at + 1 == end || at + 1 < end && chars[at + 1] == ':' ? 1 : 2);
      int minutes = skip(':') || isDigit() ? digits(2) : 0;
      int seconds = skip(':') ? digits(2) : 0;
      offset = ZoneOffset.ofHoursMinutesSeconds(sign * hours, sign * minutes, sign * seconds);
    }
    require(at == end || ZONE_NAME.matcher(new String(chars, at, end - at)).matches());
    return offset;
  }

  private ZoneOffset offsetInZone(LocalDateTime wall) {
    List<ZoneOffset> offsets = zone.getRules().getValidOffsets(wall);
    if (offsets.size() != 1) {
      String fault =
          offsets.isEmpty()
              ? "does not exist in " + zone + ": a clock change skips it"
              : "is ambiguous in " + zone + ": a clock change repeats it";
      throw fault(fault + "; add its offset");
    }
    return offsets.get(0);
  }

  private int digits(int count) {
    int value = 0;
    for (int i = 0; i < count; i++) {
      require(isDigit());
      value = 10 * value + chars[at++] - '0';
    }
    return value;
  }

  private boolean isDigit() {
    return at < end && chars[at] >= '0' && chars[at] <= '9';
  }

  private boolean skipDigits() {
    int before = at;
    while (isDigit()) {
      at++;
    }
    return at > before;
  }

  private boolean skip(char c) {
    boolean found = at < end && chars[at] == c;
    at += found ? 1 : 0;
    return found;
  }

  private boolean skip(String word) {
    for (int i = 0; i < word.length(); i++) {
      if (at + i == end || chars[at + i] != word.charAt(i)) {
        return false;
      }
    }
    at += word.length();
    return true;
  }

  private void require(boolean wellFormed) {
    if (!wellFormed) {
      throw fault(
          YEAR_LAST.matcher(text()).lookingAt()
              ? "has an ambiguous order of day and month; write the year first, as in 2026-03-01"
              : "is not in a form such as 2026-03-01, 2026-03-01 10:00 or"
                  + " 2026-03-01T10:00:00+01:00");
    }
  }

  private SfException impossible(DateTimeException why) {
    return fault("does not exist: " + why.getMessage());
  }

  private SfException fault(String what) {
    return invalid("time '" + Escaping.value(text()) + "' " + what);
  }

  private String text() {
    return new String(chars, from, end - from);
  }
}
