/**
 * A lane: a sender of the engine, which is lent to one task at a time.
 *
 * <p>A task writes to its {@link org.questdbsf.spark.write.lane.Lane} through {@code TaskRows}.
 * {@code LaneTables} has the lane's blocks, with the help of {@code TableLookups}, {@code
 * CastOwners} and {@code DeclaredColumns}. {@code ErasureGuard} compares a stream's keys with
 * stored values. {@code LateRules} rejects what the driver could not check. By default, {@code
 * HeldOutput} keeps the task's frames for the driver, or passes them to a {@code StagingWriter}.
 *
 * <p>A {@code LanePool} lends the lanes that its {@code LaneOpener} opens within the {@code
 * ConnectionBudgets}. A {@code LaneLog} completes each {@code LaneDraft}: the {@code MemoryLog}, or
 * that of {@code store}, which also has a {@code Backlog}.
 *
 * <p>The classes form no cycle: a lower class calls back through an interface of its own. Tasks
 * wait interruptibly and touch no file of a slot; {@code Housekeeper} has the threads.
 *
 * <p>Must not depend on: the driver's state.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.write.lane;
