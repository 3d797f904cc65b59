package org.questdbsf.convert;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoField;
import java.util.Arrays;
import java.util.Locale;
import java.util.UUID;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.Escaping;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.Utf8;
import org.questdbsf.qwp.encode.ColumnBuffer;

/**
 * Writes values into a column of one type. Each put sets the current row of a buffer of that type
 * to exactly the value given, or throws VALUE_INVALID with the value and stores nothing. The caller
 * adds table, column and row. Immutable.
 */
public final class ColumnConverter {
  private static final int UUID_BYTES = 16;
  private static final int LONG256_BYTES = 32;
  private static final int LONG_DIGITS = 18;

  private final String column;
  private final ColumnType target;
  private final QwpType type;
  private final ValueKind kind;
  private final ConversionRules rules;
  private final boolean roundsDecimals;
  private final long columnUnit;
  private final long numberUnit;
  private final boolean unitGiven;
  private final long unitlessFrom; // in seconds since 1970
  private final long unscaledBound;
  private final TextLength textLength;

  /**
   * Creates the conversions for one column.
   *
   * @param column its name, by which the rules know it
   */
  public ColumnConverter(String column, ColumnType target, ConversionRules rules) {
    this(column, target, rules, null);
  }

  /** Creates the conversions for a column whose texts have this length; null for any. */
  public ColumnConverter(
      String column, ColumnType target, ConversionRules rules, TextLength textLength) {
    this(column, target, rules, textLength, TimeValues.YEAR);
  }

  private ColumnConverter(
      String column,
      ColumnType target,
      ConversionRules rules,
      TextLength textLength,
      long unitlessFrom) {
    this.column = column;
    this.unitlessFrom = unitlessFrom;
    this.textLength = textLength;
    this.target = target;
    this.type = target.type();
    this.kind = ValueKind.of(type);
    this.rules = rules;
    this.roundsDecimals = type == QwpType.DOUBLE && rules.asDouble().contains(Names.fold(column));
    String unit = rules.unitOf(column);
    this.columnUnit = TimeValues.unit(type);
    this.numberUnit = unit.equals(ConversionRules.OF_COLUMN) ? columnUnit : TimeValues.unit(unit);
    this.unitGiven = ConversionRules.UNITS.contains(unit);
    this.unscaledBound = BigInteger.TEN.pow(Math.min(target.precision(), LONG_DIGITS)).longValue();
  }

  /** Returns a copy for a designated timestamp, whose numbers need a unit until March 1973. */
  public ColumnConverter designated() {
    return new ColumnConverter(column, target, rules, textLength, TimeValues.PLAUSIBLE_FROM);
  }

  public ColumnType target() {
    return target;
  }

  /** Leaves the row without a value, if the type has a null or the rules allow a zero. */
  public void putNull() {
    checkNull(
        "if the rows come from Spark's from_protobuf, which turns the zeros of all fields into"
            + " nulls, give it the option emit.default.values=true; otherwise set nulls_%s=zero"
            + " to write zero");
  }

  /** As {@link #putNull}, for a row of a JSON message. */
  public void putNullOfMessage() {
    checkNull(
        "set nulls_%s=zero if a missing field means false or 0; otherwise give the field and its"
            + " column a type that has a null, such as STRING");
  }

  private void checkNull(String advice) {
    if (!target.hasNull() && !rules.zeroForNull().contains(type)) {
      String option = advice.formatted(type.name().toLowerCase(Locale.ROOT));
      throw invalid(
          "the value is null, which %s cannot store; %s"
              .formatted(type, remedy(option, "provide a value, or use a nullable type")));
    }
  }

  /** A number takes it as 1 or 0. */
  public void putBoolean(boolean value, ColumnBuffer out) {
    switch (kind) {
      case BOOLEAN -> out.putBoolean(value);
      case INTEGER, FLOAT, DOUBLE, DECIMAL -> putInteger(value ? 1 : 0, out);
      case TEXT, CHAR, BINARY, TIME, UUID, LONG256, IPV4, GEOHASH, ARRAY ->
          putAsText(Boolean.toString(value), out);
    }
  }

  /** A column of times reads it in the unit that the rules give. */
  public void putInteger(long value, ColumnBuffer out) {
    switch (kind) {
      case INTEGER -> putInRange(value, out);
      case FLOAT, DOUBLE ->
          putDouble(exactly(value, type == QwpType.FLOAT ? (float) value : (double) value), out);
      case DECIMAL -> putDecimal(value, 0, out);
      case TIME -> {
        if (value == Long.MIN_VALUE) {
          sentinel(value);
        } else {
          out.putLong(timeOfNumber(value));
        }
      }
      case BOOLEAN, TEXT, CHAR, BINARY, UUID, LONG256, IPV4, GEOHASH, ARRAY ->
          putAsText(Long.toString(value), out);
    }
  }

  private void putInRange(long value, ColumnBuffer out) {
    int unused = Long.SIZE - Byte.SIZE * type.width();
    if (value << unused >> unused != value) {
      throw doesNotFit(value, BigDecimal.valueOf(value));
    } else if (value << unused == Long.MIN_VALUE && target.hasNull()) {
      sentinel(value);
    } else {
      out.putLong(value);
    }
  }

  /** An integer as an element of an array. */
  public double element(long value) {
    return exactly(value, (double) value);
  }

  private double exactly(long value, double rounded) {
    if (rounded >= 0x1p63 || (long) rounded != value) {
      throw tooManyDigits(value, isExact((double) value, BigDecimal.valueOf(value)));
    }
    return rounded;
  }

  /** NaN means null. */
  public void putFloat(float value, ColumnBuffer out) {
    if (type == QwpType.FLOAT && !Float.isInfinite(value)) {
      out.putFloat(value);
    } else if (type == QwpType.DOUBLE || !Float.isFinite(value)) {
      putDouble(value, out);
    } else {
      putFinite(value, Float.toString(value), out);
    }
  }

  /** NaN means null. */
  public void putDouble(double value, ColumnBuffer out) {
    boolean floating = type == QwpType.DOUBLE || type == QwpType.FLOAT;
    if (Double.isInfinite(value)) {
      sentinel(value);
    } else if (type == QwpType.DOUBLE) {
      out.putDouble(value);
    } else if (floating && (float) value != value && !Double.isNaN(value)) {
      throw tooManyDigits(value, true);
    } else if (floating) {
      out.putFloat((float) value);
    } else if (Double.isNaN(value)) {
      putNull();
    } else {
      putFinite(value, Double.toString(value), out);
    }
  }

  /** A fraction counts as the decimal that it prints as: 19.99 has no exact binary form. */
  private void putFinite(double value, String printed, ColumnBuffer out) {
    if (kind == ValueKind.INTEGER && (value != Math.rint(value) || Math.abs(value) >= 1e38)) {
      throw needsDouble(new BigDecimal(printed));
    } else if (kind == ValueKind.INTEGER || kind == ValueKind.DECIMAL) {
      putDecimal(value == Math.rint(value) ? new BigDecimal(value) : new BigDecimal(printed), out);
    } else {
      putAsText(printed, out);
    }
  }

  /** Writes {@code unscaled} / 10^{@code scale}. */
  public void putDecimal(long unscaled, int scale, ColumnBuffer out) {
    if (kind == ValueKind.DECIMAL
        && scale == target.scale()
        && unscaled < unscaledBound
        && unscaled > -unscaledBound) {
      out.putDecimal(unscaled, scale);
    } else {
      putDecimal(BigDecimal.valueOf(unscaled, scale), out);
    }
  }

  /** Rounds only for a DOUBLE column that the rules name. */
  public void putDecimal(BigDecimal value, ColumnBuffer out) {
    switch (kind) {
      case DECIMAL -> out.putDecimal(rescaled(value, target.precision(), target.scale()));
      case INTEGER -> {
        BigInteger whole = rescaled(value, LONG_DIGITS + 1, 0).unscaledValue();
        if (whole.bitLength() >= Long.SIZE) {
          throw doesNotFit(value, value);
        }
        putInRange(whole.longValue(), out);
      }
      case FLOAT, DOUBLE -> {
        double nearest = nearest(value);
        if (!roundsDecimals && !isExact(nearest, value)) {
          String fix = "use a DECIMAL column";
          if (type == QwpType.DOUBLE) { // the option rounds for no other type
            fix = remedy("list the column in decimals_double to round it", fix);
          }
          throw invalid(whyInexact(value, type) + "; " + fix);
        }
        putDouble(nearest, out);
      }
      case BOOLEAN, TEXT, CHAR, BINARY, TIME, UUID, LONG256, IPV4, GEOHASH, ARRAY ->
          putAsText(value.toPlainString(), out);
    }
  }

  private double nearest(BigDecimal value) {
    return type == QwpType.FLOAT ? value.floatValue() : value.doubleValue();
  }

  static boolean isExact(double nearest, BigDecimal value) {
    return Double.isFinite(nearest) && new BigDecimal(nearest).compareTo(value) == 0;
  }

  private BigDecimal rescaled(BigDecimal value, int precision, int scale) {
    if (value.signum() == 0) {
      return BigDecimal.valueOf(0, scale);
    }
    // Check both before setScale, which would expand a huge exponent into digits.
    BigDecimal shortest = value.scale() > scale ? value.stripTrailingZeros() : value;
    if (shortest.scale() > scale || (long) value.precision() - value.scale() > precision - scale) {
      throw doesNotFit(value, shortest);
    }
    return shortest.setScale(scale, RoundingMode.UNNECESSARY);
  }

  /** Writes text, or the value that it spells. */
  public void putText(CharSequence text, ColumnBuffer out) {
    if (kind == ValueKind.TEXT && textLength == null) {
      out.putText(text);
      return;
    }
    byte[] utf8 = new byte[(int) Utf8.maxBytes(text)];
    int length = Utf8.encode(text, utf8, 0);
    if (length < 0) {
      throw invalid("the text has half of a surrogate pair at character " + (-1 - length));
    }
    putText(utf8, 0, length, out);
  }

  /** Writes UTF-8 text, or the value that it spells. */
  public void putText(byte[] utf8, int off, int len, ColumnBuffer out) {
    if (kind == ValueKind.TEXT && textLength == null) {
      out.putUtf8(utf8, off, len);
    } else {
      putParsed(utf8, off, len, out);
    }
  }

  private void putParsed(byte[] utf8, int off, int len, ColumnBuffer out) {
    switch (kind) {
      case TEXT -> textLength.put(utf8, off, len, out);
      case BINARY -> out.putBytes(utf8, off, len);
      case CHAR -> putUnlessZero(TextValues.charOf(utf8, off, len), "U+0000", out);
      case IPV4 -> putIpv4(TextValues.ipv4(utf8, off, len), out);
      case UUID -> TextValues.putUuid(utf8, off, len, out);
      case LONG256 -> TextValues.putLong256(utf8, off, len, out);
      case GEOHASH ->
          putGeohash(
              TextValues.geohash(utf8, off, len, target.precision()), target.precision(), out);
      case BOOLEAN -> out.putBoolean(TextValues.bool(utf8, off, len));
      case INTEGER -> putSpelledInteger(TextValues.number(utf8, off, len), out);
      case DECIMAL -> putDecimal(TextValues.number(utf8, off, len), out);
      case FLOAT, DOUBLE -> putSpelled(TextValues.number(utf8, off, len), utf8[off] == '-', out);
      case TIME -> putTime(TextValues.time(utf8, off, len, rules.cutsTimes()), out);
      case ARRAY -> throw TextValues.malformed(utf8, off, len, target.ddl());
    }
  }

  private void putSpelledInteger(BigDecimal value, ColumnBuffer out) {
    boolean hasFraction = value.scale() > 0 && value.stripTrailingZeros().scale() > 0;
    if (hasFraction && SpelledNumbers.fits(value, value.doubleValue(), false)) {
      throw needsDouble(value);
    }
    putDecimal(value, out);
  }

  /** Text is how doubles are printed, so it fits if the column prints the same number. */
  private void putSpelled(BigDecimal value, boolean negative, ColumnBuffer out) {
    double nearest = nearest(value);
    if (!SpelledNumbers.fits(value, nearest, type == QwpType.FLOAT)) {
      throw tooManyDigits(value, SpelledNumbers.fits(value, value.doubleValue(), false));
    }
    putDouble(Math.copySign(nearest, negative ? -1 : 1), out);
  }

  /** Writes bytes; to a UUID or LONG256 the most significant first. */
  public void putBinary(byte[] bytes, ColumnBuffer out) {
    switch (kind) {
      case BINARY -> out.putBytes(bytes, 0, bytes.length);
      case UUID -> {
        ByteBuffer in = sized(bytes, UUID_BYTES);
        out.putUuid(in.getLong(0), in.getLong(8));
      }
      case LONG256 -> {
        ByteBuffer in = sized(bytes, LONG256_BYTES);
        out.putLong256(in.getLong(24), in.getLong(16), in.getLong(8), in.getLong(0));
      }
      case BOOLEAN, INTEGER, FLOAT, DOUBLE, DECIMAL, TEXT, CHAR, TIME, IPV4, GEOHASH, ARRAY ->
          throw doesNotFit("of " + bytes.length + " bytes");
    }
  }

  private ByteBuffer sized(byte[] bytes, int size) {
    if (bytes.length != size) {
      throw invalid(
          "%s needs %s bytes, but the value has %s bytes".formatted(type, size, bytes.length));
    }
    return ByteBuffer.wrap(bytes);
  }

  /** Writes a time since 1970 in the unit of TIMESTAMP, TIMESTAMP_NANOS or DATE. */
  public void putTime(long time, QwpType unit, ColumnBuffer out) {
    if (kind == ValueKind.TIME) {
      out.putLong(time(time, unit));
    } else {
      putTime(TimeValues.instant(time, TimeValues.unit(unit)), out);
    }
  }

  /** Writes a time, or its ISO text. */
  public void putTime(Instant time, ColumnBuffer out) {
    if (kind == ValueKind.TIME) {
      out.putLong(time(time));
    } else {
      putAsText(time.toString(), out);
    }
  }

  /** Converts a time to the unit of this column, which must hold times. */
  public long time(long time, QwpType unit) {
    if (time == Long.MIN_VALUE) {
      throw invalid("value " + time + " is read by QuestDB as a null time");
    }
    return inColumnUnit(time, TimeValues.unit(unit));
  }

  private long inColumnUnit(long time, long unit) {
    return unit < columnUnit && time % (columnUnit / unit) != 0
        ? time(TimeValues.instant(time, unit))
        : TimeValues.convert(time, unit, columnUnit);
  }

  /** As {@link #time(long, QwpType)}. */
  public long time(Instant time) {
    long surplus = time.get(ChronoField.NANO_OF_SECOND) % columnUnit;
    if (surplus != 0 && !rules.cutsTimes()) {
      throw new LostPrecision(
          "time %s would lose precision in %s; %s"
              .formatted(
                  time,
                  TimeValues.name(columnUnit),
                  remedy(
                      "set time_precision=truncate to cut the digits, or give a new table"
                          + " TIMESTAMP_NS in column_types",
                      "cut the digits, or use a column of TIMESTAMP_NS")),
          time,
          columnUnit);
    }
    return TimeValues.convert(time.minusNanos(surplus), columnUnit);
  }

  /** As {@link #time(long, QwpType)}, from ISO 8601 with an offset. */
  public long timeOfText(byte[] utf8, int off, int len) {
    return time(TextValues.time(utf8, off, len, rules.cutsTimes()));
  }

  /** The time that ISO 8601 text with an offset names. */
  public static Instant instantOfText(byte[] utf8) {
    return TextValues.time(utf8, 0, utf8.length, false);
  }

  /** As {@link #time(long, QwpType)}, from a number in the unit that the rules give. */
  public long timeOfNumber(long number) {
    if (!unitGiven) {
      requireEvidentUnit(number);
    }
    if (TimeValues.isAfter9999(number, numberUnit)) {
      throw invalid(
          "value %s in %s is a time after the year 9999; %s"
              .formatted(
                  number,
                  TimeValues.name(numberUnit),
                  remedy(
                      "set this column's unit in timestamp_units, as in \"created ns\"",
                      "give it as a time")));
    }
    return number == Long.MIN_VALUE ? time(number, type) : inColumnUnit(number, numberUnit);
  }

  /**
   * Rejects a number without a unit that probably means another time. Dates come first, because the
   * advice to read 2026010509 as seconds would store the year 2034. A count of days, of rows, or of
   * seconds before 1973 lands close to the epoch. Zero is the same time in every unit.
   */
  private void requireEvidentUnit(long number) {
    String form = DateDigits.formOf(number);
    if (form != null) {
      throw invalid(
          "value %s looks like a date of the form %s, and its unit is not set; %s"
              .formatted(
                  number,
                  form,
                  remedy(
                      "parse it with to_timestamp(string(...), '%s'), or, if it counts from 1970,"
                              .formatted(form)
                          + " give its unit in timestamp_units",
                      "give it as a time")));
    }
    String plausible = TimeValues.plausibleUnit(number, numberUnit);
    if (plausible != null) {
      long unit = TimeValues.unit(plausible);
      throw invalid(
          "value %s looks like %s since 1970 (%s), and its unit is not set; %s"
              .formatted(
                  number,
                  TimeValues.name(unit),
                  TimeValues.instant(number, unit),
                  remedy(
                      "set timestamp_unit="
                          + plausible
                          + ", or, if other columns count time in other units, give each its own in"
                          + " timestamp_units",
                      "give it as a time")));
    }
    long perSecond = TimeValues.SECOND / numberUnit;
    if (number != 0
        && number >= -TimeValues.YEAR * perSecond
        && number < unitlessFrom * perSecond) {
      throw invalid(
          "value %s would be %s, because it has no unit and counts as %s; %s"
              .formatted(
                  number,
                  TimeValues.instant(number, numberUnit),
                  TimeValues.name(numberUnit),
                  remedy(
                      "convert it to a timestamp, or give its unit in timestamp_units",
                      "give it as a time")));
    }
  }

  /** Writes a UUID, or its text. */
  public void putUuid(long high, long low, ColumnBuffer out) {
    if (kind == ValueKind.UUID) {
      out.putUuid(high, low);
    } else {
      putAsText(new UUID(high, low).toString(), out);
    }
  }

  /** The least significant limb comes first. */
  public void putLong256(long l0, long l1, long l2, long l3, ColumnBuffer out) {
    if (kind == ValueKind.LONG256) {
      out.putLong256(l0, l1, l2, l3);
    } else {
      putAsText("0x%016x%016x%016x%016x".formatted(l3, l2, l1, l0), out);
    }
  }

  /** The first octet is the most significant. */
  public void putIpv4(long address, ColumnBuffer out) {
    if (kind == ValueKind.IPV4) {
      putUnlessZero(address, "0.0.0.0", out);
    } else {
      putAsText(
          "%s.%s.%s.%s"
              .formatted(address >> 24, address >> 16 & 255, address >> 8 & 255, address & 255),
          out);
    }
  }

  /** The column must have the same precision: a server would cut a longer one. */
  public void putGeohash(long bits, int precision, ColumnBuffer out) {
    if (kind != ValueKind.GEOHASH || precision != target.precision()) {
      throw doesNotFit("0x%x, a geohash of %s bits,".formatted(bits, precision));
    }
    out.putGeohash(bits, precision);
  }

  /** Writes row-major elements; NaN is a null element. */
  public void putArray(double[] flat, int[] shape, ColumnBuffer out) {
    putArray(flat, flat.length, shape, out);
  }

  /** Writes the first {@code count} of these row-major elements. */
  public void putArray(double[] flat, int count, int[] shape, ColumnBuffer out) {
    // An empty list does not show how deep its elements would be nested.
    boolean open = shape.length > 0 && shape[shape.length - 1] == 0;
    int lacking = target.precision() - shape.length;
    if (kind != ValueKind.ARRAY || lacking < 0 || lacking > 0 && !open) {
      throw doesNotFit("of shape " + Arrays.toString(shape));
    }
    out.putDoubleArray(
        flat, count, lacking == 0 ? shape : Arrays.copyOf(shape, target.precision()));
  }

  /** The last resort of every kind that has a text form. */
  private void putAsText(String text, ColumnBuffer out) {
    if (kind != ValueKind.TEXT) {
      throw doesNotFit(text);
    }
    putText(text, out);
  }

  private void putUnlessZero(long value, String zero, ColumnBuffer out) {
    if (value == 0) {
      sentinel(zero);
    } else {
      out.putLong(value);
    }
  }

  /** Refuses a value that QuestDB would read as null, or leaves the row null. */
  private void sentinel(Object value) {
    if (!rules.sentinelsAreNull()) {
      throw invalid(
          "value %s is read by QuestDB as a null %s; %s"
              .formatted(
                  value,
                  type,
                  remedy(
                      "set sentinel_values=null to write null", "use null for a missing value")));
    }
    if (type != QwpType.CHAR) { // its null is the zero that was given
      putNull();
    }
  }

  private String remedy(String option, String otherwise) {
    return rules.namesOptions() ? option : otherwise;
  }

  private SfException doesNotFit(Object value) {
    return invalid("value %s does not fit %s".formatted(Escaping.value(value), target.ddl()));
  }

  /** Names a wider type, with room for larger numbers. */
  private SfException doesNotFit(Object value, BigDecimal number) {
    SfException error = doesNotFit(value);
    boolean integers = kind == ValueKind.INTEGER;
    long digits = (long) number.precision() - number.scale();
    long before =
        Math.max(digits, integers ? LONG_DIGITS + 1 : target.precision() - target.scale());
    int scale =
        Math.max(number.scale() > 0 ? number.stripTrailingZeros().scale() : 0, target.scale());
    if (integers && scale > 0) { // the next fraction may be longer
      scale = Math.max(scale, ColumnType.ROOMY_SCALE);
    }
    if (before + scale > ColumnType.digits(QwpType.DECIMAL256)) {
      return error;
    }
    boolean isLong = integers && scale == 0 && number.toBigInteger().abs().bitLength() < Long.SIZE;
    int room = ColumnType.digits(ColumnType.ofDecimal((int) before + scale, scale).type());
    return new TooWide(
        error.fault(),
        target,
        isLong ? ColumnType.of(QwpType.LONG) : ColumnType.ofDecimal(room, scale));
  }

  private SfException needsDouble(BigDecimal value) {
    return new TooWide(doesNotFit(value).fault(), target, ColumnType.of(QwpType.DOUBLE));
  }

  /** QuestDB cannot convert a FLOAT or a DOUBLE to a DECIMAL. */
  private SfException tooManyDigits(Number value, boolean fitsDouble) {
    return new TooWide(
        whyInexact(value, type), target, fitsDouble ? ColumnType.of(QwpType.DOUBLE) : null);
  }

  /** Why a FLOAT, or else a DOUBLE, cannot hold a finite number. 19.99 has few digits. */
  static String whyInexact(Number value, QwpType column) {
    boolean single = column == QwpType.FLOAT;
    double nearest = single ? value.floatValue() : value.doubleValue();
    String why = "has more digits than %s holds";
    if (Double.isInfinite(nearest) || nearest == 0) {
      why = "is out of the range of %s";
    } else if (SpelledNumbers.fits(new BigDecimal(value.toString()), nearest, single)) {
      why = "has no exact binary form in %s, and would be rounded";
    }
    return "value " + Escaping.value(value) + " " + why.formatted(single ? "FLOAT" : "DOUBLE");
  }

  /** The error for a value that cannot be stored. */
  public static SfException invalid(String message) {
    return new SfException(ErrorCode.VALUE_INVALID, message);
  }
}
