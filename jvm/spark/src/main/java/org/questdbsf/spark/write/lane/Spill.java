package org.questdbsf.spark.write.lane;

import java.io.Serializable;

/** A task's way to the driver's disk, for frames that are too many for its result. */
@FunctionalInterface
public interface Spill extends Serializable {
  /** The driver has no room for this frame, nor for any later one. */
  long REFUSED = -1;

  /** The write has ended without this attempt, which must leave no staging table. */
  long ENDED = -2;

  /** Returns when the driver has the frame, with its position there, or one of the above. */
  long put(byte[] frame) throws InterruptedException;
}
