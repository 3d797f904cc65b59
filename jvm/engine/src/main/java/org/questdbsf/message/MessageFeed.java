package org.questdbsf.message;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Feeds messages to one parser, because with a new one a message of eight fields takes 10% longer.
 * The input ends with each message, and the parser is kept only if it has read all of it and no
 * fault occurred, so nothing of one message can reach the next. Not thread-safe.
 */
final class MessageFeed extends ByteArrayInputStream {
  /** A parser remembers every key, so it is replaced after this much input. */
  private static final int BYTES_OF_A_PARSER = 1 << 20;

  private final JsonFactory factory;
  private final OutputStream nowhere = OutputStream.nullOutputStream();
  private JsonParser parser;
  private boolean finished;
  private long fed;

  MessageFeed(JsonFactory factory) {
    super(new byte[0]);
    this.factory = factory;
  }

  /** Returns a parser that stands before the text that begins at {@code from}. */
  JsonParser open(byte[] message, int from) throws IOException {
    buf = message;
    pos = from;
    count = message.length;
    while (count > pos && " \t\r\n".indexOf(buf[count - 1]) >= 0) {
      count--;
    }
    if (!finished || fed > BYTES_OF_A_PARSER) {
      if (parser != null) {
        parser.close();
      }
      parser = factory.createParser(this);
      fed = 0;
    }
    fed += count;
    finished = false;
    return parser;
  }

  /** Call it after the message's value. Returns whether nothing follows that. */
  boolean finish() throws IOException {
    finished = pos == count && parser.releaseBuffered(nowhere) == 0;
    return finished;
  }
}
