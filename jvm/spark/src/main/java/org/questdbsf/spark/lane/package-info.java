/**
 * The executor's side: senders of the engine, lent to one task at a time.
 *
 * <p>Reading order: {@link org.questdbsf.spark.lane.TaskRows} (writes a task's rows to a lane) with
 * {@code FrameRows} (which rows are in which frame); {@link org.questdbsf.spark.lane.LanePools},
 * {@link org.questdbsf.spark.lane.LanePool}, {@link org.questdbsf.spark.lane.Lane}; {@code
 * LaneOpener}; {@code Adopter} (orphaned slots). Reporting: {@link
 * org.questdbsf.spark.lane.TaskMetrics}, {@link org.questdbsf.spark.lane.LaneTelemetry}, {@link
 * org.questdbsf.spark.lane.TelemetryPublisher}, and {@code CounterDeltas}, so that each increment
 * is reported once. Dead letters: {@link org.questdbsf.spark.lane.RowDeadLetters} and {@code
 * DeadLetterFile}.
 *
 * <p>Per-JVM state is in {@code ExecutorJvm}.
 *
 * <p>Threads: tasks wait interruptibly and touch no file of a slot; {@code Housekeeper} has the
 * threads: one for quick work, and one for each lane while it is opened or closed.
 *
 * <p>Must not depend on: driver state (a session, a query's ledger, handlers).
 */
@org.questdbsf.Internal
package org.questdbsf.spark.lane;
