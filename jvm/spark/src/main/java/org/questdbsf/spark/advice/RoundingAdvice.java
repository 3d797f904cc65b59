package org.questdbsf.spark.advice;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Optional;
import org.apache.spark.sql.types.DecimalType;
import org.questdbsf.convert.ColumnRole;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.spark.write.encode.RowFault;

/** Names the Spark code that rounds a decimal or a floating-point number for its column. */
final class RoundingAdvice {
  private RoundingAdvice() {}

  /** Empty for a value that is too large, and for a key, since rounded keys could merge rows. */
  static Optional<String> of(RowFault.Cell cell, FrameColumn column) {
    BigDecimal value = number(cell.value());
    if (value == null || cell.role() == ColumnRole.KEY || cell.role() == ColumnRole.DESIGNATED) {
      return Optional.empty();
    }
    ValueKind kind = ValueKind.of(cell.column().target().type());
    if (kind == ValueKind.FLOAT || kind == ValueKind.DOUBLE) {
      return toBinary(value, kind, column);
    }
    boolean hasScale = kind == ValueKind.DECIMAL || kind == ValueKind.INTEGER;
    return hasScale && !column.isInMessage() ? toScale(value, cell, column) : Optional.empty();
  }

  private static BigDecimal number(Object value) {
    if (value instanceof Double || value instanceof Float) {
      boolean isFinite = Double.isFinite(((Number) value).doubleValue());
      return isFinite ? new BigDecimal(value.toString()) : null;
    }
    return value instanceof BigDecimal decimal ? decimal : null;
  }

  private static Optional<String> toBinary(BigDecimal value, ValueKind kind, FrameColumn column) {
    boolean single = kind == ValueKind.FLOAT;
    float nearest = value.floatValue();
    if (single && (Float.isInfinite(nearest) || nearest == 0)) {
      return Optional.empty();
    }
    if (column.isInMessage()) { // the parser takes only digits that read back the same
      String printed = single ? Float.toString(nearest) : Double.toString(value.doubleValue());
      return new BigDecimal(printed).compareTo(value) == 0
          ? Optional.of(
              "To store the nearest %s, declare the field as %1$s in json_schema.".formatted(kind))
          : Optional.empty();
    }
    String cast = column.replacedBy("CAST(%s AS %s)".formatted(column.sql(), kind));
    return Optional.of("To store the nearest %s, cast it in Spark: %s.".formatted(kind, cast));
  }

  /** Without ANSI mode, a cast to the column's own type would turn a larger value into null. */
  private static Optional<String> toScale(
      BigDecimal value, RowFault.Cell cell, FrameColumn column) {
    ColumnType target = cell.column().target();
    int scale = target.scale();
    BigDecimal rounded = value.setScale(scale, RoundingMode.HALF_UP);
    if (rounded.compareTo(value) == 0 || !isInRange(rounded, target)) {
      return Optional.empty();
    }
    String expression =
        cell.column().source() instanceof DecimalType source
            ? "CAST(%s AS DECIMAL(%s,%s))".formatted(column.sql(), source.precision(), scale)
            : "round(%s, %s)".formatted(column.sql(), scale);
    return Optional.of(
        "The column keeps %s decimal places. If %s is precise enough, round or cast it in Spark: %s."
            .formatted(scale, rounded.toPlainString(), column.replacedBy(expression)));
  }

  private static boolean isInRange(BigDecimal rounded, ColumnType target) {
    QwpType type = target.type();
    return ValueKind.of(type) == ValueKind.DECIMAL
        ? rounded.precision() <= target.precision()
        : rounded.toBigInteger().abs().bitLength() < Byte.SIZE * type.width();
  }
}
