/**
 * The log of frames between one producer and one consumer, in memory or in segments on disk.
 *
 * <p>Read in this order: {@link org.questdbsf.slot.log.SegmentFormat} (bytes), {@link
 * org.questdbsf.slot.log.SegmentRing} (append, read, acknowledge) with {@code RingState}, {@code
 * RingReader} and {@code RingMaintenance}, {@code Segment} (where a frame is copied in and out),
 * {@link org.questdbsf.slot.log.SegmentKeeper} (the thread that does the slow work), {@link
 * org.questdbsf.slot.log.SegmentBudget}. {@code RingSettings} and {@code Durability} configure a
 * ring, {@code Marks} records its progress, {@code RingEnd} is what it leaves to its slot, and
 * {@code StallReport} says why a producer waits. {@code SegmentStorage} is where segments live:
 * {@code MemoryStorage} here, files in {@code slot.files}.
 *
 * <p>It does not look into frames. May depend on: {@code error}, {@code runtime}, and of {@code
 * slot.io} only the exception that says that the disk is full.
 */
package org.questdbsf.slot.log;
