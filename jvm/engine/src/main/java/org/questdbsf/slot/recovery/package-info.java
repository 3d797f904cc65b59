/**
 * Recovers the segments of a slot: {@code SlotRecovery} runs the passes, {@code SegmentScanner}
 * reads a segment with ordinary reads, {@code SlotValidator} weighs the evidence, and {@link
 * org.questdbsf.slot.recovery.RecoveryReport} reports what was found. Nothing is changed before the
 * slot is put to use. When in doubt, recovery refuses the slot.
 *
 * <p>May depend on: {@code slot.files}, {@code slot.log}, {@code slot.io}, {@code error}.
 */
@org.questdbsf.Internal
package org.questdbsf.slot.recovery;
