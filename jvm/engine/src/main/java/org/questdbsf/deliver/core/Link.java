package org.questdbsf.deliver.core;

import java.util.function.IntFunction;
import org.questdbsf.net.Endpoint;

/**
 * What the machine knows of an open WebSocket.
 *
 * @param cap the largest message that the server accepts; 0 if it has not told
 * @param durable whether the server has granted durable acknowledgements
 * @param buffers gives memory for a message of some size
 */
public record Link(Endpoint endpoint, int cap, boolean durable, IntFunction<Buffer> buffers) {
  /** Memory that a frame is copied to from the ring, and is then sent from. */
  public interface Buffer {
    /** The array that holds the message. */
    byte[] array();

    /** Where the message begins in the array. */
    int offset();

    /** Gives back a buffer that is not sent. */
    void release();
  }

  String host() {
    return endpoint.toString();
  }

  boolean isTooLarge(long bytes) {
    return cap > 0 && bytes > cap;
  }

  String describeTooLarge(long bytes) {
    return "the next frame has " + bytes + " bytes, but the server's cap is " + cap;
  }

  /** The action that sends a copy of a whole message. */
  Action.Send sendOf(byte[] message) {
    return sendOf(message, message.length);
  }

  Action.Send sendOf(byte[] bytes, int length) {
    Buffer buffer = buffers.apply(length);
    System.arraycopy(bytes, 0, buffer.array(), buffer.offset(), length);
    return new Action.Send(buffer, length);
  }
}
