package org.questdbsf.qwp.frame;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.Varint;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;

/**
 * The table block of a frame, copied for another symbol dictionary. It may also get another table,
 * and a column that numbers its rows. All other bytes stay as they are.
 */
public final class FrameCopy {
  /** An id takes one byte at least, and three at most. */
  static final int ID_GROWTH = 2;

  /**
   * A LONG column that counts the rows.
   *
   * @param first the value of the first row
   */
  public record Numbers(String column, long first) {}

  private final StoredFrame frame;
  private final SymbolDictionary dictionary;
  private final int[] newIds; // the new id + 1, by the old id
  private final byte[] block;
  private int length;
  private int symbolLimit;

  /**
   * Copies the block, and adds its symbols to a dictionary.
   *
   * @param numbers null for no further column
   */
  public FrameCopy(StoredFrame frame, SymbolDictionary dictionary, String table, Numbers numbers) {
    this.frame = frame;
    this.dictionary = dictionary;
    this.newIds = new int[frame.symbolEnd()];
    int most = room(table) + 2 * Varint.MAX_BYTES;
    for (StoredColumn column : frame.columns()) {
      most += room(column.name()) + column.mostBytes();
    }
    block =
        new byte[numbers == null ? most : most + room(numbers.column) + Long.BYTES * frame.rows()];
    putText(table);
    putVarint(frame.rows());
    putVarint(frame.columns().size() + (numbers == null ? 0 : 1));
    if (numbers != null) {
      putColumn(numbers.column, QwpType.LONG);
    }
    frame.columns().forEach(column -> putColumn(column.name(), column.type()));
    if (numbers != null) {
      length++; // no bitmap of nulls
      for (int row = 0; row < frame.rows(); row++, length += Long.BYTES) {
        LittleEndian.putLong(block, length, numbers.first + row);
      }
    }
    frame.columns().forEach(column -> length = column.copyTo(block, length, this::newId));
  }

  /** The most bytes by which a later copy of a frame can be larger, apart from its names. */
  public static long growthOf(StoredFrame frame) {
    long symbols = frame.columns().stream().filter(one -> one.type() == QwpType.SYMBOL).count();
    return frame.rows() * (Long.BYTES + ID_GROWTH * symbols);
  }

  private static int room(String name) {
    return Varint.MAX_BYTES + 3 * name.length();
  }

  private void putColumn(String name, QwpType type) {
    putText(name);
    block[length++] = (byte) type.code();
  }

  private void putText(String text) {
    byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
    putVarint(utf8.length);
    System.arraycopy(utf8, 0, block, length, utf8.length);
    length += utf8.length;
  }

  private void putVarint(int value) {
    Varint.put(block, length, value);
    length += Varint.size(value);
  }

  private int newId(int id) {
    if (newIds[id] == 0) {
      byte[] utf8 = frame.symbol(id);
      newIds[id] = dictionary.idOf(utf8, 0, utf8.length) + 1;
      symbolLimit = Math.max(symbolLimit, newIds[id]);
    }
    return newIds[id] - 1;
  }

  /** One above the highest id that the block uses. */
  public int symbolLimit() {
    return symbolLimit;
  }

  /** The message with this block, for a receiver that knows the ids below {@code knownSymbols}. */
  public byte[] message(int knownSymbols) {
    ByteBuffer head = head(knownSymbols);
    return ByteBuffer.allocate(head.remaining() + length).put(head).put(block, 0, length).array();
  }

  /** As {@link #message}, in parts that are not copied again. */
  public List<ByteBuffer> parts(int knownSymbols) {
    return List.of(head(knownSymbols), ByteBuffer.wrap(block, 0, length));
  }

  private ByteBuffer head(int knownSymbols) {
    MessageEncoder head = new MessageEncoder(MessageHeader.SIZE);
    head.encodeDictionary(dictionary, knownSymbols, Math.max(knownSymbols, symbolLimit));
    int lengthAt = MessageHeader.SIZE - Integer.BYTES;
    LittleEndian.putShort(head.array(), lengthAt - Short.BYTES, (short) 1); // the count of tables
    LittleEndian.putInt(head.array(), lengthAt, head.length() + length - MessageHeader.SIZE);
    return ByteBuffer.wrap(head.array(), 0, head.length());
  }
}
