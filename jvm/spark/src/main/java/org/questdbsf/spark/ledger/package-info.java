/**
 * The ledger beside a stream's checkpoint, which notices that committed rows are gone. It records
 * which transactions hold the rows of which micro-batches, and in which slots the others wait.
 *
 * <p>Reading order: {@link org.questdbsf.spark.ledger.LedgerKeeper} (when to do what) with {@code
 * KeeperTasks}; {@code Ledger} (the entries) with {@link org.questdbsf.audit.Mark} and {@link
 * org.questdbsf.spark.ledger.BatchStart}; {@code ServerAudits} (when and whom to ask) with {@link
 * org.questdbsf.audit.LogAudit} (whether one server still has the marks); {@code UnfoundSlots} with
 * {@link org.questdbsf.spark.ledger.SlotUse} (the same for {@code sf_dir}); {@code Alarms}, each an
 * {@code Alarm}; {@code RowIdCheck}; {@code LedgerFiles} with {@code StorageRetries}. A simulation
 * replaces {@code Scheduler}, {@code LedgerStorage} and {@code Audits}.
 *
 * <p>Threads: each keeper has one while it has work, and borrows the stream's thread while the
 * files fail. {@code KeeperTasks} lets one thread at a time touch the rest.
 *
 * <p>Must not depend on: Spark, or the driver's state.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.ledger;
