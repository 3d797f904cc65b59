/**
 * Writes a stream's rows again after its ledger has reported a loss. Python's {@code Repair} is the
 * caller, and reads the source.
 *
 * <p>Reading order: {@link org.questdbsf.spark.losses.repair.StreamRepair} (the checks, and the
 * choice of a way); {@code LostBatches} (which micro-batches); {@code SourceFiles} and {@code
 * Variation} (how a second read differs from the first); {@code KeyRepair}; {@code IdRepair} (for
 * {@code exactly_once}) with {@code MissingRows} and {@code ChangedColumns}; {@code SavedLetters},
 * {@code Scratch}, {@code RepairSettings} and {@code RepairIo}.
 *
 * <p>{@link org.questdbsf.spark.losses.repair.SkippedFiles} with {@code FileLog} and {@code
 * SourceFolder} serves Python's {@code check_files}, which finds input that never reached the sink.
 *
 * <p>Must not depend on: lanes. All rows go through Spark's ordinary reads and writes.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.losses.repair;
