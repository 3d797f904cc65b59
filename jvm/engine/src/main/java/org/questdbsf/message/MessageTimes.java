package org.questdbsf.message;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.nio.CharBuffer;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.time.format.ResolverStyle;
import java.time.temporal.ChronoField;
import java.time.temporal.ChronoUnit;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalQueries;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.questdbsf.convert.ConversionRules;
import org.questdbsf.convert.DateDigits;
import org.questdbsf.convert.SpelledNumbers;
import org.questdbsf.convert.TimeText;
import org.questdbsf.convert.TimeValues;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;

/**
 * Reads the times of one column of JSON messages. Each method throws VALUE_INVALID unless its value
 * names exactly one time. Not thread-safe.
 */
final class MessageTimes {
  static final String DAYS = "days";

  /** Steps of 100 nanoseconds since the year 1, as .NET counts. */
  static final String TICKS = "ticks";

  private static final long YEAR_1 = -62_135_596_800L;
  private static final long YEAR_2000 = 946_684_800L;
  private static final long TICK_NANOS = 100;
  private static final long DAY_NANOS = TimeUnit.DAYS.toNanos(1);
  private static final Pattern UNIVERSAL = Pattern.compile("(?i)(?<![a-z])(Z|UTC|GMT)(?![a-z+-])");
  private static final String NAME_A_FORMAT =
      "; for another form, give its pattern in json_formats";

  private final ZoneId zone;
  private final ZoneId unnamed; // of a text in the pattern, which may have a literal 'Z'
  private final long unit; // in nanoseconds; 0 if each number decides
  private final long origin; // in seconds since 1970
  private final DateTimeFormatter pattern;
  private final String format;
  private final boolean cuts;
  private final TimeText parser;
  private final long farFuture;
  private final Consumer<Runnable> ifStored;

  private final Map<String, String> guesses = new TreeMap<>();
  private long lastGuess;
  private String doubt;

  /** Creates a reader for which every row counts as stored. */
  MessageTimes(ZoneId zone, String unit, String format, boolean cuts, Instant now) {
    this(zone, unit, format, cuts, now, Runnable::run);
  }

  /**
   * Creates the reader.
   *
   * @param zone of times without an offset
   * @param unit of numbers, as {@link ConversionRules#unitOf} gives it
   * @param format {@link #DAYS}, {@link #TICKS}, a pattern, or null
   * @param cuts whether digits beyond nanoseconds are cut
   * @param ifStored runs an action if the current row is stored
   * @throws IllegalArgumentException if the pattern is malformed
   */
  MessageTimes(
      ZoneId zone,
      String unit,
      String format,
      boolean cuts,
      Instant now,
      Consumer<Runnable> ifStored) {
    this.ifStored = ifStored;
    this.zone = zone;
    this.format = format;
    this.unnamed =
        format != null && format.matches("(?:[^']|'[^']*')*' ?(Z|UTC|GMT)'.*")
            ? ZoneOffset.UTC
            : zone;
    this.cuts = cuts;
    this.parser = new TimeText(cuts, NAME_A_FORMAT);
    this.unit =
        DAYS.equals(format)
            ? DAY_NANOS
            : TICKS.equals(format)
                ? TICK_NANOS
                : ConversionRules.UNITS.contains(unit) ? TimeValues.unit(unit) : 0;
    this.origin = TICKS.equals(format) ? YEAR_1 : 0;
    this.pattern =
        format == null || DAYS.equals(format) || TICKS.equals(format) ? null : formatter(format);
    this.farFuture = now.plus(5 * 365, ChronoUnit.DAYS).getEpochSecond();
  }

  /** With an era, Java's strict parsing also takes the usual {@code yyyy}. */
  private static DateTimeFormatter formatter(String pattern) {
    DateTimeFormatter formatter =
        new DateTimeFormatterBuilder()
            .parseCaseInsensitive()
            .appendPattern(pattern)
            .parseDefaulting(ChronoField.ERA, 1)
            .toFormatter(Locale.US)
            .withResolverStyle(ResolverStyle.STRICT);
    ZonedDateTime sample = ZonedDateTime.of(2026, 11, 25, 22, 0, 0, 0, ZoneId.of("UTC"));
    try {
      TemporalAccessor back = formatter.parse(formatter.format(sample));
      boolean hasTime = pattern.replaceAll("'[^']*'", "").matches(".*[hHkKmsS].*");
      if (!sample.toLocalDate().equals(back.query(TemporalQueries.localDate()))
          || (hasTime && !sample.toLocalTime().equals(back.query(TemporalQueries.localTime())))) {
        throw new IllegalArgumentException(
            "it lacks a part of the time; the letters are those of yyyy-MM-dd HH:mm:ss");
      }
    } catch (DateTimeException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
    return formatter;
  }

  /** Whether whole numbers are counts, and not digits of a pattern. */
  boolean takesCounts() {
    return pattern == null;
  }

  /** Reads a count since 1970. */
  Instant instant(long number) {
    if (unit > TimeValues.SECOND || origin != 0) {
      return instant(BigDecimal.valueOf(number));
    }
    String form = unit == 0 ? DateDigits.formOf(number) : null;
    if (form != null) {
      throw spellsDate(number, form);
    }
    long nanos = unit == 0 ? unitOf((double) number) : unit;
    long seconds = Math.floorDiv(number, TimeValues.SECOND / nanos);
    if (!isUsual(nanos, seconds)) {
      check(number, nanos, seconds);
    }
    return TimeValues.instant(number, nanos);
  }

  /** Reads a date with an optional time and offset, or the digits of a count since 1970. */
  Instant instant(char[] text, int offset, int length) {
    if (isCount(text, offset, length)) {
      return instant(SpelledNumbers.exact(new String(text, offset, length)));
    }
    if (pattern == null) {
      LocalDateTime wall = parser.read(text, offset, length);
      return inZone(wall, parser.offset() == null ? zone : parser.offset());
    }
    TemporalAccessor parsed = parse(text, offset, length);
    return inZone(wallOf(parsed), zoneOf(parsed, text, offset, length));
  }

  /** Java takes IST for Iceland's time, and EST in July for summer time, so no such name counts. */
  private ZoneId zoneOf(TemporalAccessor parsed, char[] text, int offset, int length) {
    ZoneId named = parsed.query(TemporalQueries.offset());
    if (named != null) {
      return named;
    }
    named = parsed.query(TemporalQueries.zone());
    if (named == null) {
      return unnamed;
    }
    String spelled = new String(text, offset, length);
    if (spelled.contains(named.getId()) && named.getId().matches(".*[/+-].*")) {
      return named;
    }
    if (UNIVERSAL.matcher(spelled).find()) {
      return ZoneOffset.UTC;
    }
    throw fault(
        text,
        offset,
        length,
        "names its zone by a word that several zones may use; send an offset");
  }

  /** Reads a count that may have a fraction. */
  Instant instant(BigDecimal number) {
    String form = unit == 0 ? DateDigits.formOf(number) : null;
    if (form != null) {
      throw spellsDate(number.longValue(), form);
    }
    long nanos = unit == 0 ? unitOf(number.doubleValue()) : unit;
    BigDecimal seconds =
        number.multiply(BigDecimal.valueOf(nanos, 9)).add(BigDecimal.valueOf(origin));
    check(number, nanos, (long) seconds.doubleValue());
    BigDecimal rest = seconds.subtract(BigDecimal.valueOf(seconds.longValue())).movePointRight(9);
    BigDecimal whole = rest.setScale(0, RoundingMode.FLOOR);
    if (!cuts && rest.compareTo(whole) != 0) {
      throw invalid("time '%s' %s".formatted(Escaping.value(number), TimeText.TOO_FINE));
    }
    return Instant.ofEpochSecond(seconds.longValue(), whole.longValue());
  }

  /** Reads a date with an optional time, and without an offset. A count needs a unit. */
  LocalDateTime wallClock(char[] text, int offset, int length) {
    if (isCount(text, offset, length)) {
      if (unit == 0) {
        throw invalid(
            ("value %s has no unit; give it in timestamp_units, or give the column days or a"
                    + " pattern in json_formats")
                .formatted(Escaping.value(new String(text, offset, length))));
      }
      return LocalDateTime.ofInstant(instant(text, offset, length), ZoneOffset.UTC);
    }
    TemporalAccessor parsed = pattern == null ? null : parse(text, offset, length);
    LocalDateTime wall = parsed == null ? parser.read(text, offset, length) : wallOf(parsed);
    ZoneId named = parsed == null ? parser.offset() : parsed.query(TemporalQueries.zone());
    if (named != null) {
      throw fault(
          text,
          offset,
          length,
          "would lose its offset " + named + "; declare the field as TIMESTAMP");
    }
    return wall;
  }

  /** Reads a date, or its midnight. */
  LocalDate date(char[] text, int offset, int length) {
    LocalDateTime wall = wallClock(text, offset, length);
    if (!wall.toLocalTime().equals(LocalTime.MIDNIGHT)) {
      throw fault(
          text, offset, length, "would lose its time of day; declare the field as TIMESTAMP");
    }
    return wall.toLocalDate();
  }

  private TemporalAccessor parse(char[] text, int offset, int length) {
    try {
      return pattern.parse(CharBuffer.wrap(text, offset, length));
    } catch (DateTimeException e) {
      throw fault(
          text,
          offset,
          length,
          "is not a time in the pattern '%s' of json_formats".formatted(format));
    }
  }

  private static LocalDateTime wallOf(TemporalAccessor parsed) {
    LocalTime time = parsed.query(TemporalQueries.localTime());
    return LocalDate.from(parsed).atTime(time == null ? LocalTime.MIDNIGHT : time);
  }

  private static Instant inZone(LocalDateTime wall, ZoneId zone) {
    if (zone instanceof ZoneOffset offset) {
      return wall.toInstant(offset);
    }
    List<ZoneOffset> offsets = zone.getRules().getValidOffsets(wall);
    if (offsets.size() != 1) {
      String fault =
          offsets.isEmpty()
              ? "does not exist in " + zone + ": a clock change skips it"
              : "is ambiguous in " + zone + ": a clock change repeats it";
      throw invalid("time '%s' %s; add its offset".formatted(wall, fault));
    }
    return wall.toInstant(offsets.get(0));
  }

  private boolean isCount(char[] text, int offset, int length) {
    return pattern == null && parser.isNumber(text, offset, length);
  }

  /** The only unit that can make a recent time: the ranges of the units are far apart. */
  private static long unitOf(double number) {
    long nanos = TimeValues.SECOND;
    for (double limit = 5.0 * TimeValues.PLAUSIBLE_TO; number > limit && nanos > 1; limit *= 1000) {
      nanos /= 1000;
    }
    return nanos;
  }

  private boolean isUsual(long nanos, long seconds) {
    return (unit != 0 || nanos == lastGuess) && seconds >= YEAR_2000 && seconds < farFuture;
  }

  private void check(Number number, long nanos, long seconds) {
    if (unit == 0 && (seconds < TimeValues.PLAUSIBLE_FROM || seconds >= TimeValues.PLAUSIBLE_TO)) {
      throw invalid(
          ("value %s is not a time between 1973 and 2286 in any unit; give its unit in"
                  + " timestamp_units, or for a JSON field its form in json_formats")
              .formatted(Escaping.value(number)));
    }
    if (seconds < YEAR_1 || seconds >= TimeValues.YEAR_10000) {
      throw invalid(
          "value %s in %s is outside the years 1 to 9999; correct its unit in timestamp_units"
              .formatted(Escaping.value(number), format == null ? TimeValues.name(nanos) : format));
    }
    if (unit == 0 && seconds < YEAR_2000 && looksLikeTicks(number, nanos)) {
      throw invalid(
          ("value %s would be %s, but looks like .NET's ticks; give it the form ticks in"
                  + " json_formats, or give its unit in timestamp_units")
              .formatted(Escaping.value(number), Instant.ofEpochSecond(seconds)));
    }
    if (unit == 0 && !isUsual(nanos, seconds)) {
      ifStored.accept(() -> guessed(number, nanos, seconds));
    }
  }

  private void guessed(Number value, long nanos, long seconds) {
    if (isUsual(nanos, seconds)) {
      return; // an earlier row of the same message has shown this unit
    }
    String number = value.toString();
    lastGuess = nanos;
    String unitName = TimeValues.name(nanos);
    if (guesses.containsKey(unitName) && (doubt != null || seconds < farFuture)) {
      return;
    }
    String example = "%s as %s".formatted(Escaping.value(number), Instant.ofEpochSecond(seconds));
    guesses.putIfAbsent(unitName, example);
    doubt = doubt == null && seconds >= farFuture ? example : doubt;
  }

  /** As nanoseconds, .NET's ticks of this century are times between 1989 and 1991. */
  private static boolean looksLikeTicks(Number number, long nanos) {
    return nanos == 1 && number.toString().matches("6[3-6]\\d{16}");
  }

  private static SfException spellsDate(long number, String form) {
    return invalid(
        ("value %s looks like a date, and its unit is not set; give a JSON field its form in"
                + " json_formats, such as '%s', or convert a column to a timestamp. If it counts"
                + " from 1970, give its unit in timestamp_units")
            .formatted(number, form));
  }

  /** By the name of each unit that was guessed, an example. */
  Map<String, String> guesses() {
    return Map.copyOf(guesses);
  }

  /** An example of a guess that is probably wrong, or null. */
  String doubt() {
    return doubt;
  }

  private static SfException fault(char[] text, int offset, int length, String what) {
    return invalid("time '" + Escaping.value(new String(text, offset, length)) + "' " + what);
  }
}
