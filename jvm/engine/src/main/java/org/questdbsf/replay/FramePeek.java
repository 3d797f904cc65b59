package org.questdbsf.replay;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.Varint;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.slot.log.SegmentRing;

/**
 * Reads where a message's dictionary section starts and which table the message is for. A malformed
 * message has no table; refusing it is left to the server.
 */
public final class FramePeek {
  /** Called for each symbol of a message. */
  @FunctionalInterface
  interface Symbols {
    /** Receives a symbol's bytes, which are valid only during the call. */
    void symbol(int id, byte[] bytes, int offset, int length);
  }

  private static final Symbols IGNORE = (id, bytes, offset, length) -> {};

  private byte[] bytes;
  private int start;
  private int end;
  private int at;
  private boolean broken;

  private int tableCount;
  private int deltaStart;
  private int deltaCount;
  private int bodyAt;
  private int nameAt;
  private int nameLength;
  private int rows;

  /** Copies and inspects a published, unacknowledged frame. Loop thread only. */
  public static FramePeek of(SegmentRing ring, long fsn) {
    byte[] frame = new byte[ring.frameLength(fsn)];
    ring.copyFrame(fsn, frame, 0);
    return at(frame, 0, frame.length);
  }

  /** Inspects a message. */
  public static FramePeek at(byte[] bytes, int offset, int length) {
    return at(bytes, offset, length, IGNORE);
  }

  /** Inspects a message and passes its symbols to the callback. */
  static FramePeek at(byte[] bytes, int offset, int length, Symbols symbols) {
    FramePeek peek = new FramePeek();
    peek.read(bytes, offset, length, symbols);
    return peek;
  }

  /** Inspects a message without allocating. */
  public void read(byte[] message, int offset, int length) {
    read(message, offset, length, IGNORE);
  }

  private void read(byte[] message, int offset, int length, Symbols symbols) {
    bytes = message;
    start = offset;
    end = offset + length;
    at = offset + MessageHeader.SIZE;
    deltaStart = 0;
    deltaCount = 0;
    tableCount = 0;
    rows = 0;
    broken = !MessageHeader.isQwp(message, offset, length);
    if (broken) {
      return;
    }
    tableCount = MessageHeader.tableCount(message, offset);
    if ((MessageHeader.flags(message, offset) & MessageHeader.FLAG_DELTA_SYMBOL_DICT) != 0) {
      readSymbols(symbols);
    }
    bodyAt = at;
    if (tableCount == 1) {
      readTable();
    }
  }

  /** Whether the message is truncated or is not valid QWP. */
  public boolean broken() {
    return broken;
  }

  /** The first id of the message's symbol delta, even if the delta is empty. */
  public int deltaStart() {
    return deltaStart;
  }

  /** The number of symbol ids that the server knows after this message. */
  public int deltaEnd() {
    return deltaStart + deltaCount;
  }

  /** The number of table blocks in the header, even if they are malformed. */
  public int tableCount() {
    return tableCount;
  }

  /** Whether the message has exactly one table, with a readable name and row count. */
  public boolean hasOneTable() {
    return tableCount == 1 && !broken;
  }

  /** Offset of the single table's name in the inspected array. */
  public int nameAt() {
    return nameAt;
  }

  /** Offset of the single table's column count, which the names and types follow. */
  public int schemaAt() {
    return at;
  }

  /** Length of the table name in bytes. */
  public int nameLength() {
    return nameLength;
  }

  /** The table name, or null unless the message has exactly one table. */
  public String table() {
    return hasOneTable() ? new String(bytes, nameAt, nameLength, StandardCharsets.UTF_8) : null;
  }

  /** The row count, or 0 unless the message has exactly one table. */
  public int rows() {
    return broken ? 0 : rows;
  }

  /**
   * Returns a copy of the message, with every symbol that it may refer to.
   *
   * @param dictionary the connection's dictionary
   */
  public byte[] selfContained(SymbolDictionary dictionary) {
    if (broken || deltaStart == 0) {
      return Arrays.copyOfRange(bytes, start, end);
    }
    MessageEncoder symbols = new MessageEncoder();
    symbols.encodeDictionary(dictionary, 0, deltaEnd());
    int lengthAt = MessageHeader.SIZE - Integer.BYTES;
    byte[] whole = Arrays.copyOf(symbols.array(), symbols.length() + end - bodyAt);
    System.arraycopy(bytes, bodyAt, whole, symbols.length(), end - bodyAt);
    System.arraycopy(bytes, start, whole, 0, lengthAt);
    LittleEndian.putInt(whole, lengthAt, whole.length - MessageHeader.SIZE);
    return whole;
  }

  /** Returns a copy of the message for another table; unchanged unless it has exactly one. */
  public byte[] withTable(String table) {
    if (!hasOneTable()) {
      return Arrays.copyOfRange(bytes, start, end);
    }
    byte[] name = table.getBytes(StandardCharsets.UTF_8);
    int head = bodyAt - start;
    int tail = end - nameAt - nameLength;
    byte[] renamed = new byte[head + Varint.size(name.length) + name.length + tail];
    System.arraycopy(bytes, start, renamed, 0, head);
    Varint.put(renamed, head, name.length);
    System.arraycopy(name, 0, renamed, renamed.length - tail - name.length, name.length);
    System.arraycopy(bytes, end - tail, renamed, renamed.length - tail, tail);
    int payload = renamed.length - MessageHeader.SIZE;
    LittleEndian.putInt(renamed, MessageHeader.SIZE - Integer.BYTES, payload);
    return renamed;
  }

  private void readSymbols(Symbols symbols) {
    deltaStart = varint();
    int count = varint();
    for (int i = 0; i < count && !broken; i++) {
      int length = varint();
      if (length > end - at) {
        broken = true;
      } else if (!broken) {
        symbols.symbol(deltaStart + i, bytes, at, length);
        at += length;
        deltaCount++;
      }
    }
  }

  private void readTable() {
    int length = varint();
    if (broken || length > end - at) {
      broken = true;
      return;
    }
    nameAt = at;
    nameLength = length;
    at += length;
    rows = varint();
  }

  private int varint() {
    long value = 0;
    for (int shift = 0; shift < 35 && at < end; shift += 7) {
      byte b = bytes[at++];
      value |= (long) (b & 0x7F) << shift;
      if (b >= 0) {
        if (value <= Integer.MAX_VALUE) {
          return (int) value;
        }
        break;
      }
    }
    broken = true;
    return 0;
  }
}
