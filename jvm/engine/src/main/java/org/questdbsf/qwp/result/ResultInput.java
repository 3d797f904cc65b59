package org.questdbsf.qwp.result;

import java.nio.charset.StandardCharsets;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.qwp.LittleEndian;

/** A position in a server's message. Every read is checked against the end. */
final class ResultInput {
  private byte[] bytes;
  private int at;

  ResultInput(byte[] bytes) {
    this.bytes = bytes;
  }

  /** Replaces the rest of the message, which was compressed, with its content. */
  void continueWith(byte[] unpacked) {
    bytes = unpacked;
    at = 0;
  }

  byte[] bytes() {
    return bytes;
  }

  int at() {
    return at;
  }

  int left() {
    return bytes.length - at;
  }

  /** Skips bytes, and returns where they begin. */
  int take(long count) {
    require(count);
    at += (int) count;
    return at - (int) count;
  }

  void require(long count) {
    if (count < 0 || count > left()) {
      throw fault(count + " bytes are needed, " + left() + " are left");
    }
  }

  int u8() {
    return bytes[take(1)] & 0xFF;
  }

  int u16() {
    return LittleEndian.getShort(bytes, take(Short.BYTES)) & 0xFFFF;
  }

  int i32() {
    return LittleEndian.getInt(bytes, take(Integer.BYTES));
  }

  long i64() {
    return LittleEndian.getLong(bytes, take(Long.BYTES));
  }

  /** Reads a varint of at most 63 bits. */
  long varint() {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE - 1; shift += 7) {
      int b = u8();
      value |= (long) (b & 0x7F) << shift;
      if (b < 0x80) {
        return value;
      }
    }
    throw fault("a varint is too long");
  }

  String text(long length) {
    return new String(bytes, take(length), (int) length, StandardCharsets.UTF_8);
  }

  void expect(String what, long found, long expected) {
    if (found != expected) {
      throw fault(what + " is " + found + ", not " + expected);
    }
  }

  SfException fault(String what) {
    return new SfException(
        ErrorCode.PROTOCOL_VIOLATION,
        "the result is malformed at byte %s of a message of %s: %s."
            .formatted(at, bytes.length, what));
  }
}
