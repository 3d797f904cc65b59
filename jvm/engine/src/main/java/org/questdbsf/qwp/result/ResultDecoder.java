package org.questdbsf.qwp.result;

import java.util.ArrayList;
import java.util.List;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpType;

/**
 * Decodes the server's messages for one query on a new connection. It accepts nothing that could
 * make a result short or wrong: batches must be numbered in order, have the planned types and fill
 * their message exactly, and the end must count the rows that came.
 */
public final class ResultDecoder {
  /** The status of a query that ran into the server's limit of time or memory. */
  public static final int STATUS_LIMIT = 0x0B;

  private static final int RESULT_BATCH = 0x11;
  private static final int RESULT_END = 0x12;
  private static final int QUERY_ERROR = 0x13;
  private static final int CACHE_RESET = 0x17;

  private static final int BATCH_FLAGS =
      MessageHeader.FLAG_GORILLA | MessageHeader.FLAG_DELTA_SYMBOL_DICT;

  private static final int FLAG_ZSTD = 0x10;
  private static final int MAX_UNPACKED_BYTES = 64 << 20;

  /** Servers send at most 16,384. */
  private static final int MAX_ROWS = 1 << 20;

  /** The kind of a decoded message. */
  public enum Kind {
    /** Rows, perhaps none. */
    BATCH,
    /** The end of a whole result. */
    END,
    /** The end of a failed query; see {@link #status} and {@link #error}. */
    ERROR,
    /** Nothing that concerns the result. */
    OTHER
  }

  private final Decompressor zstd;
  private final ResultSymbols symbols = new ResultSymbols();
  private final List<String> names = new ArrayList<>();
  private long batches;
  private long rows;
  private int valueBytes;
  private int status;
  private String error;

  /** Creates a decoder for a connection that has not asked for compression. */
  public ResultDecoder() {
    this(null);
  }

  /** Creates a decoder that also takes compressed batches, unless {@code zstd} is null. */
  public ResultDecoder(Decompressor zstd) {
    this.zstd = zstd;
  }

  /**
   * Decodes the next message. A batch goes into {@code into}, which keeps the array.
   *
   * @throws org.questdbsf.error.SfException PROTOCOL_VIOLATION if the message is malformed, or
   *     TABLE_MISMATCH if a column has another type than in {@code into}
   */
  public Kind decode(byte[] message, ResultBatch into) {
    ResultInput in = new ResultInput(message);
    if (!MessageHeader.isQwp(message, 0, message.length)) {
      throw in.fault("it has no header of QWP version 1");
    }
    in.take(MessageHeader.SIZE - Integer.BYTES);
    in.expect("the payload length", in.i32(), message.length - MessageHeader.SIZE);
    int code = in.u8();
    if (code == ServerInfo.KIND || (code == CACHE_RESET && batches == 0)) {
      return Kind.OTHER;
    }
    Kind kind =
        switch (code) {
          case RESULT_BATCH -> readBatch(in, into);
          case RESULT_END -> readEnd(in);
          case QUERY_ERROR -> readError(in);
          default -> throw in.fault("a message of kind " + code + " is not expected");
        };
    in.expect("the number of unused bytes", in.left(), 0);
    return kind;
  }

  /** Prepares for another query on the same connection, which keeps its symbols. */
  public void nextQuery() {
    names.clear();
    batches = 0;
    rows = 0;
  }

  private Kind readBatch(ResultInput in, ResultBatch into) {
    int flags = MessageHeader.flags(in.bytes(), 0);
    in.expect("the flags byte", zstd == null ? flags : flags & ~FLAG_ZSTD, BATCH_FLAGS);
    in.expect("the table count", MessageHeader.tableCount(in.bytes(), 0), 1);
    in.expect("the request id", in.i64(), QueryMessages.REQUEST_ID);
    in.expect("the batch number", in.varint(), batches);
    if ((flags & FLAG_ZSTD) != 0) {
      in.continueWith(unpack(in));
    }
    symbols.read(in);
    valueBytes = in.left();
    in.take(in.varint()); // the table's name
    long count = in.varint();
    if (count > MAX_ROWS) {
      throw in.fault("a batch has " + count + " rows");
    }
    List<ResultColumn> columns = into.columns();
    if (batches == 0) {
      readSchema(in, columns);
    }
    for (int i = 0; i < columns.size(); i++) {
      columns.get(i).read(in, (int) count, symbols, names.get(i));
    }
    into.setRows((int) count);
    batches++;
    rows += count;
    return Kind.BATCH;
  }

  private byte[] unpack(ResultInput in) {
    try {
      return zstd.decompress(in.bytes(), in.at(), MAX_UNPACKED_BYTES);
    } catch (RuntimeException e) {
      throw in.fault("its zstd frame cannot be unpacked: " + e.getMessage());
    }
  }

  private void readSchema(ResultInput in, List<ResultColumn> columns) {
    in.expect("the column count", in.varint(), columns.size());
    for (ResultColumn column : columns) {
      String name = in.text(in.varint());
      int code = in.u8();
      QwpType type = QwpType.ofCode(code);
      if (type == null) {
        throw in.fault("the type code " + code + " is unknown");
      }
      column.requireType(type, name);
      names.add(name);
    }
  }

  private Kind readEnd(ResultInput in) {
    in.expect("the request id", in.i64(), QueryMessages.REQUEST_ID);
    in.expect("the number of the last batch", in.varint(), Math.max(0, batches - 1));
    long total = in.varint(); // a server that does not count its rows sends 0
    in.expect("the total of rows", total, total == 0 ? 0 : rows);
    return Kind.END;
  }

  private Kind readError(ResultInput in) {
    in.i64(); // a server that cannot parse the request does not know its id
    status = in.u8();
    error = in.text(in.u16());
    return Kind.ERROR;
  }

  /** The size of the last batch, unpacked and without its new symbols. */
  public int valueBytes() {
    return valueBytes;
  }

  /** The symbols so far. */
  public ResultSymbols symbols() {
    return symbols;
  }

  /** The status of the error. */
  public int status() {
    return status;
  }

  /** The server's text of the error, not sanitized. */
  public String error() {
    return error;
  }
}
