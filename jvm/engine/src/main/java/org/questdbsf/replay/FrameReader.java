package org.questdbsf.replay;

import java.util.Arrays;
import org.questdbsf.qwp.LittleEndian;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.slot.log.SegmentRing;

/** Reads single frames from the ring for inspection. Loop thread only. */
public final class FrameReader {
  private final SegmentRing ring;
  private byte[] frame = new byte[0];

  public FrameReader(SegmentRing ring) {
    this.ring = ring;
  }

  /** Inspects a published, unacknowledged frame. */
  public FramePeek peek(long fsn) {
    int length = ring.frameLength(fsn);
    frame = frame.length < length ? new byte[length] : frame;
    ring.copyFrame(fsn, frame, 0);
    return FramePeek.at(frame, 0, length);
  }

  /**
   * Returns a self-contained copy of the frame last passed to {@link #peek}, including every symbol
   * that it may refer to.
   *
   * @param dictionary the connection's dictionary
   */
  public byte[] copy(long fsn, SymbolDictionary dictionary) {
    int length = ring.frameLength(fsn);
    FramePeek peek = FramePeek.at(frame, 0, length);
    if (peek.broken() || peek.deltaStart() == 0) {
      return Arrays.copyOf(frame, length);
    }
    MessageEncoder symbols = new MessageEncoder();
    symbols.encodeDictionary(dictionary, 0, peek.deltaEnd());
    int head = symbols.length();
    int body = length - peek.bodyAt();
    byte[] whole = Arrays.copyOf(symbols.array(), head + body);
    System.arraycopy(frame, peek.bodyAt(), whole, head, body);
    System.arraycopy(frame, 0, whole, 0, MessageHeader.SIZE - Integer.BYTES);
    LittleEndian.putInt(
        whole, MessageHeader.SIZE - Integer.BYTES, whole.length - MessageHeader.SIZE);
    return whole;
  }
}
