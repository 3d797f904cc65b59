package org.questdbsf.deliver;

import io.netty.buffer.ByteBuf;
import org.questdbsf.qwp.MessageHeader;
import org.questdbsf.qwp.encode.MessageEncoder;
import org.questdbsf.qwp.encode.SymbolDictionary;

/**
 * Sends a new connection the symbols that earlier frames defined (docs/protocol.md, "Columns"): as
 * many messages as the server's cap requires, in order. Loop's thread only.
 */
final class DictionaryCatchUp {
  private static final int HEADROOM = MessageHeader.SIZE + 16;
  private static final int WITHOUT_CAP = 64 * 1024;

  private final Runnable onSent;
  private final MessageEncoder encoder = new MessageEncoder();

  /**
   * @param onSent runs after each dictionary message is sent
   */
  DictionaryCatchUp(Runnable onSent) {
    this.onSent = onSent;
  }

  /**
   * Sends the symbols of a dictionary below {@code end}.
   *
   * @return false, with nothing sent, if a single symbol exceeds the server's cap
   */
  boolean send(AdmittedConnection admitted, SymbolDictionary dictionary, int end) {
    int cap = admitted.connection().maxBatchBytes();
    long room = (cap == 0 ? WITHOUT_CAP : cap) - HEADROOM;
    for (int id = 0; cap > 0 && id < end; id++) {
      if (dictionary.encodedBytes(id, id + 1) > room) {
        return false;
      }
    }
    int from = 0;
    while (from < end) {
      long bytes = dictionary.encodedBytes(from, from + 1);
      int to = from + 1;
      while (to < end && bytes + dictionary.encodedBytes(to, to + 1) <= room) {
        bytes += dictionary.encodedBytes(to, to + 1);
        to++;
      }
      encoder.encodeDictionary(dictionary, from, to);
      ByteBuf message = admitted.connection().allocate(encoder.length());
      message.writeBytes(encoder.array(), 0, encoder.length());
      admitted.connection().send(message);
      onSent.run();
      from = to;
    }
    return true;
  }
}
