package org.questdbsf.qwp.frame;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.TableBlock;

/** A message with one table, indexed in place. Valid while its bytes do not change. */
public final class StoredFrame {
  private final FramePeek head;
  private final StoredTable block;
  private final IntFunction<byte[]> symbols;

  private StoredFrame(FramePeek head, StoredTable block, IntFunction<byte[]> symbols) {
    this.head = head;
    this.block = block;
    this.symbols = symbols;
  }

  /**
   * Indexes a message. Empty if it is malformed, or has a form that only other clients write:
   * several tables, a deferred commit, compressed times, arrays of longs or no shared dictionary.
   *
   * @param earlierSymbols the UTF-8 text of the ids that earlier messages defined
   */
  public static Optional<StoredFrame> of(
      byte[] bytes, int offset, int length, IntFunction<byte[]> earlierSymbols) {
    List<byte[]> own = new ArrayList<>();
    FramePeek head =
        FramePeek.at(
            bytes, offset, length, (id, b, at, n) -> own.add(Arrays.copyOfRange(b, at, at + n)));
    if (!head.hasOneTable()
        || MessageHeader.flags(bytes, offset) != MessageHeader.FLAG_DELTA_SYMBOL_DICT) {
      return Optional.empty();
    }
    int first = head.deltaStart();
    IntFunction<byte[]> symbols = id -> id < first ? earlierSymbols.apply(id) : own.get(id - first);
    return head.tables()
        .map(tables -> new StoredFrame(head, tables.get(0), symbols))
        .filter(frame -> frame.columns().stream().noneMatch(c -> c.type() == QwpType.LONG_ARRAY));
  }

  /** Indexes a message of this client that carries all its symbols. */
  public static StoredFrame selfContained(byte[] message) {
    return of(message, 0, message.length, id -> null).orElseThrow();
  }

  /** Encodes and indexes some rows of a block, at most those of one frame. */
  public static StoredFrame of(TableBlock block, int from, int to) {
    MessageEncoder encoder = new MessageEncoder();
    int symbols = block.dictionary().size(); // all count as earlier ones
    encoder.encode(block, from, to, block.dictionary(), symbols, symbols);
    return of(encoder.array(), 0, encoder.length(), block.dictionary()::utf8).orElseThrow();
  }

  /** The earliest designated timestamp in microseconds; the largest long if the server sets it. */
  public long oldestMicros() {
    for (StoredColumn column : columns()) {
      if (column.name().isEmpty()) {
        return Math.floorDiv(
            column.range().getMin(), column.type() == QwpType.TIMESTAMP_NANOS ? 1000 : 1);
      }
    }
    return Long.MAX_VALUE;
  }

  public String table() {
    return block.name();
  }

  public int rows() {
    return block.rows();
  }

  /** The columns in order. The designated timestamp has an empty name. */
  public List<StoredColumn> columns() {
    return block.columns();
  }

  /** Where the names and types of the columns end, in the indexed array. */
  public int dataAt() {
    return block.dataAt();
  }

  /** The UTF-8 text of a symbol. */
  public byte[] symbol(int id) {
    return symbols.apply(id);
  }

  /** The number of symbol ids that a server knows after this message. */
  public int symbolEnd() {
    return head.deltaEnd();
  }

  /** A copy of the message's dictionary section. */
  public byte[] dictionarySection() {
    return head.dictionarySection();
  }
}
