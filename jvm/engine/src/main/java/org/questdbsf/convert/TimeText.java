package org.questdbsf.convert;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.regex.Pattern;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;

/** The parser of times that begin with their year, for every way in. Not thread-safe. */
public final class TimeText {
  public static final String TOO_FINE =
      "is finer than nanoseconds; the sink's option time_precision=truncate cuts such digits";

  /** What Java and Go print after an offset. The offset alone decides. */
  private static final Pattern ZONE_NAME = Pattern.compile("\\[[\\w/+:-]+]| [A-Z]{3,5}");

  private static final Pattern YEAR_LAST = Pattern.compile("\\d\\d?[-/.]\\d\\d?[-/.]\\d\\d");

  private final boolean cuts;
  private final String advice;
  private ZoneOffset offset;

  // The text that is being read.
  private char[] chars;
  private int from;
  private int at;
  private int end;

  /**
   * Creates the parser.
   *
   * @param cuts whether digits beyond nanoseconds are cut
   * @param advice ends the error for a text of another form
   */
  public TimeText(boolean cuts, String advice) {
    this.cuts = cuts;
    this.advice = advice;
  }

  /** Reads a date with an optional time and {@link #offset}, or throws VALUE_INVALID. */
  public LocalDateTime read(char[] text, int start, int length) {
    begin(text, start, length);
    try {
      LocalDateTime wall = dateAndTime();
      offset = at == end ? null : readOffset();
      return wall;
    } catch (DateTimeException e) {
      throw impossible(e);
    }
  }

  /** The offset of the text that was last read; null if it had none. */
  public ZoneOffset offset() {
    return offset;
  }

  /** The time of a text with an offset; null for any other text. */
  static Instant withOffset(String text, boolean cuts) {
    TimeText parser = new TimeText(cuts, "");
    try {
      LocalDateTime wall = parser.read(text.toCharArray(), 0, text.length());
      return parser.offset == null ? null : wall.toInstant(parser.offset);
    } catch (SfException e) {
      return null;
    }
  }

  private void begin(char[] text, int start, int length) {
    chars = text;
    from = start;
    at = start;
    end = start + length;
  }

  /** Whether a text is a number, and so no date. */
  public boolean isNumber(char[] text, int start, int length) {
    begin(text, start, length);
    skip('-');
    boolean digits = skipDigits() && (!skip('.') || skipDigits());
    boolean number = digits && (at == end || skip('e') || skip('E'));
    return number;
  }

  private LocalDateTime dateAndTime() {
    int year = year();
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

  /** A year beyond four digits has a sign. */
  private int year() {
    int sign = skip('-') ? -1 : skip('+') ? 1 : 0;
    int year = digits(4);
    for (int more = 0; sign != 0 && more < 5 && isDigit(); more++) {
      year = 10 * year + digits(1);
    }
    return sign < 0 ? -year : year;
  }

  private int fraction() {
    require(isDigit());
    int nanos = 0;
    for (int worth = 100_000_000; isDigit(); worth /= 10) {
      int digit = chars[at++] - '0';
      if (worth == 0 && digit != 0 && !cuts) {
        throw fault(TOO_FINE);
      }
      nanos += worth * digit;
    }
    return nanos;
  }

  private ZoneOffset readOffset() {
    skip(' ');
    ZoneOffset found = ZoneOffset.UTC;
    boolean utc = skip('Z') || skip('z') || (skip("UTC") || skip("GMT")) && at == end;
    if (!utc) {
      int sign = skip('-') ? -1 : 1;
      require(sign < 0 || skip('+'));
      int hours = digits(at + 1 == end || at + 1 < end && chars[at + 1] == ':' ? 1 : 2);
      int minutes = skip(':') || isDigit() ? digits(2) : 0;
      int seconds = skip(':') || isDigit() ? digits(2) : 0;
      found = offsetOf(sign * hours, sign * minutes, sign * seconds);
    }
    require(at == end || ZONE_NAME.matcher(new String(chars, at, end - at)).matches());
    return found;
  }

  /** A feed keeps its offset, so the last one spares a lookup in Java's shared cache. */
  private ZoneOffset offsetOf(int hours, int minutes, int seconds) {
    boolean wholeHours = minutes == 0 && seconds == 0;
    if (wholeHours && offset != null && offset.getTotalSeconds() == hours * 3600) {
      return offset;
    }
    return ZoneOffset.ofHoursMinutesSeconds(hours, minutes, seconds);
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
      String fault =
          YEAR_LAST.matcher(text()).lookingAt()
              ? "has an ambiguous order of day and month; write the year first, as in 2026-03-01"
              : "is not in a form such as 2026-03-01, 2026-03-01 10:00 or"
                  + " 2026-03-01T10:00:00+01:00";
      throw fault(fault + advice);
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
