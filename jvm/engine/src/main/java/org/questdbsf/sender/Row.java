package org.questdbsf.sender;

import java.math.BigDecimal;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.UUID;
import org.questdbsf.Stable;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.ColumnBuffer;

/**
 * The row started by {@link Sender#table}. Set its columns, then call {@link #at} or {@link
 * #atNow}. A sender has one open row at a time and reuses this object.
 *
 * <p>Columns that get no value are null in this row, unless that would invent or erase a value; see
 * the keys {@code allow} and {@code nulls_boolean}. A column set twice keeps its first value. A
 * null reference means null. Setters throw {@link SfException} with NAME_INVALID, TYPE_CONFLICT or
 * VALUE_INVALID; the row then stays open, so you can correct or cancel it.
 */
@Stable
public final class Row {
  private final Sender sender;
  private final RowWriter writer;

  Row(Sender sender, RowWriter writer) {
    this.sender = sender;
    this.writer = writer;
  }

  /** Sets a SYMBOL column, for strings with few distinct values. */
  public Row symbol(String column, CharSequence value) {
    return text(column, QwpType.SYMBOL, value);
  }

  /** Sets a VARCHAR column. */
  public Row stringColumn(String column, CharSequence value) {
    return text(column, QwpType.VARCHAR, value);
  }

  private Row text(String column, QwpType type, CharSequence value) {
    ColumnBuffer buffer = writer.column(column, type);
    if (value == null) {
      putNull(buffer);
    } else {
      buffer.putText(value);
    }
    return this;
  }

  /**
   * Says that this row has no value for a column of any type. A DEDUP key must be given, if only in
   * this way. So must a column whose stored value an upsert is to erase.
   */
  public Row nullColumn(String column) {
    writer.giveNull(column);
    return this;
  }

  private void putNull(ColumnBuffer buffer) {
    buffer.putNull();
    writer.giveNull(buffer.name());
  }

  /** Sets a BOOLEAN column. The type has no null, so each row must set it. */
  public Row boolColumn(String column, boolean value) {
    writer.column(column, QwpType.BOOLEAN).putBoolean(value);
    return this;
  }

  /** Sets a BYTE column. The type has no null, so each row must set it. */
  public Row byteColumn(String column, byte value) {
    return integer(column, QwpType.BYTE, value);
  }

  /** Sets a SHORT column. The type has no null, so each row must set it. */
  public Row shortColumn(String column, short value) {
    return integer(column, QwpType.SHORT, value);
  }

  /** Sets an INT column. Refuses {@code Integer.MIN_VALUE}, which is QuestDB's null. */
  public Row intColumn(String column, int value) {
    return integer(column, QwpType.INT, value);
  }

  /**
   * Sets an integer value. A new column gets type LONG. An existing column of another type accepts
   * the values that it holds exactly. Refuses {@code Long.MIN_VALUE}, which is QuestDB's null.
   */
  public Row longColumn(String column, long value) {
    return integer(column, QwpType.LONG, value);
  }

  /** Sets a DATE column, in milliseconds since 1970. */
  public Row dateColumn(String column, long millis) {
    return integer(column, QwpType.DATE, millis);
  }

  /** Sets a CHAR column. Refuses surrogates and 0, which is QuestDB's null. */
  public Row charColumn(String column, char value) {
    return integer(column, QwpType.CHAR, value);
  }

  /** Sets an IPV4 column. The address is 1 to 2^32 − 1; its first octet is the most significant. */
  public Row ipv4Column(String column, long address) {
    return integer(column, QwpType.IPV4, address);
  }

  private Row integer(String column, QwpType type, long value) {
    writer.column(column, type).putLong(value);
    return this;
  }

  /** Sets a FLOAT column. NaN means null. Refuses infinities, which QuestDB would read as null. */
  public Row floatColumn(String column, float value) {
    writer.column(column, QwpType.FLOAT).putFloat(value);
    return this;
  }

  /** Sets a DOUBLE column. NaN means null. Refuses infinities, which QuestDB would read as null. */
  public Row doubleColumn(String column, double value) {
    writer.column(column, QwpType.DOUBLE).putDouble(value);
    return this;
  }

  /** Sets a DECIMAL column of up to 76 digits. */
  public Row decimalColumn(String column, BigDecimal value) {
    ColumnBuffer buffer = writer.column(column, QwpType.DECIMAL256);
    if (value == null) {
      putNull(buffer);
    } else {
      buffer.putDecimal(value);
    }
    return this;
  }

  /** Sets a UUID column. Refuses 80000000-0000-0000-8000-000000000000, which is QuestDB's null. */
  public Row uuidColumn(String column, UUID value) {
    ColumnBuffer buffer = writer.column(column, QwpType.UUID);
    if (value == null) {
      putNull(buffer);
    } else {
      buffer.putUuid(value.getMostSignificantBits(), value.getLeastSignificantBits());
    }
    return this;
  }

  /** Sets a LONG256 column, lowest 64 bits first. */
  public Row long256Column(String column, long l0, long l1, long l2, long l3) {
    writer.column(column, QwpType.LONG256).putLong256(l0, l1, l2, l3);
    return this;
  }

  /** Sets a GEOHASH column of 1 to 60 bits. */
  public Row geohashColumn(String column, long bits, int precisionBits) {
    writer.column(column, QwpType.GEOHASH).putGeohash(bits, precisionBits);
    return this;
  }

  /** Sets a BINARY column. Copies the bytes. */
  public Row binaryColumn(String column, byte[] value) {
    ColumnBuffer buffer = writer.column(column, QwpType.BINARY);
    if (value == null) {
      putNull(buffer);
    } else {
      buffer.putBytes(value, 0, value.length);
    }
    return this;
  }

  /** Sets a column to an array of doubles in row-major order. Refuses infinities. */
  public Row doubleArrayColumn(String column, double[] flat, int... shape) {
    writer.column(column, QwpType.DOUBLE_ARRAY).putDoubleArray(flat, shape);
    return this;
  }

  /** Sets a TIMESTAMP column, or a TIMESTAMP_NANOS column if the unit is nanoseconds. */
  public Row timestampColumn(String column, long value, ChronoUnit unit) {
    QwpType type = timestampType(unit);
    writer.column(column, type).putLong(scaled(value, unit));
    return this;
  }

  /**
   * Sets a TIMESTAMP column, truncated to microseconds. {@code Instant.now()} is more precise on
   * most systems; to keep nanoseconds, use {@link #timestampColumn(String, long, ChronoUnit)}.
   */
  public Row timestampColumn(String column, Instant value) {
    if (value == null) {
      putNull(writer.column(column, QwpType.TIMESTAMP));
      return this;
    }
    return timestampColumn(column, micros(value), ChronoUnit.MICROS);
  }

  /** Discards this row. */
  public void cancel() {
    writer.cancel();
  }

  /**
   * Ends the row with its designated timestamp, and auto-flushes if due. If the flush throws, the
   * row is kept: do not write it again. A time before 1970 or after 9999 (nanoseconds: after 2261)
   * is refused, and the row then stays open. A row that its table is known not to take is refused
   * and discarded, unless it becomes a dead letter; see {@link Sender}.
   */
  public void at(long timestamp, ChronoUnit unit) throws InterruptedException {
    writer.designated(timestampType(unit)).putLong(scaled(timestamp, unit));
    sender.endRow();
  }

  /** As {@link #at(long, ChronoUnit)}, truncated to microseconds. */
  public void at(Instant timestamp) throws InterruptedException {
    at(micros(timestamp), ChronoUnit.MICROS);
  }

  /** Ends the row and lets the server assign the timestamp. */
  public void atNow() throws InterruptedException {
    sender.endRow();
  }

  private static QwpType timestampType(ChronoUnit unit) {
    return unit == ChronoUnit.NANOS ? QwpType.TIMESTAMP_NANOS : QwpType.TIMESTAMP;
  }

  private static long scaled(long value, ChronoUnit unit) {
    try {
      return switch (unit) {
        case NANOS, MICROS -> value;
        case MILLIS -> Math.multiplyExact(value, 1_000L);
        case SECONDS -> Math.multiplyExact(value, 1_000_000L);
        default ->
            throw new SfException(
                ErrorCode.VALUE_INVALID,
                "unsupported timestamp unit " + unit + "; use nanos, micros, millis or seconds");
      };
    } catch (ArithmeticException e) {
      throw new SfException(
          ErrorCode.VALUE_INVALID,
          value + " " + unit + " overflows a 64-bit microsecond timestamp",
          e);
    }
  }

  private static long micros(Instant time) {
    try {
      return Math.addExact(
          Math.multiplyExact(time.getEpochSecond(), 1_000_000L), time.getNano() / 1_000);
    } catch (ArithmeticException e) {
      throw new SfException(
          ErrorCode.VALUE_INVALID, time + " overflows a 64-bit microsecond timestamp", e);
    }
  }
}
