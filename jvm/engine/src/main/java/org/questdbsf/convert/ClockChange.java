package org.questdbsf.convert;

import java.io.Serializable;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.zone.ZoneOffsetTransition;
import java.util.Optional;

/**
 * A clock change that repeats or skips a local time which was to become a designated timestamp.
 *
 * @param ofSession whether the value was an instant, which a cast has made a local time in the
 *     session's time zone
 */
public record ClockChange(ZoneId zone, ZoneOffsetTransition transition, boolean ofSession)
    implements Serializable {

  /** The change that repeats or skips a local time; empty if that time occurs once. */
  public static Optional<ClockChange> at(LocalDateTime local, ZoneId zone) {
    return Optional.ofNullable(zone.getRules().getTransition(local))
        .map(found -> new ClockChange(zone, found, /* ofSession= */ false));
  }

  /** The same change, for an instant that was cast in this zone. */
  public ClockChange inSession() {
    return new ClockChange(zone, transition, /* ofSession= */ true);
  }

  /** Whether it repeats local times. Otherwise it skips them. */
  public boolean repeats() {
    return transition.isOverlap();
  }

  /** Names a change that {@link #repeats}, and says what it does to the rows. */
  public String describe() {
    LocalDateTime before = transition.getDateTimeBefore();
    LocalDateTime after = transition.getDateTimeAfter();
    return ("A clock change repeats the local times from %s to %s in %s, so the designated"
            + " timestamp of some rows is ambiguous. Both occurrences get the same timestamp, so"
            + " rows are misplaced by %s minutes, and replace each other if their deduplication"
            + " keys are equal.")
        .formatted(after, before, zone, transition.getDuration().abs().toMinutes());
  }
}
