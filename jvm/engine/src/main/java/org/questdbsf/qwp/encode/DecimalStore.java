package org.questdbsf.qwp.encode;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.nio.ByteBuffer;
import org.questdbsf.qwp.LittleEndian;

/**
 * Decimals of 8, 16 or 32 bytes: the unscaled number in two's complement. The scale belongs to the
 * column: the first value since the block was cleared fixes it. Later values are rescaled exactly
 * or refused (docs/internals/protocol.md, "Columns").
 */
final class DecimalStore extends FixedStore {
  private static final int UNKNOWN = -1;

  private final int maxPrecision;
  private final BigInteger bound;
  private final long topOfBound;
  private final long longBound;
  private int scale = UNKNOWN;
  private boolean hadValues;
  private int values;
  private int runScale;

  DecimalStore(int width) {
    super(width, false);
    this.maxPrecision = width == 8 ? 18 : width == 16 ? 38 : 76;
    this.bound = BigInteger.TEN.pow(maxPrecision);
    this.topOfBound = bound.shiftRight(8 * (width - 8)).longValueExact();
    this.longBound = width == 8 ? 1_000_000_000_000_000_000L : Long.MAX_VALUE;
  }

  int scale() {
    return Math.max(0, scale);
  }

  /** Makes the column writable before it has a value. */
  void expect(int likelyScale) {
    scale = likelyScale;
    hadValues = true;
  }

  void put(int slot, long unscaled, int valueScale, CellLocation cell) {
    boolean fits = unscaled < longBound && unscaled > -longBound;
    if (!fits
        || (values == 0 ? valueScale < 0 || valueScale > maxPrecision : valueScale != scale)) {
      put(slot, BigDecimal.valueOf(unscaled, valueScale), cell);
      return;
    }
    putExtended(reserve(slot), unscaled);
    scale = valueScale;
    values++;
  }

  void put(int slot, BigDecimal value, CellLocation cell) {
    int target = values > 0 ? scale : Math.max(0, Math.min(value.scale(), maxPrecision));
    BigInteger unscaled = rescale(value, target, cell);
    int at = reserve(slot);
    if (unscaled.bitLength() < 64) {
      putExtended(at, unscaled.longValue());
    } else {
      for (int i = 0; i < width; i += 8) {
        LittleEndian.putLong(data, at + i, unscaled.shiftRight(8 * i).longValue());
      }
    }
    scale = target;
    values++;
  }

  /**
   * Fills slots from unscaled numbers in two's complement of 4, 8, 16 or 32 bytes.
   *
   * @param srcWidth bytes per source number
   */
  void put(
      int slot, SourceRows source, ByteBuffer numbers, int srcWidth, int scale, CellLocation cell) {
    if (scale < 0 || scale > maxPrecision || values > 0 && scale != this.scale) {
      throw cell.invalid(
          "a scale of " + scale + " does not fit the column; cast it to another scale");
    }
    ensureSlots(slot + (long) source.rows());
    for (int i = 0; i < source.rows(); i++) {
      if (!source.isNull(i)) {
        copy((slot + i) * width, numbers, (source.from() + i) * srcWidth, srcWidth);
        if (!fits(numbers, (source.from() + i) * srcWidth, srcWidth)) {
          throw cell.atSourceRow(source.number(i))
              .invalid("a decimal of more than " + maxPrecision + " digits");
        }
        values++;
      }
    }
    this.scale = scale; // also without values: the table may have no null for them
  }

  /** Whether a run of this scale may follow the values so far. */
  boolean beginRun(int valueScale) {
    runScale = valueScale;
    return values == 0 ? valueScale >= 0 && valueScale <= maxPrecision : valueScale == scale;
  }

  /** Fills a slot of a run. The caller checks the number of digits. */
  void putUnscaled(int slot, long high, long low) {
    int at = slot * width;
    LittleEndian.putLong(data, at, low);
    if (width > Long.BYTES) {
      LittleEndian.putLong(data, at + Long.BYTES, high);
      extend(at + 2 * Long.BYTES, at + width, high);
    }
  }

  @Override
  void keep(NullMap nulls, int from, int to) {
    int added = to - from - nulls.count(from, to);
    if (added > 0) {
      scale = runScale;
      values += added;
    }
  }

  private void copy(int at, ByteBuffer numbers, int from, int srcWidth) {
    if (srcWidth == 4) {
      putExtended(at, numbers.getInt(from));
      return;
    }
    int common = Math.min(srcWidth, width);
    long limb = 0;
    for (int i = 0; i < common; i += 8) {
      limb = numbers.getLong(from + i);
      LittleEndian.putLong(data, at + i, limb);
    }
    extend(at + common, at + width, limb);
  }

  /** Whether a source number fits the type's precision. */
  private boolean fits(ByteBuffer numbers, int from, int srcWidth) {
    int top = width - 8;
    if (srcWidth == 4 || srcWidth <= top) {
      return true;
    }
    // Fast path: the highest limb decides, unless it is within one unit of the bound.
    boolean extended = true;
    long highest = numbers.getLong(from + top);
    for (int i = width; i < srcWidth; i += 8) {
      extended &= numbers.getLong(from + i) == highest >> 63;
    }
    if (extended && highest < topOfBound && highest > -topOfBound) {
      return true;
    }
    byte[] number = new byte[srcWidth];
    for (int i = 0; i < srcWidth; i++) {
      number[i] = numbers.get(from + srcWidth - 1 - i);
    }
    return new BigInteger(number).abs().compareTo(bound) < 0;
  }

  private void putExtended(int at, long value) {
    LittleEndian.putLong(data, at, value);
    extend(at + 8, at + width, value);
  }

  private void extend(int from, int to, long sign) {
    for (int at = from; at < to; at += 8) {
      LittleEndian.putLong(data, at, sign >> 63);
    }
  }

  private BigInteger rescale(BigDecimal value, int target, CellLocation cell) {
    if (value.signum() == 0) {
      return BigInteger.ZERO;
    }
    // Check both before setScale, which would expand a huge exponent into digits.
    if ((long) value.precision() - value.scale() > maxPrecision - target) {
      throw cell.invalid(
          ("a decimal of precision %s and scale %s needs more than the %s digits of the type"
                  + " at the column's scale %s")
              .formatted(value.precision(), value.scale(), maxPrecision, target));
    }
    if ((long) value.scale() - target >= value.precision()) {
      throw losesDigits(value, target, cell);
    }
    try {
      return value.setScale(target, RoundingMode.UNNECESSARY).unscaledValue();
    } catch (ArithmeticException e) {
      throw losesDigits(value, target, cell);
    }
  }

  private RuntimeException losesDigits(BigDecimal value, int target, CellLocation cell) {
    return cell.invalid(
        ("a decimal of scale %s would lose digits at the column's scale %s%s; use the same scale"
                + " for all values of the column")
            .formatted(
                value.scale(),
                target,
                values > 0 ? ", set by the first value since the last flush" : ""));
  }

  @Override
  void drop(int slot) {
    values--;
    if (values == 0 && !hadValues) {
      scale = UNKNOWN;
    }
  }

  @Override
  void clear() {
    hadValues |= values > 0;
    values = 0;
  }

  @Override
  boolean writable(int valuesInRange) {
    return scale != UNKNOWN;
  }

  @Override
  long bytes(NullMap nulls, int from, int to, int valuesInRange) {
    return 1 + super.bytes(nulls, from, to, valuesInRange);
  }

  @Override
  void write(WireBuffer out, NullMap nulls, int from, int to, int valuesInRange) {
    out.putByte(scale);
    super.write(out, nulls, from, to, valuesInRange);
  }
}
