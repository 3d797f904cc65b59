package org.questdbsf.spark.store;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.questdbsf.orphan.ClosedSlots;
import org.questdbsf.runtime.EngineContext;
import org.questdbsf.slot.dir.SlotDirectory;
import org.questdbsf.slot.dir.SlotInfo;

/**
 * Judges who will send a {@linkplain org.questdbsf.spark slot} that a scan has found on this
 * executor's disk, and that is not open in this process. To keep batches in order, the rows of
 * later batches may have to wait for it. Thread-safe.
 *
 * <p>A process locks a slot while it writes or sends it.
 */
final class SlotSenderJudge {
  /** The adopters of this process. */
  interface Adoption {
    /** Whether an adopter is sending a slot, or will. */
    boolean sends(SlotInfo slot);

    /** Whether the last attempt to send a slot has failed. */
    boolean awaitsRetry(SlotInfo slot);

    /** Whether each adopter of a slot has failed, and pauses before its next attempt. */
    boolean backsOff(SlotInfo slot);

    /** Makes the adopters of a slot scan at once. */
    void scanFor(SlotInfo slot);
  }

  private final EngineContext engine;
  private final Adoption adopters;
  private final BooleanSupplier canAskDriver;

  /** Whether the driver knows a running executor that holds a slot and reports on it. */
  private final Predicate<SlotInfo> heldByExecutor;

  /** The slots that the adopters were asked to scan for, until each slot is opened. */
  private final Set<String> alerted = ConcurrentHashMap.newKeySet();

  SlotSenderJudge(
      EngineContext engine,
      Adoption adopters,
      BooleanSupplier canAskDriver,
      Predicate<SlotInfo> heldByExecutor) {
    this.engine = engine;
    this.adopters = adopters;
    this.canAskDriver = canAskDriver;
    this.heldByExecutor = heldByExecutor;
  }

  /**
   * Call this when this process opens a slot. If it is later closed with unsent rows, the adopters
   * are alerted again.
   */
  void slotOpened(String name) {
    alerted.remove(name);
  }

  /**
   * Tells a scan who will send a slot that is not open here, and alerts the adopters to a new slot.
   *
   * <ul>
   *   <li>THIS_PROCESS: an adopter here.
   *   <li>REPORTED: an executor that the driver knows has locked it.
   *   <li>UNREPORTED: some other process has locked it.
   *   <li>UNKNOWN: the driver cannot be asked, or a retry is pending.
   *   <li>NOBODY: later rows do not wait for it.
   * </ul>
   *
   * <p>For UNREPORTED and UNKNOWN, later rows wait only while the slot makes progress.
   */
  ClosedSlots.Sender judgeAndAlertAdopters(SlotInfo slot) {
    boolean needsOperator = slot.failed();
    boolean isAdoptedHere = !needsOperator && adopters.sends(slot);
    if (isAdoptedHere) {
      alertAdoptersOnce(slot);
      return judgeAdopted(slot);
    }
    if (slot.locked()) {
      return judgeLockedElsewhere(slot);
    }
    return ClosedSlots.Sender.NOBODY;
  }

  private ClosedSlots.Sender judgeLockedElsewhere(SlotInfo slot) {
    if (!canAskDriver.getAsBoolean()) {
      return ClosedSlots.Sender.UNKNOWN;
    }
    if (heldByExecutor.test(slot)) {
      return ClosedSlots.Sender.REPORTED;
    }
    return ClosedSlots.Sender.UNREPORTED;
  }

  private ClosedSlots.Sender judgeAdopted(SlotInfo slot) {
    boolean haltedOnError =
        !slot.locked() && SlotDirectory.hasError(slot.directory(), engine.disk());
    if (haltedOnError && adopters.backsOff(slot)) {
      // The adopters' pause outlasts the patience of later rows, so waiting would be in vain.
      return ClosedSlots.Sender.NOBODY;
    }
    if (haltedOnError || adopters.awaitsRetry(slot)) {
      return ClosedSlots.Sender.UNKNOWN; // a retry may still send the slot
    }
    return ClosedSlots.Sender.THIS_PROCESS;
  }

  /** Makes the adopters scan once for each free slot. */
  private void alertAdoptersOnce(SlotInfo slot) {
    if (slot.locked()) {
      return;
    }
    boolean isNew = alerted.add(slot.name());
    if (isNew) {
      adopters.scanFor(slot);
    }
  }
}
