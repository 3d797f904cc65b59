package org.questdbsf.qwp.decode;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.Names;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.QwpType;
import org.questdbsf.qwp.decode.MalformedMessageException.Reason;

/**
 * Decodes messages into rows (docs/internals/protocol.md). The decoder is strict: it checks every
 * length before allocating, and refuses trailing bytes and invalid UTF-8. A refused message leaves
 * the connection's dictionary unchanged.
 *
 * <p>It accepts more than {@code MessageEncoder} writes: Gorilla timestamps, deferred messages,
 * null sentinels, a designated timestamp in any position, and per-column symbol dictionaries.
 *
 * <p>Not thread-safe. Decoded messages do not reference the input array.
 */
public final class MessageDecoder {
  private static final int KNOWN_FLAGS =
      MessageHeader.FLAG_DEFER_COMMIT
          | MessageHeader.FLAG_GORILLA
          | MessageHeader.FLAG_DELTA_SYMBOL_DICT;

  private final ConnectionSymbols symbols;
  private final int maxNameBytes;

  /** Creates a connection's decoder for names of up to {@link QwpLimits#MAX_NAME_BYTES}. */
  public MessageDecoder(ConnectionSymbols symbols) {
    this(symbols, QwpLimits.MAX_NAME_BYTES);
  }

  /** Creates a connection's decoder for names of up to {@code maxNameBytes}. */
  public MessageDecoder(ConnectionSymbols symbols, int maxNameBytes) {
    this.symbols = symbols;
    this.maxNameBytes = maxNameBytes;
  }

  /**
   * Decodes one message and adds its delta section to the connection's dictionary.
   *
   * @throws MalformedMessageException if the message is invalid, or with {@link
   *     Reason#DICTIONARY_GAP} if its delta section starts beyond the end of the dictionary
   */
  public QwpMessage decode(byte[] b, int off, int len) throws MalformedMessageException {
    Cursor in = new Cursor(copy(b, off, len));
    int flags = readHeader(in);
    int tableCount = MessageHeader.tableCount(in.bytes(), 0);
    boolean delta = (flags & MessageHeader.FLAG_DELTA_SYMBOL_DICT) != 0;
    int deltaAt = in.at();
    SymbolDelta added = delta ? readDelta(in) : new SymbolDelta(0, List.of());
    if (added.start() > symbols.size()) {
      throw new MalformedMessageException(
          Reason.DICTIONARY_GAP,
          deltaAt,
          "the delta section begins at id %s, the dictionary has %s"
              .formatted(added.start(), symbols.size()));
    }
    ColumnDecoder columns =
        new ColumnDecoder(
            in,
            delta ? new SymbolView(symbols, added) : null,
            (flags & MessageHeader.FLAG_GORILLA) != 0);
    List<DecodedTable> tables = new ArrayList<>();
    for (int i = 0; i < tableCount; i++) {
      tables.add(readTable(in, columns));
    }
    if (in.left() > 0) {
      throw in.fault(in.at(), in.left() + " bytes behind the last table");
    }
    symbols.apply(added.start(), added.entries());
    return new QwpMessage(flags, added.start(), added.entries(), List.copyOf(tables));
  }

  /**
   * Decodes only the header and the delta section, which is enough to rebuild a dictionary from a
   * slot's frames.
   *
   * @throws MalformedMessageException if either is invalid
   */
  public static SymbolDelta decodeDelta(byte[] b, int off, int len)
      throws MalformedMessageException {
    Cursor in = new Cursor(copy(b, off, len));
    int flags = readHeader(in);
    return (flags & MessageHeader.FLAG_DELTA_SYMBOL_DICT) != 0
        ? readDelta(in)
        : new SymbolDelta(0, List.of());
  }

  private static byte[] copy(byte[] b, int off, int len) {
    Objects.checkFromIndexSize(off, len, b.length);
    return Arrays.copyOfRange(b, off, off + len);
  }

  private static int readHeader(Cursor in) throws MalformedMessageException {
    if (in.readInt("magic") != MessageHeader.MAGIC) {
      throw in.fault(0, "the message does not begin with QWP1");
    }
    int version = in.readByte("version");
    if (version != MessageHeader.VERSION) {
      throw in.fault(4, "version " + version + ", only 1 is known");
    }
    int flags = in.readByte("flags");
    if ((flags & ~KNOWN_FLAGS) != 0) {
      throw in.fault(5, "unknown flags in 0x" + Integer.toHexString(flags));
    }
    in.readShort("table count");
    long payload = in.readInt("payload length") & 0xFFFF_FFFFL;
    if (payload != in.left()) {
      throw in.fault(8, "payload length " + payload + ", but " + in.left() + " bytes follow");
    }
    return flags;
  }

  private static SymbolDelta readDelta(Cursor in) throws MalformedMessageException {
    int start = in.readVarint("delta start", 0, QwpLimits.MAX_SYMBOLS);
    int countAt = in.at();
    int count = in.readVarint("delta count", 0, QwpLimits.MAX_SYMBOLS - start);
    return new SymbolDelta(start, readStrings(in, countAt, count));
  }

  /** Reads {@code count} symbols. Each takes at least one byte. */
  static List<String> readStrings(Cursor in, int countAt, int count)
      throws MalformedMessageException {
    if (count > in.left()) {
      throw in.fault(countAt, count + " symbols in " + in.left() + " bytes");
    }
    List<String> entries = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      entries.add(in.readString("symbol", 0, QwpLimits.MAX_SYMBOL_BYTES));
    }
    return Collections.unmodifiableList(entries);
  }

  private DecodedTable readTable(Cursor in, ColumnDecoder decoder)
      throws MalformedMessageException {
    String name = in.readString("table name", 1, maxNameBytes);
    int rows = in.readVarint("row count", 0, QwpLimits.MAX_ROWS);
    int countAt = in.at();
    int count = in.readVarint("column count", 0, QwpLimits.MAX_COLUMNS);
    if (count > in.left() / 2) {
      throw in.fault(countAt, count + " columns in " + in.left() + " bytes");
    }
    String[] names = new String[count];
    QwpType[] types = new QwpType[count];
    Set<String> folded = new HashSet<>();
    for (int i = 0; i < count; i++) {
      int at = in.at();
      names[i] = in.readString("column name", 0, maxNameBytes);
      if (!folded.add(Names.fold(names[i]))) {
        throw in.fault(at, "column '" + names[i] + "' twice in table '" + name + "'");
      }
      int typeAt = in.at();
      int code = in.readByte("column type");
      types[i] = QwpType.ofCode(code);
      if (types[i] == null) {
        throw in.fault(typeAt, "unknown column type 0x" + Integer.toHexString(code));
      }
      if (names[i].isEmpty()
          && types[i] != QwpType.TIMESTAMP
          && types[i] != QwpType.TIMESTAMP_NANOS) {
        throw in.fault(typeAt, "a designated timestamp of type " + types[i]);
      }
    }
    DecodedColumn[] columns = new DecodedColumn[count];
    for (int i = 0; i < count; i++) {
      columns[i] = decoder.decode(names[i], types[i], rows);
    }
    return new DecodedTable(name, rows, List.of(columns));
  }
}
