package org.questdbsf.qwp.encode;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.Varint;

/**
 * Encodes table blocks as messages with flags 0x08: a delta section, never Gorilla, never deferred
 * (docs/internals/protocol.md, "Messages and frames"). The caller chooses which ids the delta
 * section carries: it must reach {@link TableBlock#symbolLimit()}, or the receiver must know the
 * ids below {@code deltaStart} already.
 *
 * <p>The encoder is reusable and grows as needed. Not thread-safe. A message is valid until the
 * next call.
 */
public final class MessageEncoder {
  private final WireBuffer out;

  /** Creates an encoder with a small initial buffer. */
  public MessageEncoder() {
    this(16 * 1024);
  }

  /** Creates an encoder whose buffer holds a message of {@code initialBytes} without growing. */
  public MessageEncoder(int initialBytes) {
    out = new WireBuffer(initialBytes);
  }

  /**
   * Encodes the rows [fromRow, toRow) of one block.
   *
   * @throws SfException LIMIT_EXCEEDED beyond {@link QwpLimits#MAX_FRAME_ROWS}; the message is then
   *     invalid
   */
  public void encode(
      TableBlock block,
      int fromRow,
      int toRow,
      SymbolDictionary dictionary,
      int deltaStart,
      int deltaEnd) {
    begin(dictionary, deltaStart, deltaEnd);
    block.write(out, fromRow, toRow);
    end(1);
    out.fillGaps();
  }

  /**
   * Encodes all rows of several blocks; those without rows are left out.
   *
   * @throws SfException LIMIT_EXCEEDED beyond {@link QwpLimits#MAX_FRAME_ROWS} or {@link
   *     QwpLimits#MAX_TABLES}; the message is then invalid
   */
  public void encode(
      List<TableBlock> blocks, SymbolDictionary dictionary, int deltaStart, int deltaEnd) {
    begin(dictionary, deltaStart, deltaEnd);
    int tables = 0;
    for (int i = 0; i < blocks.size(); i++) {
      TableBlock block = blocks.get(i);
      if (block.rows() > 0) {
        block.write(out, 0, block.rows());
        tables++;
      }
    }
    end(tables);
    out.fillGaps();
  }

  /**
   * Encodes the rows [fromRow, toRow) of one block, without copying its large columns. The message
   * is not in {@link #array}.
   *
   * @return the parts of the message, which are valid until the block or this encoder changes
   */
  public List<ByteBuffer> encodeInParts(
      TableBlock block,
      int fromRow,
      int toRow,
      SymbolDictionary dictionary,
      int deltaStart,
      int deltaEnd) {
    begin(dictionary, deltaStart, deltaEnd);
    block.write(out, fromRow, toRow);
    end(1);
    return out.parts();
  }

  /** Encodes a message without tables: the ids [fromId, toId) for a connection that lost them. */
  public void encodeDictionary(SymbolDictionary dictionary, int fromId, int toId) {
    begin(dictionary, fromId, toId);
    end(0);
  }

  /** Bytes of a message before its first table block: the header and the delta section. */
  public static long overheadBytes(SymbolDictionary dictionary, int deltaStart, int deltaEnd) {
    return MessageHeader.SIZE
        + Varint.size(deltaStart)
        + Varint.size(deltaEnd - deltaStart)
        + dictionary.encodedBytes(deltaStart, deltaEnd);
  }

  /** The array that holds the message, starting at index 0. */
  public byte[] array() {
    return out.array();
  }

  /** Length of the message in bytes. */
  public int length() {
    return out.length();
  }

  private void begin(SymbolDictionary dictionary, int deltaStart, int deltaEnd) {
    Objects.checkFromToIndex(deltaStart, deltaEnd, Integer.MAX_VALUE);
    out.clear();
    out.claim(MessageHeader.SIZE);
    dictionary.writeDelta(out, deltaStart, deltaEnd);
  }

  private void end(int tables) {
    if (tables > QwpLimits.MAX_TABLES) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          tables + " tables in one message; the limit is " + QwpLimits.MAX_TABLES);
    }
    byte[] header = out.array();
    LittleEndian.putInt(header, 0, MessageHeader.MAGIC);
    header[4] = MessageHeader.VERSION;
    header[5] = MessageHeader.FLAG_DELTA_SYMBOL_DICT;
    LittleEndian.putShort(header, 6, (short) tables);
    LittleEndian.putInt(header, 8, out.length() - MessageHeader.SIZE);
  }
}
