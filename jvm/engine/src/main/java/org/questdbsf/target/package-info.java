/**
 * Records the destination of a slot's frames: {@link org.questdbsf.target.SlotTarget}, the content
 * of {@code .target}, and {@code SlotTargetFile}, which writes it for the slot that this process
 * has open.
 *
 * <p>May depend on: {@code config}, {@code admission}, {@code slot.dir} and what they build on
 * ({@code PackagesTest} has the list). Must not depend on: anything that sends.
 */
@org.questdbsf.Internal
package org.questdbsf.target;
