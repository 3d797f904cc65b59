package org.questdbsf.read;

import static org.questdbsf.read.Translation.NONE;
import static org.questdbsf.read.Translation.exactly;

import java.util.List;

/**
 * The {@link ExactConditions} on FLOAT and DOUBLE.
 *
 * <p>A server takes numbers within 1e-10 for equal, and an infinity for null. So only the sign of a
 * difference is compared. In IEEE 754, a difference is zero only for equal numbers, such as 0.0 and
 * -0.0, and keeps its sign if it overflows. Its sign is null only for a stored NaN, which is the
 * one value that Spark reads as null. As a constant, NaN is above all numbers in Spark.
 */
final class ExactFloats extends Conditions {
  ExactFloats(ServerColumn column) {
    super(column);
  }

  @Override
  public Translation isNull() {
    return exactly("sign(" + name + ") IS NULL");
  }

  @Override
  public Translation isNotNull() {
    return exactly("sign(" + name + ") IS NOT NULL");
  }

  @Override
  public Translation in(List<Object> values) {
    return anyOf(
        values,
        value ->
            Double.isFinite(number(value))
                ? signed("=", number(value))
                : above(value, true).and(below(value, true)));
  }

  @Override
  public Translation notIn(List<Object> values) {
    return noneOf(
        values,
        value ->
            Double.isFinite(number(value))
                ? signed("!=", number(value))
                : above(value, false).or(below(value, false)));
  }

  @Override
  public Translation below(Object value, boolean orEqual) {
    double bound = number(value);
    if (Double.isNaN(bound)) {
      return isNotNull();
    }
    if (bound == Double.POSITIVE_INFINITY) {
      return orEqual ? isNotNull() : signed("<=", Double.MAX_VALUE);
    }
    if (bound == Double.NEGATIVE_INFINITY) {
      return orEqual ? signed("<", -Double.MAX_VALUE) : NONE;
    }
    return signed(orEqual ? "<=" : "<", bound);
  }

  @Override
  public Translation above(Object value, boolean orEqual) {
    double bound = number(value);
    if (Double.isNaN(bound)) {
      return NONE;
    }
    if (bound == Double.POSITIVE_INFINITY) {
      return orEqual ? signed(">", Double.MAX_VALUE) : NONE;
    }
    if (bound == Double.NEGATIVE_INFINITY) {
      return orEqual ? isNotNull() : signed(">=", -Double.MAX_VALUE);
    }
    return signed(orEqual ? ">=" : ">", bound);
  }

  private static double number(Object value) {
    return ((Number) value).doubleValue();
  }

  private Translation signed(String operator, double finite) {
    return exactly("sign(%s - (%s)) %s 0".formatted(name, finite, operator));
  }
}
