package org.questdbsf.qwp.result;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.QwpType;

/**
 * The columns that a server announces, for a statement whose result was not planned.
 *
 * @param names empty for a statement without a result, such as DDL
 * @param types on the wire, in the same order
 */
public record ResultSchema(List<String> names, List<QwpType> types) {
  private static final int RESULT_BATCH = 0x11;
  private static final int EXEC_DONE = 0x16;

  /**
   * Looks into a message before it is decoded; empty unless it is a batch, which must be the first,
   * or the end of a statement without a result.
   *
   * @throws org.questdbsf.error.SfException PROTOCOL_VIOLATION
   */
  public static Optional<ResultSchema> of(byte[] message) {
    ResultInput in = new ResultInput(message);
    if (!MessageHeader.isQwp(message, 0, message.length)) {
      return Optional.empty();
    }
    in.take(MessageHeader.SIZE);
    int kind = in.u8();
    if (kind != RESULT_BATCH && kind != EXEC_DONE) {
      return Optional.empty();
    }
    in.expect("the request id", in.i64(), QueryMessages.REQUEST_ID);
    return Optional.of(kind == EXEC_DONE ? new ResultSchema(List.of(), List.of()) : read(in));
  }

  /** The count in the message that ends a statement without a result; 0 if it has none. */
  public static long affected(byte[] message) {
    ResultInput in = new ResultInput(message);
    int start = MessageHeader.SIZE + 1 + Long.BYTES + 1; // kind, request id, statement type
    if (message.length <= start) {
      return 0;
    }
    in.take(start);
    return in.varint();
  }

  private static ResultSchema read(ResultInput in) {
    in.expect("the batch number", in.varint(), 0);
    new ResultSymbols().read(in);
    in.take(in.varint()); // the table's name
    in.varint(); // the number of rows
    List<String> names = new ArrayList<>();
    List<QwpType> types = new ArrayList<>();
    for (long left = in.varint(); left > 0; left--) {
      names.add(in.text(in.varint()));
      int code = in.u8();
      if (QwpType.ofCode(code) == null) {
        throw in.fault("the type code " + code + " is unknown");
      }
      types.add(QwpType.ofCode(code));
    }
    if (names.isEmpty()) {
      throw in.fault("a batch has no columns");
    }
    return new ResultSchema(List.copyOf(names), List.copyOf(types));
  }
}
