package org.questdbsf.metadata;

import java.time.DayOfWeek;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The time that one partition of a table covers. Partitions are in UTC. Those of minutes need
 * QuestDB 10.3.
 */
public enum PartitionUnit {
  MINUTES_5(5, ChronoUnit.MINUTES),
  MINUTES_10(10, ChronoUnit.MINUTES),
  MINUTES_15(15, ChronoUnit.MINUTES),
  MINUTES_20(20, ChronoUnit.MINUTES),
  MINUTES_30(30, ChronoUnit.MINUTES),
  HOUR(1, ChronoUnit.HOURS),
  DAY(1, ChronoUnit.DAYS),
  WEEK(1, ChronoUnit.WEEKS),
  MONTH(1, ChronoUnit.MONTHS),
  YEAR(1, ChronoUnit.YEARS);

  /** What a server says of a table without partitions. */
  public static final String NONE = "NONE";

  private static final DateTimeFormatter MINUTE_NAME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HHmm", Locale.ROOT);

  private final int count;
  private final ChronoUnit unit;

  PartitionUnit(int count, ChronoUnit unit) {
    this.count = count;
    this.unit = unit;
  }

  /** Reads a unit as SQL spells it. Empty for {@link #NONE}, and for one of a later release. */
  public static Optional<PartitionUnit> find(String sql) {
    String text = sql.strip().toUpperCase(Locale.ROOT).replaceFirst("\\s+MINUTES?$", " MINUTES");
    return Stream.of(values()).filter(one -> one.sql().equals(text)).findAny();
  }

  /** The unit as {@code tables()} shows it, and as {@code PARTITION BY} takes it. */
  public String sql() {
    return isMinutes() ? count + " MINUTES" : name();
  }

  public boolean isMinutes() {
    return unit == ChronoUnit.MINUTES;
  }

  /** The start of the partition that has this time. */
  public Instant start(Instant time) {
    LocalDateTime at = LocalDateTime.ofInstant(time, ZoneOffset.UTC);
    LocalDateTime day = at.truncatedTo(ChronoUnit.DAYS);
    return (switch (unit) {
          case MINUTES -> at.truncatedTo(unit).minusMinutes(at.getMinute() % count);
          case WEEKS -> day.with(DayOfWeek.MONDAY);
          case MONTHS -> day.withDayOfMonth(1);
          case YEARS -> day.withDayOfYear(1);
          default -> at.truncatedTo(unit);
        })
        .toInstant(ZoneOffset.UTC);
  }

  /** The start of the partition after the one that has this time. */
  public Instant end(Instant time) {
    return start(time).atOffset(ZoneOffset.UTC).plus(count, unit).toInstant();
  }

  /** Reads a name such as {@code 2026-01-05}. A split partition's name goes on after that. */
  public Instant startOfNamed(String name) {
    return start(
        (switch (unit) {
              case MINUTES -> LocalDateTime.parse(name.substring(0, 15), MINUTE_NAME);
              case HOURS -> LocalDateTime.parse(name.substring(0, 13) + ":00");
              case WEEKS ->
                  LocalDate.parse(name.substring(0, 8) + "-1", DateTimeFormatter.ISO_WEEK_DATE)
                      .atStartOfDay();
              case MONTHS -> LocalDate.parse(name.substring(0, 7) + "-01").atStartOfDay();
              case YEARS -> LocalDate.parse(name.substring(0, 4) + "-01-01").atStartOfDay();
              default -> LocalDate.parse(name.substring(0, 10)).atStartOfDay();
            })
            .toInstant(ZoneOffset.UTC));
  }

  /** The length of the shortest partition. */
  public Duration shortest() {
    return switch (unit) {
      case MONTHS -> Duration.ofDays(28);
      case YEARS -> Duration.ofDays(365);
      default -> unit.getDuration().multipliedBy(count);
    };
  }

  /** This unit, or days if its partitions consist of several. */
  public PartitionUnit atMostDays() {
    return compareTo(DAY) < 0 ? this : DAY;
  }

  /** The first argument of {@code timestamp_floor} that gives the starts of {@link #atMostDays}. */
  public String stride() {
    return isMinutes() ? count + "m" : this == HOUR ? "h" : "d";
  }

  /** As {@link #stride}, for the starts of the partitions themselves. */
  public String wholeStride() {
    return switch (unit) {
      case WEEKS -> "w";
      case MONTHS -> "M";
      case YEARS -> "y";
      default -> stride();
    };
  }
}
