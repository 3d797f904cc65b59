package org.questdbsf.convert;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.Varint;
import org.questdbsf.qwp.encode.ColumnBuffer;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.encode.TableBlock;
import org.questdbsf.qwp.frame.StoredColumn;
import org.questdbsf.qwp.frame.StoredFrame;

/**
 * A stored frame, converted for a table: the messages to send in its place, and the rows that were
 * refused. The frame itself is not changed, so a conversion can be repeated after any failure. An
 * instance is valid only while the frame's bytes do not change.
 */
public final class ConvertedFrame {
  /**
   * How one column of the frame is treated.
   *
   * @param converter converts its values; null to copy them
   * @param nullFault why a row must have a value, or null
   * @param nullIsAbsent whether a null only means that the row did not set the column
   * @param becomesDesignated whether an ordinary column is sent as the designated timestamp
   * @param cast changes each time before it is converted, or null
   * @param timeCheck throws for a time, in microseconds, that the table does not take; or null
   * @param role that of the table's column
   */
  public record Step(
      ColumnConverter converter,
      String nullFault,
      boolean nullIsAbsent,
      boolean becomesDesignated,
      UnaryOperator<Instant> cast,
      LongConsumer timeCheck,
      ColumnRole role) {
    public static final Step COPY = casting(null);

    /** Copies a column, except that it casts its times. */
    public static Step casting(UnaryOperator<Instant> cast) {
      return new Step(null, null, false, false, cast, null, ColumnRole.ORDINARY);
    }
  }

  /**
   * Why a row was refused.
   *
   * @param column its name, empty for the designated timestamp; null if the whole frame is refused
   * @param role null if {@code column} is
   */
  public record Fault(int row, String column, ColumnRole role, SfException error) {}

  /** An empty dictionary section takes two bytes. */
  private static final int BODY_AT = MessageHeader.SIZE + 2;

  private final StoredFrame frame;
  private final TableBlock block;
  private final int[] sourceRows;
  private List<Step> steps; // null if no column is converted
  private final BitSet refused = new BitSet();
  private final Map<String, Fault> faults = new LinkedHashMap<>();

  private ConvertedFrame(StoredFrame frame) {
    this.frame = frame;
    this.block = newBlock();
    this.sourceRows = new int[frame.rows()];
  }

  /**
   * Converts each column by its step.
   *
   * @param faults gives a row's fault that no step finds, or null for a row without one
   */
  public static ConvertedFrame of(StoredFrame frame, List<Step> steps, IntFunction<Fault> faults) {
    ConvertedFrame converted = new ConvertedFrame(frame);
    converted.convert(steps, faults);
    return converted;
  }

  /** Refuses all rows. */
  public static ConvertedFrame refusing(StoredFrame frame, List<Step> steps, SfException error) {
    ConvertedFrame converted = new ConvertedFrame(frame);
    converted.steps = steps;
    converted.refuse(new Fault(0, null, null, error));
    converted.refused.set(0, frame.rows());
    return converted;
  }

  /** Neither converts nor refuses a row; only {@link #original} is of use. */
  public static ConvertedFrame unconverted(StoredFrame frame) {
    return new ConvertedFrame(frame);
  }

  private TableBlock newBlock() {
    // For a frame of one row, a dictionary of the usual size would cost more than its values.
    long cells = Math.max(1, (long) frame.rows() * frame.columns().size());
    SymbolDictionary symbols = new SymbolDictionary((int) Math.min(cells, QwpLimits.MAX_SYMBOLS));
    return new TableBlock(frame.table(), symbols, Integer.MAX_VALUE);
  }

  private void convert(List<Step> steps, IntFunction<Fault> otherFaults) {
    this.steps = steps;
    List<Cells> columns = new ArrayList<>();
    for (int i = 0; i < steps.size(); i++) {
      columns.add(new Cells(frame.columns().get(i), steps.get(i), block));
    }
    for (int row = 0; row < frame.rows(); row++) {
      if (!convert(row, columns)) {
        continue;
      }
      Fault fault = otherFaults.apply(row);
      if (fault == null) {
        sourceRows[block.rows()] = row;
        block.endRow();
      } else {
        block.cancelRow();
        refuse(fault);
      }
    }
  }

  private boolean convert(int row, List<Cells> columns) {
    for (Cells cells : columns) {
      try {
        cells.put(row, true);
      } catch (SfException e) {
        block.cancelRow();
        refuse(new Fault(row, cells.in.name(), cells.step.role, e));
        return false;
      }
    }
    return true;
  }

  private void refuse(Fault fault) {
    refused.set(fault.row);
    faults.putIfAbsent(fault.column, fault);
  }

  /** The refused rows, by their index in the frame. */
  public BitSet refused() {
    return (BitSet) refused.clone();
  }

  /** The first fault of each column, in the order of their rows. */
  public List<Fault> faults() {
    return List.copyOf(faults.values());
  }

  /**
   * Encodes the rows that fit, with the frame's own dictionary section, on which later frames may
   * rely. If they have outgrown the limit, several messages carry them and only the last commits. A
   * row that is too large by itself is refused.
   */
  public List<byte[]> messages(int maxBytes) {
    byte[] dictionary = frame.dictionarySection();
    if (MessageHeader.SIZE + dictionary.length + block.encodedBytes() <= maxBytes) {
      return List.of(message(dictionary, 0, block.rows()));
    }
    byte[] noSymbols = new byte[Varint.size(frame.symbolEnd()) + 1];
    Varint.put(noSymbols, 0, frame.symbolEnd());
    List<byte[]> messages = new ArrayList<>(List.of(message(dictionary, 0, 0)));
    split(noSymbols, 0, block.rows(), maxBytes, messages);
    for (int i = 1; i < messages.size() - 1; i++) {
      MessageHeader.defer(messages.get(i), 0);
    }
    return messages;
  }

  private void split(byte[] dictionary, int from, int to, int maxBytes, List<byte[]> messages) {
    long bytes = MessageHeader.SIZE + dictionary.length + block.encodedBytes(from, to);
    if (bytes <= maxBytes) {
      messages.add(message(dictionary, from, to));
    } else if (to - from > 1) {
      split(dictionary, from, (from + to) / 2, maxBytes, messages);
      split(dictionary, (from + to) / 2, to, maxBytes, messages);
    } else if (to > from) {
      String fault = "it takes %s bytes in the table's types, and the server's cap is %s";
      var error = new SfException(ErrorCode.FRAME_TOO_LARGE, fault.formatted(bytes, maxBytes));
      refuse(new Fault(sourceRows[from], null, null, error));
    }
  }

  private byte[] message(byte[] dictionary, int from, int to) {
    MessageEncoder encoder = new MessageEncoder();
    if (to > from) {
      encoder.encode(block, from, to, block.dictionary(), 0, 0);
    } else {
      encoder.encodeDictionary(block.dictionary(), 0, 0);
    }
    int payload = dictionary.length + encoder.length() - BODY_AT;
    return ByteBuffer.allocate(MessageHeader.SIZE + payload)
        .order(ByteOrder.LITTLE_ENDIAN)
        .put(encoder.array(), 0, MessageHeader.SIZE - Integer.BYTES)
        .putInt(payload)
        .put(dictionary)
        .put(encoder.array(), BODY_AT, encoder.length() - BODY_AT)
        .array();
  }

  /**
   * Encodes some of the frame's rows as they were given, in a message with its own symbols. Times
   * are cast where they can be, because a dead letter does not record their zone.
   */
  public byte[] original(BitSet rows) {
    TableBlock kept = newBlock();
    List<Cells> columns = frame.columns().stream().map(c -> new Cells(c, Step.COPY, kept)).toList();
    for (int row = rows.nextSetBit(0); row >= 0; row = rows.nextSetBit(row + 1)) {
      for (int i = 0; i < columns.size(); i++) {
        Cells cells = columns.get(i);
        if (steps != null && isZero(steps.get(i), cells.in, row)) {
          cells.out.putUnchecked(0);
        } else if (steps == null || !cells.putCast(row, steps.get(i).cast)) {
          cells.put(row, false);
        }
      }
      kept.endRow();
    }
    MessageEncoder encoder = new MessageEncoder();
    encoder.encode(kept, 0, kept.rows(), kept.dictionary(), 0, kept.dictionary().size());
    return Arrays.copyOf(encoder.array(), encoder.length());
  }

  /** Whether a row has left out a column that then is zero. A replay would refuse a null. */
  private static boolean isZero(Step step, StoredColumn column, int row) {
    QwpType target = step.converter == null ? column.type() : step.converter.target().type();
    return step.nullIsAbsent
        && step.nullFault == null
        && column.isNull(row)
        && List.of(QwpType.BOOLEAN, QwpType.BYTE, QwpType.SHORT).contains(target)
        && List.of(ValueKind.BOOLEAN, ValueKind.INTEGER, ValueKind.DOUBLE)
            .contains(ValueKind.of(column.type()));
  }

  /** Moves the values of one column into a block. */
  private final class Cells {
    private final StoredColumn in;
    private final Step step;
    private final ColumnBuffer out;

    Cells(StoredColumn in, Step step, TableBlock to) {
      this.in = in;
      this.step = step;
      QwpType type = step.converter == null ? in.type() : step.converter.target().type();
      if (step.converter != null && type == QwpType.SYMBOL) {
        type = QwpType.VARCHAR; // the connection's dictionary belongs to the producer
      }
      this.out =
          in.name().isEmpty() || step.becomesDesignated
              ? to.designated(type)
              : to.column(in.name(), type);
      if (step.converter == null) {
        out.keepUnchecked();
      }
    }

    void put(int row, boolean keepsSymbolIds) {
      if (!in.isNull(row)) {
        if (step.converter == null) {
          copy(row, keepsSymbolIds);
        } else if (step.cast != null) {
          step.converter.putTime(step.cast.apply(instant(row)), out);
        } else {
          convert(row, step.converter);
        }
        if (step.timeCheck != null) {
          step.timeCheck.accept(out.microsAt(block.rows()));
        }
      } else if (step.nullFault != null) {
        throw new SfException(ErrorCode.TABLE_MISMATCH, step.nullFault);
      } else if (step.converter != null && !step.nullIsAbsent) {
        step.converter.putNull();
      }
    }

    /** Puts a cast time in the column's own type. Returns false if there is none. */
    boolean putCast(int row, UnaryOperator<Instant> cast) {
      if (cast == null || in.isNull(row)) {
        return false;
      }
      try {
        Instant time = cast.apply(instant(row));
        if (ValueKind.of(in.type()) == ValueKind.TEXT) {
          out.putText(time.toString());
        } else {
          out.putUnchecked(TimeValues.convert(time, TimeValues.unit(in.type())));
        }
        return true;
      } catch (SfException e) {
        return false; // the letter names this fault
      }
    }

    private Instant instant(int row) {
      return ValueKind.of(in.type()) == ValueKind.TEXT
          ? ColumnConverter.instantOfText(text(row))
          : TimeValues.instant(in.integer(row), TimeValues.unit(in.type()));
    }

    private void copy(int row, boolean keepsSymbolIds) {
      switch (in.type()) {
        case SYMBOL -> {
          if (keepsSymbolIds) {
            out.putSymbolId((int) in.integer(row));
          } else {
            byte[] text = text(row);
            out.putUtf8(text, 0, text.length);
          }
        }
        case VARCHAR -> {
          byte[] text = text(row);
          out.putUtf8(text, 0, text.length);
        }
        case BINARY -> {
          byte[] bytes = in.span(row);
          out.putBytes(bytes, 0, bytes.length);
        }
        case UUID -> out.putUuid(in.limb(row, 1), in.limb(row, 0));
        case LONG256 ->
            out.putLong256(in.limb(row, 0), in.limb(row, 1), in.limb(row, 2), in.limb(row, 3));
        case GEOHASH -> out.putGeohash(in.integer(row), in.parameter());
        case DECIMAL64, DECIMAL128, DECIMAL256 -> out.putDecimal(in.decimal(row));
        case DOUBLE_ARRAY -> out.putDoubleArray(in.elements(row), in.shape(row));
        case BOOLEAN,
            BYTE,
            SHORT,
            INT,
            LONG,
            FLOAT,
            DOUBLE,
            DATE,
            TIMESTAMP,
            TIMESTAMP_NANOS,
            CHAR,
            IPV4,
            LONG_ARRAY ->
            out.putUnchecked(in.integer(row));
      }
    }

    private void convert(int row, ColumnConverter converter) {
      switch (ValueKind.of(in.type())) {
        case BOOLEAN -> converter.putBoolean(in.integer(row) != 0, out);
        case INTEGER -> converter.putInteger(in.integer(row), out);
        case FLOAT -> converter.putFloat(Float.intBitsToFloat((int) in.integer(row)), out);
        case DOUBLE -> converter.putDouble(Double.longBitsToDouble(in.integer(row)), out);
        case DECIMAL -> converter.putDecimal(in.decimal(row), out);
        case TEXT -> {
          byte[] text = text(row);
          converter.putText(text, 0, text.length, out);
        }
        case CHAR -> converter.putText(String.valueOf((char) in.integer(row)), out);
        case BINARY -> converter.putBinary(in.span(row), out);
        case TIME -> converter.putTime(in.integer(row), in.type(), out);
        case UUID -> converter.putUuid(in.limb(row, 1), in.limb(row, 0), out);
        case LONG256 ->
            converter.putLong256(
                in.limb(row, 0), in.limb(row, 1), in.limb(row, 2), in.limb(row, 3), out);
        case IPV4 -> converter.putIpv4(in.integer(row), out);
        case GEOHASH -> converter.putGeohash(in.integer(row), in.parameter(), out);
        case ARRAY -> converter.putArray(in.elements(row), in.shape(row), out);
      }
    }

    private byte[] text(int row) {
      return in.type() == QwpType.SYMBOL ? frame.symbol((int) in.integer(row)) : in.span(row);
    }
  }
}
