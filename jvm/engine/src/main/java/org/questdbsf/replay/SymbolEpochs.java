package org.questdbsf.replay;

import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.questdbsf.qwp.encode.SymbolDictionary;

/**
 * Tracks the successive symbol dictionaries of a ring. When one grows too large, the next frame
 * starts an empty one. A server keeps one dictionary per connection, so each needs a new
 * connection. A slot must be empty before a new dictionary begins, because other clients assume one
 * dictionary per slot. The producer retires dictionaries and the loop follows.
 */
public final class SymbolEpochs {
  private record Epoch(long firstFsn, SymbolDictionary dictionary) {}

  private final boolean inEachFrame;
  private final boolean sound;
  private final Queue<Epoch> later = new ConcurrentLinkedQueue<>();
  private SymbolDictionary current; // producer thread only
  private int catchUp; // loop thread only
  private SymbolDictionary shipping; // loop thread only

  /**
   * @param inEachFrame whether frames carry all symbols from id 0, as in a slot of format 1, or
   *     only new symbols
   * @param first the dictionary that new frames start with
   * @param starts FSNs of the recovered frames that redefine symbol ids
   * @param sound whether new frames can continue {@code first}
   * @param catchUp see {@link #catchUp}
   */
  SymbolEpochs(
      boolean inEachFrame, SymbolDictionary first, List<Long> starts, boolean sound, int catchUp) {
    this.sound = sound;
    this.catchUp = catchUp;
    this.inEachFrame = inEachFrame;
    this.current = first;
    this.shipping = first;
    starts.forEach(fsn -> later.add(new Epoch(fsn, first)));
  }

  /** Whether each frame carries all symbols from id 0. */
  public boolean inEachFrame() {
    return inEachFrame;
  }

  /** Whether new frames can continue the recovered dictionary. If not, it must be retired first. */
  public boolean canContinue() {
    return sound;
  }

  /**
   * The least number of ids that a new connection must get. Above 0 if the recovered dictionary has
   * symbols that no frame brings, as a crash leaves them. Loop thread only.
   */
  public int catchUp() {
    return catchUp;
  }

  /** The dictionary that assigns ids for new frames. Producer thread only. */
  public SymbolDictionary current() {
    return current;
  }

  /**
   * Starts an empty dictionary. Call before appending the first frame that uses it. Producer thread
   * only.
   */
  public SymbolDictionary retire(long firstFsn) {
    current = dictionary();
    later.add(new Epoch(firstFsn, current));
    return current;
  }

  /** Creates a dictionary with no entry limit. The publisher limits how much of it a frame uses. */
  public static SymbolDictionary dictionary() {
    return new SymbolDictionary(Integer.MAX_VALUE);
  }

  /** Whether a published frame starts a new dictionary. Loop thread only. */
  public boolean begins(long fsn) {
    Epoch next = later.peek();
    return next != null && next.firstFsn <= fsn; // lower if frames were dropped
  }

  /** Selects the dictionary for a connection that starts at a published frame. Loop thread only. */
  public void enter(long fsn) {
    while (begins(fsn)) {
      shipping = later.remove().dictionary;
      catchUp = 0;
    }
  }

  /** The dictionary of the current connection. Loop thread only. */
  public SymbolDictionary shipping() {
    return shipping;
  }
}
