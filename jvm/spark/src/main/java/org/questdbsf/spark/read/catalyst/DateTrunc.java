package org.questdbsf.spark.read.catalyst;

import java.math.BigInteger;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.time.zone.ZoneOffsetTransition;
import java.time.zone.ZoneRules;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.util.DateTimeUtils;
import org.apache.spark.sql.connector.catalog.functions.ScalarFunction;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.UserDefinedScalarFunc;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.unsafe.types.UTF8String;

/**
 * Spark's {@code date_trunc} to one unit in one zone, as a function that Spark can push down to a
 * scan. Every result comes from Spark's own code, so a server never needs to know a zone.
 *
 * @param level Spark's number for the unit
 */
public record DateTrunc(int level, ZoneId zone) implements ScalarFunction<Long> {
  private static final String NAME = "questdb-sf.date_trunc";
  private static final long DAY = TimeUnit.DAYS.toMicros(1);

  /** No clock was ever moved by more than a day, so a change has no effect further away. */
  private static final long REACH = 2 * DAY;

  private static final long LONGEST_UNIT = 366 * DAY;

  /** From this year on, all zones repeat their rules. */
  private static final Instant LAST_NEW_RULE = Instant.parse("2100-01-01T00:00:00Z");

  /** Empty if the unit is unknown or shorter than a second. */
  public static Optional<DateTrunc> of(String unit, ZoneId zone) {
    return Optional.of(new DateTrunc(level(unit), zone)).filter(f -> f.level >= level("SECOND"));
  }

  /** Spark's {@code trunc}, for dates as their midnights in UTC. Empty if it gives null. */
  public static Optional<DateTrunc> ofDates(String unit) {
    return of(unit, ZoneOffset.UTC).filter(f -> f.level >= level("WEEK"));
  }

  /** The function that an expression calls, if it is one of these. */
  public static Optional<DateTrunc> calledBy(Expression expression) {
    if (!(expression instanceof UserDefinedScalarFunc call) || !call.name().equals(NAME)) {
      return Optional.empty();
    }
    String[] parts = call.canonicalName().split(" ", -1);
    return Optional.of(new DateTrunc(Integer.parseInt(parts[1]), ZoneId.of(parts[2])));
  }

  private static int level(String unit) {
    return DateTimeUtils.parseTruncLevel(UTF8String.fromString(unit));
  }

  public long apply(long micros) {
    return DateTimeUtils.truncTimestamp(micros, level, zone);
  }

  /**
   * Cuts the time since 1970 into buckets, each of which has one result. Their length divides the
   * unit, every offset of the zone, and the time of every clock change.
   */
  public long bucketSeconds() {
    TimeUnit unit = level == level("SECOND") ? TimeUnit.SECONDS : TimeUnit.MINUTES;
    if (level >= level("HOUR")) {
      unit = level == level("HOUR") ? TimeUnit.HOURS : TimeUnit.DAYS;
    }
    ZoneRules rules = zone.getRules();
    long seconds = gcd(unit.toSeconds(1), rules.getOffset(Instant.EPOCH).getTotalSeconds());
    for (ZoneOffsetTransition change = rules.nextTransition(Instant.EPOCH);
        change != null && change.getInstant().isBefore(LAST_NEW_RULE);
        change = rules.nextTransition(change.getInstant())) {
      seconds =
          gcd(gcd(seconds, change.toEpochSecond()), change.getOffsetAfter().getTotalSeconds());
    }
    return seconds;
  }

  private static long gcd(long one, long other) {
    return BigInteger.valueOf(one).gcd(BigInteger.valueOf(other)).longValue();
  }

  /**
   * The time from which on, and only from which on, the result is at least {@code micros}. Empty if
   * there is no such time, because a clock is set back across it.
   */
  public OptionalLong firstReaching(long micros) {
    if (micros < -LONGEST_UNIT || micros > Long.MAX_VALUE / 2) {
      return OptionalLong.empty();
    }
    List<Long> edges = edgesOfReaching(micros);
    return edges.size() == 1 ? OptionalLong.of(edges.get(0)) : OptionalLong.empty();
  }

  /**
   * The times at which the result comes to be at least {@code bound}, ceases to be, and so on, in
   * ascending order. Holds for the times since 1970.
   */
  public List<Long> edgesOfReaching(long bound) {
    long micros = Math.max(-LONGEST_UNIT, Math.min(bound, Long.MAX_VALUE / 2));
    long before = micros - REACH;
    long first = micros + LONGEST_UNIT + REACH;
    while (first - before > 1) {
      long middle = before + (first - before) / 2;
      if (apply(middle) >= micros) {
        first = middle;
      } else {
        before = middle;
      }
    }
    ZoneOffsetTransition change = zone.getRules().nextTransition(instant(first - 2 * REACH));
    if (change == null || change.getInstant().isAfter(instant(first + 2 * REACH))) {
      return List.of(first);
    }
    List<Long> edges = new ArrayList<>();
    long bucket = TimeUnit.SECONDS.toMicros(bucketSeconds());
    for (long time = first - REACH; time <= first + REACH; time += bucket) {
      if ((apply(time) >= micros) == (edges.size() % 2 == 0)) {
        edges.add(time);
      }
    }
    return edges;
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public String canonicalName() {
    return NAME + " " + level + " " + zone.getId();
  }

  @Override
  public DataType[] inputTypes() {
    return new DataType[] {DataTypes.TimestampType};
  }

  @Override
  public DataType resultType() {
    return DataTypes.TimestampType;
  }

  @Override
  public Long produceResult(InternalRow input) {
    return input.isNullAt(0) ? null : apply(input.getLong(0));
  }
}
