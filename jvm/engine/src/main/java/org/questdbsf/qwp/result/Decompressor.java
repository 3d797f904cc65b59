package org.questdbsf.qwp.result;

/**
 * Unpacks zstd. The engine has no library for it, so a caller that wants compression brings one.
 */
@FunctionalInterface
public interface Decompressor {
  /**
   * Returns the content of the zstd frame that fills a message from {@code offset} on.
   *
   * @throws RuntimeException if the frame is damaged, or holds more than {@code maxBytes}
   */
  byte[] decompress(byte[] message, int offset, int maxBytes);
}
