package org.questdbsf.qwp.decode;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * A connection's symbol dictionary, built from the delta sections of its messages. It starts empty,
 * and {@link MessageDecoder} updates it only after a whole message proves valid. Not thread-safe.
 */
public final class ConnectionSymbols {
  private final List<String> texts = new ArrayList<>();

  /** The number of known ids. */
  public int size() {
    return texts.size();
  }

  /** The text of an id below {@link #size()}. */
  public String text(int id) {
    Objects.checkIndex(id, texts.size());
    return texts.get(id);
  }

  /** Adds or overwrites entries from id {@code start}, which must not exceed the size. */
  void apply(int start, List<String> entries) {
    for (int i = 0; i < entries.size(); i++) {
      if (start + i < texts.size()) {
        texts.set(start + i, entries.get(i));
      } else {
        texts.add(entries.get(i));
      }
    }
  }
}
