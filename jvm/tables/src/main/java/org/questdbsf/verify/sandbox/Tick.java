package org.questdbsf.verify.sandbox;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.questdbsf.admission.TableSpec;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.server.TimeRanges;

/** A row of most trials' tables, whose columns are {@code ts}, {@code k} and {@code v}. */
public record Tick(Instant time, String key, Long value) implements Comparable<Tick> {
  private static final Instant FIRST_DAY = Instant.parse("2024-03-04T00:00:00Z");
  private static final int HOURS_APART = 6;

  /** A row so many hours after the start of day 0. */
  public static Tick at(long hour, long value) {
    return new Tick(FIRST_DAY.plus(hour, ChronoUnit.HOURS), "k" + hour % 5, value);
  }

  /** Four rows for each of these days. Their values count up from {@code base}, by the hour. */
  public static List<Tick> ofDays(long base, int... days) {
    List<Tick> rows = new ArrayList<>();
    for (int day : days) {
      for (int hour = 24 * day; hour < 24 * (day + 1); hour += HOURS_APART) {
        rows.add(at(hour, base + hour));
      }
    }
    return rows;
  }

  /** Rows that are a second apart, with numbers from {@code first} to before {@code end}. */
  public static List<Tick> series(long first, long end) {
    return LongStream.range(first, end)
        .mapToObj(n -> new Tick(FIRST_DAY.plusSeconds(n), "k" + n % 97, n))
        .toList();
  }

  public static TimeRanges day(long day) {
    return TimeRanges.of(at(24 * day, 0).time, at(24 * (day + 1), 0).time);
  }

  public static List<Tick> both(List<Tick> some, List<Tick> others) {
    return Stream.concat(some.stream(), others.stream()).toList();
  }

  /** Describes a table for such rows, with a partition for each day. */
  public static TableSpec.Builder table(String name) {
    return table(name, QwpType.TIMESTAMP);
  }

  /** As {@link #table(String)}, with this type of time. */
  public static TableSpec.Builder table(String name, QwpType time) {
    return TableSpec.builder(name)
        .designated("ts", time)
        .column("k", QwpType.SYMBOL)
        .column("v", QwpType.LONG);
  }

  public long micros() {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }

  /** Sets the columns of a block's open row. */
  public void putInto(TableBlock block) {
    block.column("k", QwpType.SYMBOL).putText(key);
    block.column("v", QwpType.LONG).putLong(value);
    block.designated(QwpType.TIMESTAMP).putLong(micros());
  }

  @Override
  public int compareTo(Tick other) {
    return Comparator.comparing(Tick::time).thenComparing(Tick::toString).compare(this, other);
  }

  @Override
  public String toString() {
    return "(" + time + ", " + key + ", " + value + ")";
  }
}
