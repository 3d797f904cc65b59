package org.questdbsf.qwp.result;

import java.nio.charset.StandardCharsets;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.Varint;

/** The client's messages. A connection runs one query, so the request id is constant. */
public final class QueryMessages {
  static final long REQUEST_ID = 1;

  private static final int QUERY_REQUEST = 0x10;
  private static final int CREDIT = 0x15;
  private static final int HEAD = 1 + Long.BYTES;

  private QueryMessages() {}

  /**
   * Starts a query. The server pauses after the batch that uses up the credit, in bytes.
   *
   * @throws SfException LIMIT_EXCEEDED if the statement is too long
   */
  public static byte[] request(String sql, long credit) {
    byte[] text = sql.getBytes(StandardCharsets.UTF_8);
    if (text.length > QwpLimits.MAX_SQL_BYTES) {
      throw new SfException(
          ErrorCode.LIMIT_EXCEEDED,
          ("the SQL statement is too long: it has %s bytes as it is sent, and the limit is %s"
                  + " (1 MiB). Shorten it, for example by moving a list of values into a table.")
              .formatted(text.length, QwpLimits.MAX_SQL_BYTES));
    }
    int noBinds = 1; // a zero byte
    int size = Varint.size(text.length) + text.length + Varint.size(credit) + noBinds;
    byte[] message = message(QUERY_REQUEST, size);
    int at = Varint.put(message, HEAD, text.length);
    System.arraycopy(text, 0, message, at, text.length);
    Varint.put(message, at + text.length, credit);
    return message;
  }

  /** Lets the server send this many bytes more. */
  public static byte[] credit(long bytes) {
    byte[] message = message(CREDIT, Varint.size(bytes));
    Varint.put(message, HEAD, bytes);
    return message;
  }

  private static byte[] message(int kind, int bodyBytes) {
    byte[] message = new byte[HEAD + bodyBytes];
    message[0] = (byte) kind;
    LittleEndian.putLong(message, 1, REQUEST_ID);
    return message;
  }
}
