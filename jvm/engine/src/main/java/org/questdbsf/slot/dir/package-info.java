/**
 * Slots as a whole: {@link org.questdbsf.slot.dir.SlotDirectory} (the directories below {@code
 * sf_dir}, and {@link org.questdbsf.slot.dir.SlotInfo}, a view without the lock), {@code SlotLock}
 * with {@code FlockOwners}, and {@link org.questdbsf.slot.dir.Slot}, locked and recovered, with its
 * ring; {@code SlotOpener} puts it together.
 *
 * <p>May depend on: {@code error}, {@code runtime}, the other rooms of {@code slot}. A slot does
 * not know what its frames say or who sends them.
 */
package org.questdbsf.slot.dir;
