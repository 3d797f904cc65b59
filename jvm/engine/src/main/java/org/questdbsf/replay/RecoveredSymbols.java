package org.questdbsf.replay;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.questdbsf.qwp.QwpLimits;
import org.questdbsf.qwp.encode.SymbolDictionary;

/**
 * The union of the dictionaries of a slot's last frames. A frame that redefines an id starts a new
 * union. The dictionary can be continued only if each text has one id and every server accepts its
 * size.
 */
public final class RecoveredSymbols implements FramePeek.Symbols {
  private final List<byte[]> texts = new ArrayList<>();
  private boolean gap;
  private boolean changedMeaning;

  void beginFrame() {
    changedMeaning = false;
  }

  /** Whether the current frame redefined an id of an earlier frame. */
  boolean frameChangedMeaning() {
    return changedMeaning;
  }

  @Override
  public void symbol(int id, byte[] bytes, int offset, int length) {
    if (id < texts.size()) {
      byte[] known = texts.get(id);
      if (Arrays.equals(known, 0, known.length, bytes, offset, offset + length)) {
        return;
      }
      texts.subList(id, texts.size()).clear();
      changedMeaning = true;
    }
    gap |= id > texts.size();
    texts.add(Arrays.copyOfRange(bytes, offset, offset + length));
  }

  /** Fills an empty dictionary. If that is not possible, leaves it empty and returns false. */
  public boolean into(SymbolDictionary dictionary) {
    if (gap || texts.size() > QwpLimits.MAX_SYMBOLS) {
      return false;
    }
    for (int id = 0; id < texts.size(); id++) {
      byte[] text = texts.get(id);
      if (dictionary.idOf(text, 0, text.length) != id) {
        dictionary.rollbackTo(0);
        return false;
      }
    }
    return true;
  }
}
