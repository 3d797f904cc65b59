/**
 * The log of frames between one producer and one consumer, in memory or in segments on disk.
 *
 * <p>Read in this order: {@link org.questdbsf.slot.log.SegmentFormat} (layout), {@link
 * org.questdbsf.slot.log.SegmentRing} (append, read, acknowledge) with {@code RingState}, {@code
 * RingReader}, {@code RingMaintenance} and {@code StallTimer}, {@code Segment} (where a frame is
 * copied in and out), {@link org.questdbsf.slot.log.SegmentKeeper} (the thread that does the slow
 * work), {@link org.questdbsf.slot.log.SegmentBudget}. {@code RingSettings} configures a ring,
 * {@code Marks} records its progress, {@code Symbols} is the dictionary of its frames, {@code
 * SymbolCoverage} stores it, and {@code RingEnd} hands its segments to the slot. {@code
 * SegmentStorage} stores the segments: {@code MemoryStorage} here, files in {@code slot.files}.
 *
 * <p>This package does not parse frames. May depend on: {@code error}, {@code runtime}, and only
 * {@code DiskFullException} from {@code slot.io}.
 */
@org.questdbsf.Internal
package org.questdbsf.slot.log;
