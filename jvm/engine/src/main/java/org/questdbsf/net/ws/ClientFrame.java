package org.questdbsf.net.ws;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;

/**
 * Turns a message into a masked binary WebSocket frame (RFC 6455, section 5.2). The header goes
 * into reserved space, and the payload is masked eight bytes at a time. Netty's encoder passes
 * these bytes through. Its own masking checks bounds and references for each long, which costs more
 * than all other work on a message here.
 */
final class ClientFrame {
  /** The longest header: 2 fixed bytes, an 8-byte length and a 4-byte mask. */
  static final int HEADROOM = 14;

  /** So many words are masked at a time, which stay in the fastest cache. */
  private static final int CHUNK_WORDS = 512;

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
    ByteBuffer payload = message.nioBuffer();
    mask(payload, payload, mask);
    addHeader(message, mask);
  }

  /**
   * As {@link #seal(ByteBuf, int)}, but puts the frame into another buffer in the same pass.
   *
   * @param frame has room for {@link #HEADROOM} and the payload
   */
  static void seal(ByteBuf message, int mask, ByteBuf frame) {
    frame.setIndex(HEADROOM, HEADROOM + message.readableBytes());
    mask(message.nioBuffer(), frame.nioBuffer(), mask);
    addHeader(frame, mask);
  }

  private static void addHeader(ByteBuf message, int mask) {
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
    message.readerIndex(begin);
  }

  /**
   * Goes through an array of longs, because a view of the bytes is ten times slower until Java has
   * optimized the loop, which takes seconds on a busy executor.
   */
  private static void mask(ByteBuffer source, ByteBuffer target, int mask) {
    // Swap the key once instead of each word.
    long key = Long.reverseBytes((long) mask << 32 | mask & 0xFFFF_FFFFL);
    LongBuffer from = source.order(ByteOrder.LITTLE_ENDIAN).asLongBuffer();
    LongBuffer to = target.order(ByteOrder.LITTLE_ENDIAN).asLongBuffer();
    long[] chunk = new long[Math.min(CHUNK_WORDS, from.remaining())];
    while (from.hasRemaining()) {
      int words = Math.min(chunk.length, from.remaining());
      from.get(chunk, 0, words);
      xor(chunk, key);
      to.put(chunk, 0, words);
    }
    for (int i = from.limit() * Long.BYTES; i < source.remaining(); i++, key >>>= Byte.SIZE) {
      target.put(target.position() + i, (byte) (source.get(source.position() + i) ^ key));
    }
  }

  private static void xor(long[] words, long key) {
    for (int i = 0; i < words.length; i++) {
      words[i] ^= key;
    }
  }
}
