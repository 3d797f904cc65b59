package org.questdbsf.qwp.frame;

import java.nio.charset.StandardCharsets;

/** A position in a message. A read beyond its end throws {@link IllegalArgumentException}. */
final class FrameInput {
  byte[] bytes;
  int at;
  int end;

  FrameInput over(byte[] message, int from, int to) {
    bytes = message;
    at = from;
    end = to;
    return this;
  }

  /** Skips bytes, and returns where they begin. */
  int take(long count) {
    require(count >= 0 && count <= end - at);
    at += (int) count;
    return at - (int) count;
  }

  int u8() {
    return bytes[take(1)] & 0xFF;
  }

  int varint() {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      int next = u8();
      value |= (next & 0x7FL) << shift;
      require(shift < Integer.SIZE && value <= Integer.MAX_VALUE);
      if (next < 0x80) {
        return (int) value;
      }
    }
  }

  int[] varints(int count) {
    require(count <= end - at);
    int[] all = new int[count];
    for (int i = 0; i < count; i++) {
      all[i] = at < end && bytes[at] >= 0 ? bytes[at++] : varint();
    }
    return all;
  }

  /** Reads the number of items that follow, each of at least one byte. */
  int count() {
    int count = varint();
    require(count <= end - at);
    return count;
  }

  String text() {
    int length = varint();
    return new String(bytes, take(length), length, StandardCharsets.UTF_8);
  }

  static void require(boolean wellFormed) {
    if (!wellFormed) {
      throw new IllegalArgumentException("malformed frame");
    }
  }
}
