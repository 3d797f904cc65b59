package org.questdbsf.spark.lane;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.questdbsf.orphan.ClosedSlots;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;

/**
 * Judges who will send a slot that a scan has found on this executor's disk, and that is not open
 * in this process. The answer decides whether the rows of later batches wait for that slot.
 * Thread-safe.
 *
 * <p>A slot is a directory below {@code sf_dir} that holds one sender's log of unacknowledged rows.
 * It holds them in groups called frames. A process locks a slot while it writes or sends it.
 */
final class SlotSenders {
  /**
   * The adopters of this process. An adopter sends the rows that ended processes or closed senders
   * have left in slots.
   */
  interface Adoption {
    /** Whether an adopter is sending a slot, or will. */
    boolean sends(SlotInfo slot);

    /** Whether the last attempt to send a slot has failed. */
    boolean hasFailed(SlotInfo slot);

    /** Whether each adopter of a slot has failed, and pauses before its next attempt. */
    boolean backsOff(SlotInfo slot);

    /** Makes the adopters of a slot scan at once. */
    void scanFor(SlotInfo slot);
  }

  private final EngineContext engine;
  private final Adoption adoption;
  private final BooleanSupplier canAskDriver;

  /** Whether the driver knows a running executor that holds a slot and reports on it. */
  private final Predicate<SlotInfo> heldByExecutor;

  /** The slots that the adopters were asked to scan for, until each slot is opened. */
  private final Set<String> announced = ConcurrentHashMap.newKeySet();

  SlotSenders(
      EngineContext engine,
      Adoption adoption,
      BooleanSupplier canAskDriver,
      Predicate<SlotInfo> heldByExecutor) {
    this.engine = engine;
    this.adoption = adoption;
    this.canAskDriver = canAskDriver;
    this.heldByExecutor = heldByExecutor;
  }

  /**
   * Call this when this process opens a slot. If it is left again, the adopters are alerted again.
   */
  void slotOpened(String name) {
    announced.remove(name);
  }

  /**
   * Tells a scan who will send a slot that is not open here, and alerts the adopters to a new slot.
   * Later frames do not wait for a slot that NOBODY sends. If the sender is UNKNOWN or UNREPORTED,
   * they wait only while the slot makes progress.
   */
  ClosedSlots.Sender judgeAndAlertAdopters(SlotInfo slot) {
    boolean adopts = !slot.failed() && adoption.sends(slot);
    if (!adopts && !slot.locked()) {
      return ClosedSlots.Sender.NOBODY;
    }
    if (!adopts && canAskDriver.getAsBoolean()) {
      return heldByExecutor.test(slot)
          ? ClosedSlots.Sender.REPORTED
          : ClosedSlots.Sender.UNREPORTED;
    }
    notifyAdopters(slot);
    return senderJudgedLocally(slot, adopts);
  }

  /**
   * Judges a slot that this process adopts, or whose lock holder the driver cannot be asked for.
   */
  private ClosedSlots.Sender senderJudgedLocally(SlotInfo slot, boolean adopts) {
    boolean hasError = !slot.locked() && SlotDirectory.hasError(slot.directory(), engine.disk());
    if (hasError && adoption.backsOff(slot)) {
      // Let later rows go ahead now. They would give up waiting before the adopter retries, and
      // their job may stop meanwhile.
      return ClosedSlots.Sender.NOBODY;
    }
    boolean halted = hasError || adoption.hasFailed(slot);
    if (adopts && !halted) {
      return ClosedSlots.Sender.THIS_PROCESS;
    }
    return ClosedSlots.Sender.UNKNOWN; // the lock's holder or a retry may still send the slot
  }

  /** Makes the adopters scan once for each free slot. */
  private void notifyAdopters(SlotInfo slot) {
    if (slot.locked()) {
      return;
    }
    boolean isNew = announced.add(slot.name());
    if (isNew) {
      adoption.scanFor(slot);
    }
  }
}
