package org.questdbsf.replay;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.questdbsf.qwp.encode.SymbolDictionary;
import org.questdbsf.qwp.frame.FramePeek;

/**
 * The dictionary of a slot, rebuilt from its stored symbols and then from its frames, in order. A
 * frame that redefines an id replaces the entries from that id on.
 */
final class RecoveredSymbols implements FramePeek.Symbols {
  private final List<byte[]> texts;
  private boolean redefined;

  RecoveredSymbols(List<byte[]> stored) {
    this.texts = new ArrayList<>(stored);
  }

  @Override
  public void symbol(int id, byte[] bytes, int offset, int length) {
    if (id >= 0 && id < texts.size()) {
      byte[] known = texts.get(id);
      if (!Arrays.equals(known, 0, known.length, bytes, offset, offset + length)) {
        texts.subList(id, texts.size()).clear();
        redefined = true;
      }
    }
    if (id == texts.size()) {
      texts.add(Arrays.copyOfRange(bytes, offset, offset + length));
    }
  }

  int size() {
    return texts.size();
  }

  /** Whether an id was redefined since the last call. */
  boolean takeRedefined() {
    boolean was = redefined;
    redefined = false;
    return was;
  }

  /** Fills an empty dictionary. Returns false if a text has two ids, as other clients allow. */
  boolean into(SymbolDictionary dictionary) {
    boolean distinct = true;
    for (byte[] text : texts) {
      distinct &= dictionary.append(text);
    }
    return distinct;
  }
}
