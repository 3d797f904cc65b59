/**
 * Store-and-forward on an executor: the logs in {@code sf_dir}, and the rows that wait there
 * without a lane. The files are in {@code org.questdbsf.slot}, and the driver's part is in {@code
 * store.driver}.
 *
 * <p>{@link org.questdbsf.spark.store.SlotLogs} gives each pool a {@code DiskLog}, which reports
 * its {@code SlotBacklog}. {@code DiskId} and {@code SlotTargets} identify a slot's disk and
 * servers.
 *
 * <p>Each {@code Adopter} of the {@code Adopters} sends slots without a lane, and keeps {@code
 * AdopterRecords}. {@code SlotWatch} accounts for their rows, and {@code StrandedSlots} explains
 * those that nobody sends. {@code AddressHandover} follows a stream to a new address, {@code
 * EmptySlots} cleans up, and {@code AfterStop} releases the slots of a stopped application.
 *
 * <p>{@code OrderKeepers} has an {@code OrderKeeper} for each writer, which keeps its batches in
 * order. It works through an {@code OrderWorker}, and asks {@code SlotSenderJudge} who will send a
 * slot. {@code UpdateModeGuard} rejects updates that older rows on disk could overwrite.
 *
 * <p>Must not depend on: the driver's state.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.store;
