package org.questdbsf.orphan;

import org.questdbsf.error.SfException;

/**
 * Receives events about orphaned slots that a {@link DrainerPool} works on. Called on the pool's
 * thread: must be quick, and must not call back into the pool.
 */
public interface DrainListener {
  /** Does nothing. */
  DrainListener NONE = new DrainListener() {};

  /**
   * Called when a slot is adopted. Frames {@code ackedFsn + 1} to {@code publishedFsn} are pending.
   */
  default void started(String slot, long ackedFsn, long publishedFsn) {}

  /** Called when all frames of a slot are acknowledged. */
  default void drained(String slot, long publishedFsn) {}

  /**
   * Called when a slot could not be drained.
   *
   * @param givenUp true if it was marked {@code .failed}; false if it will be retried
   */
  default void failed(String slot, SfException error, boolean givenUp) {}
}
