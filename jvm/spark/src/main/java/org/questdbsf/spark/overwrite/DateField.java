package org.questdbsf.spark.overwrite;

import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.temporal.IsoFields;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.questdbsf.server.TimeRanges;

/** The fields of a date that a {@link TimeCondition} can compare, under Spark's names. */
enum DateField {
  YEAR,
  QUARTER,
  MONTH,
  DAY;

  /** The longest time in which the days of a field that repeats are listed. */
  static final int MAX_YEARS = 100;

  /** Beyond the year of any designated timestamp. */
  private static final int FAR_YEAR = 20_000;

  static Optional<DateField> named(String name) {
    return Stream.of(values()).filter(field -> field.name().equals(name)).findAny();
  }

  boolean repeats() {
    return this != YEAR;
  }

  /** Whether these times are short enough for a field that repeats. */
  static boolean canList(TimeRanges times) {
    return times.isEmpty()
        || !dayOf(times.start()).plusYears(MAX_YEARS).isBefore(dayOf(times.end()));
  }

  /**
   * The dates, as midnights in UTC, on which the field comes to be at least {@code bound}, ceases
   * to be, and so on. For a field that repeats, they cover only some times, in any zone.
   */
  List<Instant> edgesOfReaching(long bound, TimeRanges within) {
    if (!repeats()) {
      return List.of(midnight(LocalDate.of((int) Math.max(0, Math.min(bound, FAR_YEAR)), 1, 1)));
    }
    List<Instant> edges = new ArrayList<>();
    if (within.isEmpty()) {
      return edges;
    }
    LocalDate end = dayOf(within.end()).plusDays(3);
    for (LocalDate day = dayOf(within.start()).minusDays(2);
        day.isBefore(end);
        day = day.plusDays(1)) {
      if ((of(day) >= bound) == (edges.size() % 2 == 0)) {
        edges.add(midnight(day));
      }
    }
    return edges;
  }

  private int of(LocalDate day) {
    return switch (this) {
      case YEAR -> day.getYear();
      case QUARTER -> day.get(IsoFields.QUARTER_OF_YEAR);
      case MONTH -> day.getMonthValue();
      case DAY -> day.getDayOfMonth();
    };
  }

  private static LocalDate dayOf(Instant time) {
    return LocalDate.ofInstant(time, ZoneOffset.UTC);
  }

  private static Instant midnight(LocalDate day) {
    return day.atStartOfDay(ZoneOffset.UTC).toInstant();
  }
}
