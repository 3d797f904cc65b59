/**
 * Opens, locks and lists slots. {@link org.questdbsf.slot.dir.SlotDirectory} manages the
 * directories below {@code sf_dir}, and {@link org.questdbsf.slot.dir.SlotInfo} describes one
 * without locking it. {@code SlotLock} handles locks. A {@link org.questdbsf.slot.dir.Slot} is a
 * locked, recovered slot with its ring, and {@code FreeSlot} finds one for a lane.
 *
 * <p>May depend on: {@code error}, {@code runtime}, the other packages of {@code slot}. A slot
 * knows nothing about the contents or the sender of its frames.
 */
@org.questdbsf.Internal
package org.questdbsf.slot.dir;
