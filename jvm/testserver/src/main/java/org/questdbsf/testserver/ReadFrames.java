package org.questdbsf.testserver;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;

/** Builds the frames that the server sends on {@code /read/v1}. */
final class ReadFrames {
  static final int BAD_BIND = 0x03;
  static final int BAD_REQUEST = 0x05;
  static final int INTERNAL = 0x06;
  static final int CANCELLED = 0x0A;
  static final int LIMIT = 0x0B;

  private static final int RESULT_BATCH = 0x11;
  private static final int RESULT_END = 0x12;
  private static final int QUERY_ERROR = 0x13;
  private static final int EXEC_DONE = 0x16;
  private static final int CACHE_RESET = 0x17;
  private static final int SERVER_INFO = 0x18;
  private static final int HEADER_BYTES = 12;
  private static final int GORILLA_AND_DELTA_DICTIONARY = 0x0C;
  private static final int QUERY_FLAGS_CAPABILITY = 2;
  private static final int MAX_MESSAGE_CHARS = 0xFFFF / 3;
  private static final List<String> ROLES =
      List.of("STANDALONE", "PRIMARY", "REPLICA", "PRIMARY_CATCHUP");

  private ReadFrames() {}

  /** An unknown or missing role is announced as STANDALONE. */
  static ByteBuf serverInfo(String role) {
    return frame(
        SERVER_INFO,
        out -> {
          out.writeByte(role == null ? 0 : Math.max(0, ROLES.indexOf(role)));
          out.writeLongLE(0); // epoch
          out.writeIntLE(QUERY_FLAGS_CAPABILITY);
          out.writeLongLE(System.currentTimeMillis() * 1_000_000);
          shortText(out, "questdb"); // cluster
          shortText(out, ""); // node
        });
  }

  static ByteBuf batch(long request, long number, Consumer<ByteBuf> body) {
    ByteBuf frame =
        frame(RESULT_BATCH, out -> body.accept(varint(out.writeLongLE(request), number)));
    return frame.setByte(5, GORILLA_AND_DELTA_DICTIONARY).setShortLE(6, 1);
  }

  static ByteBuf end(long request, long lastBatch, long rows) {
    return frame(RESULT_END, out -> varint(varint(out.writeLongLE(request), lastBatch), rows));
  }

  static ByteBuf error(long request, int status, String message) {
    String shown = message.substring(0, Math.min(message.length(), MAX_MESSAGE_CHARS));
    return frame(QUERY_ERROR, out -> shortText(out.writeLongLE(request).writeByte(status), shown));
  }

  static ByteBuf done(long request, int statementType, long rows) {
    return frame(EXEC_DONE, out -> varint(out.writeLongLE(request).writeByte(statementType), rows));
  }

  static ByteBuf symbolsReset() {
    return frame(CACHE_RESET, out -> out.writeByte(1));
  }

  static ByteBuf varint(ByteBuf out, long value) {
    long left = value;
    for (; (left & ~0x7FL) != 0; left >>>= 7) {
      out.writeByte((int) left | 0x80);
    }
    return out.writeByte((int) left);
  }

  /** Writes UTF-8 after its length as a varint. */
  static void text(ByteBuf out, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    varint(out, bytes.length).writeBytes(bytes);
  }

  private static void shortText(ByteBuf out, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    out.writeShortLE(bytes.length).writeBytes(bytes);
  }

  private static ByteBuf frame(int kind, Consumer<ByteBuf> body) {
    ByteBuf out = Unpooled.buffer();
    out.writeCharSequence("QWP1", StandardCharsets.US_ASCII);
    out.writeByte(1).writeZero(7).writeByte(kind);
    body.accept(out);
    return out.setIntLE(8, out.readableBytes() - HEADER_BYTES);
  }
}
