package org.questdbsf.spark.overwrite;

import java.util.Optional;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.expressions.Expression;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.questdbsf.server.TimeRanges;

/**
 * Finds the times at which a condition depends on a {@link DateField} that repeats. Only for these
 * must the field's days be listed: {@code year(ts) = 2025 AND month(ts) = 3} depends on the month
 * only in 2025, and so does its negation.
 *
 * @param possible the times outside which no row matches
 * @param certain the times at which all rows match
 * @param dependent the times outside which no such field changes the result
 */
record FieldReach(TimeRanges possible, TimeRanges certain, TimeRanges dependent) {
  static TimeRanges of(Predicate condition, TimeCondition time) {
    return hasField(condition, time) ? of(condition, true, time).dependent : TimeRanges.none();
  }

  private static boolean hasField(Expression part, TimeCondition time) {
    return part instanceof Predicate predicate
        && (time.repeats(predicate)
            || Stream.of(part.children()).anyMatch(child -> hasField(child, time)));
  }

  private static FieldReach of(Expression part, boolean truth, TimeCondition time) {
    Optional<TimeRanges> exact = Optional.empty();
    if (part instanceof Predicate predicate) {
      Expression[] parts = predicate.children();
      String name = predicate.name();
      if (name.equals("NOT") || name.equals("BOOLEAN_EXPRESSION")) {
        return of(parts[0], truth != name.equals("NOT"), time);
      }
      if (name.equals("AND") || name.equals("OR")) {
        FieldReach left = of(parts[0], truth, time);
        FieldReach right = of(parts[1], truth, time);
        return name.equals("AND") == truth ? left.and(right) : left.or(right);
      }
      if (time.repeats(predicate)) {
        return new FieldReach(TimeRanges.all(), TimeRanges.none(), TimeRanges.all());
      }
      exact = time.times(predicate, truth);
    }
    return new FieldReach(
        exact.orElse(TimeRanges.all()), exact.orElse(TimeRanges.none()), TimeRanges.none());
  }

  private FieldReach and(FieldReach other) {
    return new FieldReach(
        possible.and(other.possible),
        certain.and(other.certain),
        dependent.and(other.possible).or(other.dependent.and(possible)));
  }

  private FieldReach or(FieldReach other) {
    return new FieldReach(
        possible.or(other.possible),
        certain.or(other.certain),
        dependent.minus(other.certain).or(other.dependent.minus(certain)));
  }
}
