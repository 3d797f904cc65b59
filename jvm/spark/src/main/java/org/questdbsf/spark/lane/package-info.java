/**
 * The executor's side: senders of the engine, lent to one task at a time.
 *
 * <p>Reading order: {@link org.questdbsf.spark.lane.TaskLanes} (a task's use of its pool) and
 * {@link org.questdbsf.spark.lane.TaskRows} (writes its rows to a lane) with {@code FrameRows}
 * (which rows are in which frame); {@link org.questdbsf.spark.lane.LanePools} (all state of an
 * executor), {@code LanePool}, {@link org.questdbsf.spark.lane.Lane}; {@code LaneOpener} with
 * {@code ConnectionBudgets}; {@code UpdateModeGuard}; {@code Adopter} (orphaned slots), {@code
 * Adopters}, {@code SlotWatch} (what else waits in {@code sf_dir}), {@code EmptySlots} and {@code
 * DiskId}. Reporting: {@code MeteredPool} with {@code PoolHistory} and {@code EventQueue}; {@link
 * org.questdbsf.spark.lane.Reporter} for the driver. Dead letters: {@link
 * org.questdbsf.spark.lane.RowDeadLetters} and {@code FrameDeadLetters}, within the {@link
 * org.questdbsf.spark.lane.LetterLimit}.
 *
 * <p>The classes form no cycle: a lower one calls back through an interface of its own.
 *
 * <p>Threads: tasks wait interruptibly and touch no file of a slot; {@code Housekeeper} has the
 * threads: one for quick work, and one for each lane while it is opened or closed.
 *
 * <p>Must not depend on: driver state (a session, a query's state, handlers).
 */
@org.questdbsf.Internal
package org.questdbsf.spark.lane;
