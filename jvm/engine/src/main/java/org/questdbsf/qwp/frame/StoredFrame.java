package org.questdbsf.qwp.frame;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;

/** A message with one table, indexed in place. Valid while its bytes do not change. */
public final class StoredFrame {
  private final ByteBuffer in;
  private final int start;
  private final IntFunction<byte[]> earlierSymbols;
  private final int firstSymbol;
  private final int[] symbolsAt;
  private final int tableAt;
  private final int dataAt;
  private final String table;
  private final int rows;
  private final List<StoredColumn> columns = new ArrayList<>();

  private StoredFrame(ByteBuffer in, IntFunction<byte[]> earlierSymbols) {
    this.in = in;
    this.start = in.position();
    this.earlierSymbols = earlierSymbols;
    skip(in, MessageHeader.SIZE);
    firstSymbol = varint(in);
    symbolsAt = new int[count(in)];
    for (int i = 0; i < symbolsAt.length; i++) {
      symbolsAt[i] = in.position();
      skip(in, varint(in));
    }
    tableAt = in.position();
    table = new String(span(in), StandardCharsets.UTF_8);
    rows = varint(in);
    String[] names = new String[count(in)];
    QwpType[] types = new QwpType[names.length];
    for (int i = 0; i < names.length; i++) {
      names[i] = new String(span(in), StandardCharsets.UTF_8);
      types[i] = QwpType.ofCode(in.get());
      require(types[i] != null && types[i] != QwpType.LONG_ARRAY && rows <= QwpLimits.MAX_ROWS);
    }
    dataAt = in.position();
    for (int i = 0; i < names.length; i++) {
      columns.add(new StoredColumn(names[i], types[i], rows, in));
    }
    require(!in.hasRemaining());
  }

  /**
   * Indexes a message. Empty if it is malformed, or has a form that only other clients write:
   * several tables, a deferred commit, compressed times or no shared dictionary.
   *
   * @param earlierSymbols the UTF-8 text of the ids that earlier messages defined
   */
  public static Optional<StoredFrame> of(
      byte[] bytes, int offset, int length, IntFunction<byte[]> earlierSymbols) {
    if (!MessageHeader.isQwp(bytes, offset, length)
        || MessageHeader.flags(bytes, offset) != MessageHeader.FLAG_DELTA_SYMBOL_DICT
        || MessageHeader.tableCount(bytes, offset) != 1) {
      return Optional.empty();
    }
    try {
      ByteBuffer in = ByteBuffer.wrap(bytes, offset, length).order(ByteOrder.LITTLE_ENDIAN);
      return Optional.of(new StoredFrame(in, earlierSymbols));
    } catch (BufferUnderflowException | IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  public String table() {
    return table;
  }

  public int rows() {
    return rows;
  }

  /** The columns in order. The designated timestamp has an empty name. */
  public List<StoredColumn> columns() {
    return columns;
  }

  /** Where the names and types of the columns end, in the indexed array. */
  public int dataAt() {
    return dataAt;
  }

  /** The UTF-8 text of a symbol. */
  public byte[] symbol(int id) {
    return id < firstSymbol
        ? earlierSymbols.apply(id)
        : span(in.duplicate().position(symbolsAt[id - firstSymbol]));
  }

  /** The number of symbol ids that a server knows after this message. */
  public int symbolEnd() {
    return firstSymbol + symbolsAt.length;
  }

  /** A copy of the message's dictionary section. */
  public byte[] dictionarySection() {
    return Arrays.copyOfRange(in.array(), start + MessageHeader.SIZE, tableAt);
  }

  private static byte[] span(ByteBuffer in) {
    byte[] bytes = new byte[count(in)];
    in.get(bytes);
    return bytes;
  }

  /** Reads the number of items that follow, each of at least one byte. */
  private static int count(ByteBuffer in) {
    int count = varint(in);
    require(count <= in.remaining());
    return count;
  }

  static int varint(ByteBuffer in) {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = in.get();
      value |= (next & 0x7FL) << shift;
      require(shift < Integer.SIZE && value <= Integer.MAX_VALUE);
      if (next >= 0) {
        return (int) value;
      }
    }
  }

  static void skip(ByteBuffer in, long bytes) {
    require(bytes >= 0 && bytes <= in.remaining());
    in.position(in.position() + (int) bytes);
  }

  static void require(boolean wellFormed) {
    if (!wellFormed) {
      throw new IllegalArgumentException("malformed frame");
    }
  }
}
