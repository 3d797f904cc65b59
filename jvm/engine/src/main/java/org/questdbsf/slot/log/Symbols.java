package org.questdbsf.slot.log;

/**
 * The leading entries of a symbol dictionary: those that a ring's frames may refer to.
 *
 * @param count the number of entries
 * @param entries readable from any thread
 */
public record Symbols(int count, Entries entries) {
  /** For frames that need no other frame's symbols. */
  public static final Symbols NONE = new Symbols(0, (from, to) -> new byte[0]);

  /** Encodes entries. */
  @FunctionalInterface
  public interface Entries {
    /** Returns the entries [from, to), each as a varint length and its bytes. */
    byte[] encode(int from, int to);
  }
}
