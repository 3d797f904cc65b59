package org.questdbsf.admission;

import static org.questdbsf.convert.ColumnConverter.invalid;

import java.io.Serializable;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoField;
import java.util.Optional;
import org.questdbsf.convert.ClockChange;
import org.questdbsf.convert.TextLength;
import org.questdbsf.metadata.RecordedType;

/**
 * Converts values for a column that has a recorded Spark type, so that a read returns the result of
 * Spark's own cast to that type. A value is refused if the cast would lose part of it.
 *
 * <p>For a DATE, a TimestampNTZ must be midnight, and so must an instant in the session's zone. For
 * a TIMESTAMP_NTZ, a Date becomes its midnight, and an instant becomes the local time in the
 * session's zone. An integer is stored without a cast.
 */
public final class RecordedCast implements Serializable {
  private static final long serialVersionUID = 1L;

  private final RecordedType type;
  private final ZoneId zone;
  private final ZoneId session;
  private final int nanosInDigit;

  /** Casts instants in the time zone of this session. */
  public RecordedCast(RecordedType type, ZoneId session) {
    this.type = type.orThrow();
    this.zone = ZoneId.of(type.zone());
    this.session = session;
    String name = type.sparkType();
    this.nanosInDigit = name.endsWith("(7)") ? 100 : name.endsWith("(8)") ? 10 : 1;
  }

  public RecordedType type() {
    return type;
  }

  /**
   * The length that a column's converter must enforce; null if it has no type, or one without a
   * length.
   */
  public static TextLength lengthOf(RecordedType type) {
    return type == null || type.orThrow().length().isEmpty()
        ? null
        : new TextLength(type.length().getAsLong(), type.isPadded());
  }

  /** Whether the column holds days or wall-clock times, and not instants. */
  public boolean isLocal() {
    return type.isDate() || type.isWallClock();
  }

  /**
   * The time to store for an instant.
   *
   * @throws org.questdbsf.error.SfException VALUE_INVALID
   */
  public Instant ofInstant(Instant time) {
    if (!isLocal() || type.isWallClock() && zone.getRules().equals(session.getRules())) {
      return withDigits(time);
    }
    LocalDateTime wall = LocalDateTime.ofInstant(time, session);
    // Where a clock change skips midnight, a day begins later.
    boolean beginsDay =
        type.isDate() && wall.toLocalDate().atStartOfDay(session).toInstant().equals(time);
    return ofWallClock(beginsDay ? wall.with(LocalTime.MIDNIGHT) : wall);
  }

  /**
   * The time to store for a wall-clock time, or for a day's midnight, in a {@linkplain #isLocal
   * local} column.
   *
   * @throws org.questdbsf.error.SfException VALUE_INVALID
   */
  public Instant ofWallClock(LocalDateTime wall) {
    if (type.isDate()) {
      if (!wall.toLocalTime().equals(LocalTime.MIDNIGHT)) {
        throw invalid(
            ("time %s would lose its time of day in a column of type DATE; cast it to DATE, or set"
                    + " record_types=off for all writes and reads of the table")
                .formatted(wall));
      }
      return wall.toInstant(ZoneOffset.UTC);
    }
    if (zone.getRules().getValidOffsets(wall).isEmpty()) {
      throw invalid(
          "wall-clock time %s does not exist in %s: a clock change skips it; check the time zone, or use a timestamp with its offset"
              .formatted(wall, zone));
    }
    return withDigits(wall.atZone(zone).toInstant());
  }

  /** The clock change that makes {@link #ofInstant} merge or reject this time, if any. */
  public Optional<ClockChange> changeOfInstant(Instant time) {
    if (!type.isWallClock() || zone.getRules().equals(session.getRules())) {
      return Optional.empty();
    }
    LocalDateTime wall = LocalDateTime.ofInstant(time, session);
    return ClockChange.at(wall, session)
        .map(ClockChange::inSession)
        .or(() -> changeOfWallClock(wall));
  }

  /** The clock change that makes {@link #ofWallClock} merge or reject this time, if any. */
  public Optional<ClockChange> changeOfWallClock(LocalDateTime wall) {
    return type.isWallClock() ? ClockChange.at(wall, zone) : Optional.empty();
  }

  private Instant withDigits(Instant time) {
    if (time.get(ChronoField.NANO_OF_SECOND) % nanosInDigit != 0) {
      throw invalid(
          "time %s has too many digits for a column of type %2$s; cast it to %2$s"
              .formatted(time, type.sparkType()));
    }
    return time;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RecordedCast cast
        && type.equals(cast.type)
        && session.equals(cast.session);
  }

  @Override
  public int hashCode() {
    return 31 * type.hashCode() + session.hashCode();
  }

  @Override
  public String toString() {
    return type + " from " + session;
  }
}
