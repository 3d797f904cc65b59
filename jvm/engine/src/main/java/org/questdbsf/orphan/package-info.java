/**
 * Drains slots that have no owner. {@link org.questdbsf.orphan.DrainerPool} finds them ({@code
 * OrphanScanner}), drains each through a {@code Delivery} ({@code Drainer}), and schedules them
 * ({@code DrainerPoolBuilder}, {@code DrainerThreads}, {@code DrainerRetries}). {@link
 * org.questdbsf.orphan.WaitingRows} counts the rows of such a slot, and {@link
 * org.questdbsf.orphan.SlotRows} those of each frame. {@link org.questdbsf.orphan.Adoption} is the
 * pool of a plain sender, whose listener {@code DrainerEvents} calls.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list). It delivers frames
 * that are already in a ring. Must not depend on: rows.
 */
@org.questdbsf.Internal
package org.questdbsf.orphan;
