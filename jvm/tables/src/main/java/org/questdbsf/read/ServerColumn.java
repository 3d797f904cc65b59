package org.questdbsf.read;

import java.math.BigDecimal;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Optional;
import org.questdbsf.convert.ColumnType;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.metadata.Sql;
import org.questdbsf.qwp.QwpType;

/**
 * A column as SQL needs it. Its reader implements what depends on the form of the reader's values.
 */
public interface ServerColumn {
  /** A server cannot send decimals of up to this many digits. */
  int MAX_SMALL_DIGITS = 9;

  /** The column's name on the server. */
  String name();

  /** Its type as the server spells it. */
  String serverType();

  /** The zone whose wall clock shows its times. */
  ZoneId zone();

  /** The nanoseconds between two of the reader's times; 0 if the reader gets no times. */
  long stepNanos();

  /** One of the reader's integers or decimals, or one of its times in nanoseconds since 1970. */
  BigDecimal numberOf(Object value);

  /** Whether one of the reader's texts is valid Unicode. */
  boolean isValidText(Object value);

  /** The nanoseconds in the unit of a server's type for times. */
  static long unitNanos(QwpType type) {
    return switch (type) {
      case DATE -> 1_000_000;
      case TIMESTAMP -> 1_000;
      default -> 1;
    };
  }

  /** The parsed type, in which STRING is VARCHAR; empty if the column cannot be read. */
  default Optional<ColumnType> type() {
    return ColumnType.find(serverType());
  }

  /** Whether the server's type is this one. */
  default boolean is(QwpType wanted) {
    return type().filter(type -> type.type() == wanted).isPresent();
  }

  /** Whether Spark's values have the order of the stored ones. A wall clock may be set back. */
  default boolean keepsOrder() {
    return zone() instanceof ZoneOffset;
  }

  /**
   * Returns the type in which the values of {@link #expression} arrive.
   *
   * @throws SfException TYPE_UNSUPPORTED if the column cannot be read
   */
  default ColumnType requireReadable() {
    String message =
        "column '%s' of type %s cannot be read. Select the other columns, or cast it in the option"
            + " query; see `questdb-sf manual reading`.";
    return type()
        .map(type -> type.type() == QwpType.IPV4 ? ColumnType.of(QwpType.VARCHAR) : type)
        .orElseThrow(() ->
            new SfException(ErrorCode.TYPE_UNSUPPORTED, message.formatted(name(), serverType())));
  }

  /** The column in a select list, in a form that a server sends correctly. */
  default String expression() {
    return is(QwpType.IPV4) || isSmallDecimal() ? qualified() : Sql.identifier(name());
  }

  /** As {@link #expression}, for a view or a query; see {@link Select#qualified}. */
  default String qualified() {
    String value = Select.qualified(name());
    if (is(QwpType.IPV4)) { // a server sends some null addresses as 128.0.0.0
      return "cast(" + value + " AS VARCHAR)";
    }
    return isSmallDecimal()
        ? "cast(" + value + " AS DECIMAL(18," + requireReadable().scale() + "))"
        : value;
  }

  /** Whether the column can be sent as it is, so that {@code SELECT *} would do. */
  default boolean needsNoCast() {
    return type().isPresent() && !is(QwpType.IPV4) && !isSmallDecimal();
  }

  private boolean isSmallDecimal() {
    return is(QwpType.DECIMAL64) && requireReadable().precision() <= MAX_SMALL_DIGITS;
  }

  /** A constant that names the column without evaluating it. */
  default String mention() {
    String value = Select.qualified(name());
    if (is(QwpType.DOUBLE_ARRAY) || is(QwpType.LONG_ARRAY)) {
      value = "dim_length(" + value + ", 1)"; // typeOf takes no array
    }
    // A text in the place of a symbol would shrink the batches.
    return is(QwpType.SYMBOL) ? "length(typeOf(" + value + "))" : "typeOf(" + value + ")";
  }

  /** The server's type of the {@link #mention}. */
  default String mentionType() {
    return is(QwpType.SYMBOL) ? "INT" : "STRING";
  }
}
