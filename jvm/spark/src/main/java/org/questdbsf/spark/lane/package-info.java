/**
 * The executor's side: senders of the engine, lent to one task at a time.
 *
 * <p>Reading order:
 *
 * <ol>
 *   <li>A task borrows a {@link org.questdbsf.spark.write.lane.Lane} through {@code TaskLanes}, and
 *       writes through {@code TaskRows}. {@code LaneTables} has the lane's blocks, with the help of
 *       {@code TableLookups}, {@code CastOwners} and {@code DeclaredColumns}. {@code FrameRows}
 *       knows which rows are in which frame, and {@code TaskTextColumns} which became text. {@code
 *       LateRules} rejects what the driver could not check.
 *   <li>Pools: {@link org.questdbsf.spark.write.pool.LanePools} has all state of an executor. A
 *       {@code LanePool} lends the lanes that its {@code LaneOpener} opens, which connect within
 *       the {@code ConnectionBudgets} and buffer within the {@code SegmentBudgets}. {@code
 *       PoolUpkeep} closes what is unused.
 *   <li>Slots without a lane: each {@code Adopter} of the {@code Adopters} sends such slots and
 *       keeps {@code AdopterRecords}. {@code SlotWatch} accounts for their rows, and {@code
 *       StrandedSlots} explains those that nobody sends. {@code EmptySlots} cleans up, and {@code
 *       AfterStop} releases the slots of a stopped application. {@code DiskId} and {@code
 *       SlotTargets} identify a slot's disk and servers.
 *   <li>The order of batches: {@code OrderKeepers} has an {@code OrderKeeper} for each writer,
 *       which works through an {@code OrderWorker} and asks {@code SlotSenderJudge} who will send a
 *       slot. {@code UpdateModeGuard} refuses updates that older rows on disk could overwrite.
 *   <li>Reports: {@code MeteredPool} measures a pool with a {@code PoolHistory}, a {@code
 *       PoolHealth} and an {@code EventQueue}. {@code ReportedPools} lists the pools and has their
 *       totals. {@code Reporter} builds a run's report from its {@code CounterSeries} with a {@code
 *       SnapshotReader}, and {@code ReportPublisher} sends reports between commits.
 *   <li>Dead letters: {@code RowDeadLetters} and {@code FrameDeadLetters} save dropped rows within
 *       the {@code LetterLimit}.
 * </ol>
 *
 * <p>The classes form no cycle: a lower class calls back through an interface of its own.
 *
 * <p>Threads: tasks wait interruptibly and touch no file of a slot; {@code Housekeeper} has the
 * threads: one for quick work, and one for each lane while it is opened or closed.
 *
 * <p>Must not depend on: driver state (a session, a query's state, handlers).
 */
@org.questdbsf.Internal
package org.questdbsf.spark.lane;
