package org.questdbsf.qwp.frame;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.Varint;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;

/**
 * Reads where a message's dictionary section starts and which table the message is for. A malformed
 * message has no table; refusing it is left to the server.
 */
public final class FramePeek {
  /** Called for each symbol of a message. */
  @FunctionalInterface
  public interface Symbols {
    /** Receives a symbol's bytes, which are valid only during the call. */
    void symbol(int id, byte[] bytes, int offset, int length);
  }

  private static final Symbols IGNORE = (id, bytes, offset, length) -> {};

  private final FrameInput in = new FrameInput();
  private byte[] bytes;
  private int start;
  private int end;
  private boolean broken;

  private int tableCount;
  private int deltaStart;
  private int deltaCount;
  private int bodyAt;
  private int nameAt;
  private int nameLength;
  private int rows;

  /** Inspects a message. */
  public static FramePeek at(byte[] bytes, int offset, int length) {
    return at(bytes, offset, length, IGNORE);
  }

  /** Inspects a message and passes its symbols to the callback. */
  public static FramePeek at(byte[] bytes, int offset, int length, Symbols symbols) {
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
    in.over(message, offset + MessageHeader.SIZE, end);
    deltaStart = 0;
    deltaCount = 0;
    tableCount = 0;
    rows = 0;
    broken = !MessageHeader.isQwp(message, offset, length);
    if (broken) {
      return;
    }
    tableCount = MessageHeader.tableCount(message, offset);
    try {
      if ((MessageHeader.flags(message, offset) & MessageHeader.FLAG_DELTA_SYMBOL_DICT) != 0) {
        deltaStart = in.varint();
        for (int count = in.varint(); deltaCount < count; deltaCount++) {
          int size = in.varint();
          symbols.symbol(deltaStart + deltaCount, bytes, in.take(size), size);
        }
      }
      bodyAt = in.at;
      if (tableCount == 1) {
        nameLength = in.varint();
        nameAt = in.take(nameLength);
        rows = in.varint();
      }
    } catch (IllegalArgumentException e) {
      broken = true;
    }
  }

  /** Reads all table blocks. Checks their layout, but not their values; empty if it is wrong. */
  public Optional<List<StoredTable>> tables() {
    try {
      FrameInput.require(!broken);
      FrameInput body = new FrameInput().over(bytes, bodyAt, end);
      List<StoredTable> tables = new ArrayList<>();
      while (tables.size() < tableCount) {
        tables.add(StoredTable.read(body, MessageHeader.flags(bytes, start)));
      }
      return body.at == end ? Optional.of(tables) : Optional.empty();
    } catch (IllegalArgumentException e) {
      return Optional.empty();
    }
  }

  byte[] dictionarySection() {
    return Arrays.copyOfRange(bytes, start + MessageHeader.SIZE, bodyAt);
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
    return in.at;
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

  /** Returns a copy of a message that is not broken, with only its symbols. */
  public byte[] withoutTables() {
    byte[] symbols = Arrays.copyOfRange(bytes, start, bodyAt);
    int lengthAt = MessageHeader.SIZE - Integer.BYTES;
    Arrays.fill(symbols, lengthAt - Short.BYTES, lengthAt, (byte) 0); // the count of tables
    LittleEndian.putInt(symbols, lengthAt, symbols.length - MessageHeader.SIZE);
    return symbols;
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

  /**
   * Returns a copy of a message of one table without a column; unchanged if it has no such column.
   */
  public byte[] withoutColumn(String name) {
    List<StoredColumn> columns =
        tables().filter(all -> hasOneTable()).map(all -> all.get(0).columns()).orElse(List.of());
    int dropped = columns.stream().map(StoredColumn::name).toList().indexOf(name);
    if (dropped < 0) {
      return Arrays.copyOfRange(bytes, start, end);
    }
    byte[] count = new byte[Varint.size(columns.size() - 1)];
    Varint.put(count, 0, columns.size() - 1);
    ByteArrayOutputStream copy = new ByteArrayOutputStream();
    copy.write(bytes, start, schemaAt() - start);
    copy.writeBytes(count);
    FrameInput body = new FrameInput().over(bytes, schemaAt(), end);
    body.count();
    for (int i = 0; i < columns.size(); i++) { // names and types
      int at = body.at;
      body.text();
      body.u8();
      copy.write(bytes, at, i == dropped ? 0 : body.at - at);
    }
    for (StoredColumn column : columns) {
      int at = body.at;
      StoredColumn passed =
          new StoredColumn(
              column.name(), column.type(), rows, body, MessageHeader.flags(bytes, start));
      copy.write(bytes, at, passed.name().equals(name) ? 0 : body.at - at);
    }
    byte[] message = copy.toByteArray();
    LittleEndian.putInt(
        message, MessageHeader.SIZE - Integer.BYTES, message.length - MessageHeader.SIZE);
    return message;
  }
}
