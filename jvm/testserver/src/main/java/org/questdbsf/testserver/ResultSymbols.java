package org.questdbsf.testserver;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The symbol dictionary of one read connection, shared by all its columns and queries. */
final class ResultSymbols {
  private static final int MAX_ENTRIES = 100_000;
  private static final int MAX_BYTES = 8 << 20;
  private static final int MAX_LENGTH_BYTES = 5;

  private final Map<String, Integer> ids = new HashMap<>();
  private final List<String> unsent = new ArrayList<>();
  private long sentBytes;
  private long unsentBytes;

  int idOf(CharSequence symbol) {
    String text = symbol.toString();
    Integer id = ids.get(text);
    if (id == null) {
      id = ids.size();
      ids.put(text, id);
      unsent.add(text);
      unsentBytes += ByteBufUtil.utf8Bytes(text);
    }
    return id;
  }

  int unsent() {
    return unsent.size();
  }

  /** An upper bound for the entries of the next delta. */
  long deltaBytes() {
    return unsentBytes + (long) MAX_LENGTH_BYTES * unsent.size();
  }

  /** Forgets all but the first {@code count} entries that the client does not have yet. */
  void keepUnsent(int count) {
    while (unsent.size() > count) {
      String text = unsent.remove(unsent.size() - 1);
      ids.remove(text);
      unsentBytes -= ByteBufUtil.utf8Bytes(text);
    }
  }

  void writeDelta(ByteBuf out) {
    ReadFrames.varint(out, ids.size() - unsent.size());
    ReadFrames.varint(out, unsent.size());
    unsent.forEach(text -> ReadFrames.text(out, text));
    unsent.clear();
    sentBytes += unsentBytes;
    unsentBytes = 0;
  }

  /** Starts a query. Returns whether the dictionary was emptied, on request or for its size. */
  boolean startQuery(boolean resetAsked) {
    keepUnsent(0);
    boolean reset =
        resetAsked && !ids.isEmpty() || ids.size() >= MAX_ENTRIES || sentBytes >= MAX_BYTES;
    if (reset) {
      ids.clear();
      sentBytes = 0;
    }
    return reset;
  }
}
