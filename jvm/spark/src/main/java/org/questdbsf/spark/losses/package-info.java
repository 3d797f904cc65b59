/**
 * Data-loss detection. The ledger beside a stream's checkpoint notices that committed rows are
 * gone. The ledger records which transactions hold the rows of which micro-batches, and in which
 * slots undelivered rows wait.
 *
 * <p>Terms, in addition to the {@linkplain org.questdbsf.spark shared terms}:
 *
 * <ul>
 *   <li>A <i>mark</i> is a transaction that QuestDB has acknowledged, as the ledger keeps it.
 *   <li>An <i>audit</i> asks the server by SQL whether it still has the marks. The engine's {@code
 *       OkAudit} is a different check.
 * </ul>
 *
 * <p>Reading order:
 *
 * <ul>
 *   <li>Read {@link org.questdbsf.spark.losses.StreamChecks} first. It takes {@code LedgerInput},
 *       runs three checks through {@code KeeperTasks}, and publishes {@code Findings}. {@code
 *       RunState} says how far the run has come.
 *   <li>{@code LedgerKeeper} is the check for lost transactions and slots. Its {@code Ledger} ties
 *       each {@link org.questdbsf.audit.Mark} to a {@code BatchStart}.
 *   <li>{@code ServerAudits} asks the servers for the marks, each through a {@link
 *       org.questdbsf.audit.LogAudit}. {@code AuditSchedule} times the audits with the help of
 *       {@code FailedAudits}.
 *   <li>{@code SlotSearch} compares each {@code SlotUse} of an earlier run with the {@code
 *       SeenSlots} of the executors.
 *   <li>{@code Alarms} holds an {@code Alarm} for each loss.
 *   <li>The other two checks: {@code SuspensionPoller} polls tables until they are resumed, and
 *       {@code RowIdCheck} warns when a batch of {@code exactly_once} comes back with other rows.
 *   <li>{@code RemovalCheck} warns when a repeated batch may bring back deleted rows. It alone runs
 *       on the stream's thread, and has a file of its own.
 *   <li>{@code RowIdOwners} rejects a copied checkpoint, before a run's first row IDs.
 *   <li>{@code LedgerSync} loads and saves the ledger. {@code LedgerFiles} stores it, {@code
 *       LedgerCopies} knows which copy is due, and {@code StorageRetries} times its retries.
 * </ul>
 *
 * <p>A simulation replaces {@code Scheduler}, {@code LedgerStorage} and {@code Audits}.
 *
 * <p>Threads: each run has a thread while there is work, and borrows the stream's thread while the
 * files fail. {@code KeeperTasks} lets one thread at a time touch the checks' state.
 *
 * <p>Must not depend on: Spark, or the driver's state.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.losses;
