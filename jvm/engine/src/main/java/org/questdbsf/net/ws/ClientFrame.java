package org.questdbsf.net.ws;

import io.netty.buffer.ByteBuf;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Turns a message into a masked binary WebSocket frame (RFC 6455, section 5.2) in place. The header
 * goes into reserved space, and the payload is masked eight bytes at a time. Netty's encoder passes
 * these bytes through. Its own masking checks bounds and references for each long, which costs more
 * than all other work on a message here.
 */
final class ClientFrame {
  /** The longest header: 2 fixed bytes, an 8-byte length and a 4-byte mask. */
  static final int HEADROOM = 14;

  private static final VarHandle LONG =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
  private static final int FINAL_BINARY = 0x82;
  private static final int MASKED = 0x80;
  private static final int LENGTH_OF_TWO = 126;
  private static final int LENGTH_OF_EIGHT = 127;

  private ClientFrame() {}

  /**
   * Adds the header and masks the payload.
   *
   * @param message an array-backed buffer with at least {@link #HEADROOM} bytes before its readable
   *     bytes; these are the payload on entry and the frame on return
   * @param mask the masking key; a new one for each frame
   */
  static void seal(ByteBuf message, int mask) {
    int length = message.readableBytes();
    int payload = message.readerIndex();
    int bytesOfLength = length < LENGTH_OF_TWO ? 0 : length <= 0xFFFF ? 2 : 8;
    int begin = payload - 6 - bytesOfLength;
    message.setByte(begin, FINAL_BINARY);
    switch (bytesOfLength) {
      case 0 -> message.setByte(begin + 1, MASKED | length);
      case 2 -> message.setByte(begin + 1, MASKED | LENGTH_OF_TWO).setShort(begin + 2, length);
      default -> message.setByte(begin + 1, MASKED | LENGTH_OF_EIGHT).setLong(begin + 2, length);
    }
    message.setInt(payload - 4, mask);
    mask(message.array(), message.arrayOffset() + payload, length, mask);
    message.readerIndex(begin);
  }

  private static void mask(byte[] bytes, int off, int length, int mask) {
    // Swap the key once instead of each word.
    long wide = Long.reverseBytes((long) mask << 32 | mask & 0xFFFF_FFFFL);
    int words = length / Long.BYTES;
    for (int word = 0; word < words; word++) {
      int at = off + word * Long.BYTES;
      LONG.set(bytes, at, (long) LONG.get(bytes, at) ^ wide);
    }
    for (int i = words * Long.BYTES; i < length; i++, wide >>>= 8) {
      bytes[off + i] ^= (byte) wide;
    }
  }
}
