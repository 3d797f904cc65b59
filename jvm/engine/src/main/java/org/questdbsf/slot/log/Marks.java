package org.questdbsf.slot.log;

/**
 * The progress of a ring, as stored in its slot.
 *
 * @param acked highest acknowledged FSN, −1 for none
 * @param head base FSN of the oldest segment that is still needed; above {@code written} if none is
 *     needed
 * @param written highest FSN known to be in a segment, −1 for none
 * @param forced highest FSN known to be on stable storage, −1 for none
 */
public record Marks(long acked, long head, long written, long forced) {
  /** The marks of a slot that never held a frame. */
  public static final Marks EMPTY = new Marks(-1, 0, -1, -1);
}
