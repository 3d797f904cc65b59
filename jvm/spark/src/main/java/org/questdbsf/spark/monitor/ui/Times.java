package org.questdbsf.spark.monitor.ui;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Formats times as of one moment. Like Spark's own pages, the tab uses the driver's zone. */
record Times(Instant now, ZoneId zone) {
  private static final DateTimeFormatter CLOCK =
      DateTimeFormatter.ofPattern("HH:mm:ss", Locale.ROOT);
  private static final DateTimeFormatter DATED =
      DateTimeFormatter.ofPattern("yyyy/MM/dd HH:mm:ss", Locale.ROOT);

  private static final Pattern INSTANT =
      Pattern.compile("(since|up at|began at) (\\d{4}-[\\d-]{5}T[\\d:.]+Z)");

  /** Leaves out today's date. */
  String clock(Instant at) {
    boolean today = LocalDate.ofInstant(at, zone).equals(LocalDate.ofInstant(now, zone));
    return (today ? CLOCK : DATED).format(at.atZone(zone));
  }

  /** Rewrites the times at which a message says that something began, or will end. */
  String localized(String message) {
    return INSTANT.matcher(message).replaceAll(found -> localized(found));
  }

  private String localized(MatchResult found) {
    try {
      return found.group(1) + " " + clock(Instant.parse(found.group(2)));
    } catch (DateTimeParseException e) {
      return found.group(); // a server's text
    }
  }

  String since(Instant at) {
    return duration(Math.max(0, Duration.between(at, now).toMillis()));
  }

  /** Gives the two largest units, as in {@code 2 min 5 s}. */
  static String duration(long millis) {
    Duration time = Duration.ofMillis(millis);
    if (time.toDays() > 0) {
      return time.toDays() + " d " + time.toHoursPart() + " h";
    } else if (time.toHours() > 0) {
      return time.toHours() + " h " + time.toMinutesPart() + " min";
    } else if (time.toMinutes() > 0) {
      return time.toMinutes() + " min " + time.toSecondsPart() + " s";
    }
    return millis > 0 && time.toSeconds() == 0 ? millis + " ms" : time.toSeconds() + " s";
  }
}
