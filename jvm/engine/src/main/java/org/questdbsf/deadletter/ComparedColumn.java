package org.questdbsf.deadletter;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.PrimitiveIterator;
import java.util.UUID;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.convert.ValueKind;
import org.questdbsf.error.Escaping;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.frame.StoredColumn;
import org.questdbsf.qwp.frame.StoredFrame;

/**
 * Gives a column's values in a frame and in the table one form. Two values are equal in that form
 * only if the server stores them alike.
 *
 * @param type null if rows cannot carry it. Its stored values then equal no other value
 */
record ComparedColumn(String name, ColumnType type) {
  private static final String GEOHASH_DIGITS = "0123456789bcdefghjkmnpqrstuvwxyz";
  private static final int GEOHASH_DIGIT_BITS = 5;

  /** Selects the column from the table {@code s}, in a form that JSON does not round. */
  String selection() {
    if (type == null) {
      return "0";
    }
    String column = "s." + Sql.identifier(name);
    return switch (kind()) {
      case BOOLEAN, INTEGER, DOUBLE, CHAR, ARRAY -> column;
      case FLOAT -> "cast(" + column + " AS double)";
      case TIME -> "cast(" + column + " AS long)";
      case BINARY -> "base64(%s, %s)".formatted(column, Integer.MAX_VALUE);
      case TEXT, DECIMAL, UUID, LONG256, IPV4, GEOHASH -> "cast(" + column + " AS varchar)";
    };
  }

  private ValueKind kind() {
    return ValueKind.of(type.type());
  }

  /**
   * A condition that the stored rows with these values meet; empty if there is no reliable one. The
   * casts keep the server from using a symbol's index, which misses nulls and texts with a quote.
   */
  Optional<String> among(List<Object> values) {
    if (type == null) {
      return Optional.empty();
    }
    List<Object> present = values.stream().filter(Objects::nonNull).distinct().toList();
    boolean isReliable =
        switch (kind()) {
          case TIME, UUID, IPV4 -> true;
          case INTEGER -> type.hasNull(); // some servers misread the smallest BYTE and SHORT
          case TEXT -> present.stream().noneMatch(text -> text.toString().indexOf(0) >= 0);
          default -> false;
        };
    if (!isReliable) {
      return Optional.empty();
    }
    List<String> tests = new ArrayList<>();
    if (!present.isEmpty()) {
      tests.add(isIn(selection(), present.stream().map(ComparedColumn::literal).toList()));
    }
    if (values.stream().anyMatch(Objects::isNull)) {
      tests.add(selection() + " IS NULL");
    }
    return Optional.of("(" + String.join(" OR ", tests) + ")");
  }

  private static String literal(Object value) {
    return value instanceof String text ? Sql.literal(text) : value.toString();
  }

  static String isIn(String expression, List<String> literals) {
    return literals.size() == 1
        ? expression + " = " + literals.get(0)
        : expression + " IN (" + String.join(",", literals) + ")";
  }

  /** Takes a value of {@link #selection}. */
  Object ofStored(Object value) {
    if (type == null) {
      return new Object();
    }
    if (value == null) {
      return null;
    }
    return switch (kind()) {
      case CHAR, GEOHASH -> value.equals("") ? null : value;
      case DECIMAL -> new BigDecimal(value.toString()).stripTrailingZeros();
      case LONG256 -> new BigInteger(value.toString().substring(2), 16);
      default -> value;
    };
  }

  /**
   * Takes a cell of a frame, whose type this column {@linkplain ColumnType#holdsAll holds}.
   *
   * @param cells null if the frame omits the column
   */
  Object ofFrame(StoredFrame frame, StoredColumn cells, int row) {
    if (type == null) {
      return null;
    }
    if (cells == null || cells.isNull(row)) {
      return switch (type.type()) {
        case BOOLEAN -> false;
        case BYTE, SHORT -> 0L;
        default -> null;
      };
    }
    return switch (kind()) {
      case BOOLEAN -> cells.integer(row) != 0;
      case INTEGER, TIME -> cells.integer(row);
      case FLOAT, DOUBLE -> nullIfNaN(floating(cells, row));
      case DECIMAL ->
          ValueKind.of(cells.type()) == ValueKind.INTEGER
              ? BigDecimal.valueOf(cells.integer(row)).stripTrailingZeros()
              : cells.decimal(row).stripTrailingZeros();
      case TEXT ->
          new String(
              cells.type() == QwpType.SYMBOL
                  ? frame.symbol((int) cells.integer(row))
                  : cells.span(row),
              StandardCharsets.UTF_8);
      case CHAR -> String.valueOf((char) cells.integer(row));
      case BINARY -> Base64.getEncoder().encodeToString(cells.span(row));
      case UUID -> new UUID(cells.limb(row, 1), cells.limb(row, 0)).toString();
      case LONG256 -> long256(cells, row);
      case IPV4 -> ipv4(cells.integer(row));
      case GEOHASH -> geohash(cells.integer(row));
      case ARRAY -> nested(Arrays.stream(cells.elements(row)).iterator(), cells.shape(row), 0);
    };
  }

  private static double floating(StoredColumn cells, int row) {
    return switch (cells.type()) {
      case FLOAT -> Float.intBitsToFloat((int) cells.integer(row));
      case DOUBLE -> Double.longBitsToDouble(cells.integer(row));
      default -> (double) cells.integer(row);
    };
  }

  private static Double nullIfNaN(double value) {
    return Double.isNaN(value) ? null : value;
  }

  private static BigInteger long256(StoredColumn cells, int row) {
    StringBuilder digits = new StringBuilder();
    for (int limb = 3; limb >= 0; limb--) {
      digits.append("%016x".formatted(cells.limb(row, limb)));
    }
    return new BigInteger(digits.toString(), 16);
  }

  private static String ipv4(long address) {
    return "%s.%s.%s.%s"
        .formatted(address >> 24, address >> 16 & 255, address >> 8 & 255, address & 255);
  }

  /** The server prints bits, unless they make whole characters. */
  private String geohash(long bits) {
    int step = type.precision() % GEOHASH_DIGIT_BITS == 0 ? GEOHASH_DIGIT_BITS : 1;
    StringBuilder text = new StringBuilder();
    for (int shift = type.precision() - step; shift >= 0; shift -= step) {
      text.append(GEOHASH_DIGITS.charAt((int) (bits >> shift) & ((1 << step) - 1)));
    }
    return text.toString();
  }

  private static List<Object> nested(PrimitiveIterator.OfDouble flat, int[] shape, int depth) {
    List<Object> elements = new ArrayList<>();
    for (int i = 0; i < shape[depth]; i++) {
      elements.add(
          depth + 1 < shape.length ? nested(flat, shape, depth + 1) : nullIfNaN(flat.nextDouble()));
    }
    return elements;
  }

  /** A value for a message. */
  String shown(Object value) {
    if (value instanceof Long time && type.isTime()) {
      ChronoUnit unit =
          switch (type.type()) {
            case DATE -> ChronoUnit.MILLIS;
            case TIMESTAMP -> ChronoUnit.MICROS;
            default -> ChronoUnit.NANOS;
          };
      return Instant.EPOCH.plus(time, unit).toString();
    }
    return Escaping.value(value instanceof BigDecimal number ? number.toPlainString() : value);
  }
}
