package org.questdbsf.slot.dir;

import java.nio.file.Path;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.log.RingSettings;
import org.questdbsf.slot.log.SegmentBudget;
import org.questdbsf.slot.log.SegmentKeeper;

/** Finds a slot for one of many senders that share a name. */
public final class FreeSlot {
  private FreeSlot() {}

  /**
   * Opens the first {@code PREFIX-N} that is free and empty. Those with frames are an adopter's.
   */
  public static Slot open(
      Path sfDir, String prefix, RingSettings settings, SegmentBudget budget, EngineContext engine)
      throws InterruptedException {
    SlotDirectory.prepare(sfDir, engine.disk(), engine.warnOnce());
    int from = 0;
    while (true) {
      String name = SlotDirectory.firstFreeName(sfDir, prefix, from, engine.disk());
      from = Integer.parseInt(name.substring(name.lastIndexOf('-') + 1)) + 1;
      Slot slot = tryOpen(sfDir, name, settings, budget, engine);
      if (slot == null) {
        continue; // lost the race for the lock
      }
      if (slot.startedEmpty()) {
        return slot;
      }
      slot.close();
    }
  }

  private static Slot tryOpen(
      Path sfDir, String name, RingSettings settings, SegmentBudget budget, EngineContext engine)
      throws InterruptedException {
    SegmentBudget.Share share = budget.open(settings.segmentBytes());
    Slot slot = null;
    try {
      slot = Slot.open(sfDir, name, settings, share, SegmentKeeper.of(engine), engine.disk());
      return slot;
    } catch (SfException e) {
      if (e.code() == ErrorCode.SLOT_LOCKED) {
        return null;
      }
      throw e;
    } finally {
      if (slot == null) {
        share.close();
      }
    }
  }
}
