/**
 * The API for rows. Read {@link org.questdbsf.sender.Sender} and {@link
 * org.questdbsf.sender.SenderBuilder} first (a {@code Delivery} with rows on top, and the adopter
 * that {@code drain_orphans} enables), then the classes that write rows to its {@code Outbox}:
 * {@link org.questdbsf.sender.Row}, {@code RowWriter}, {@code FilledBlocks}, {@code
 * FramePublisher}, {@code PlainTables} (registers tables for checking), {@code RowValidator}
 * (rejects rows that do not fit their table), {@code PlainValues} (rejects rows that would invent
 * or erase a value, also one of the {@code OwnValues} in its {@code RecentRows}), {@code
 * DateColumns}. {@code PackedRows} takes the rows of Python, and {@code CellRows} with {@code
 * MixedColumns} lets their types vary. {@link org.questdbsf.sender.BuildInfo} reports the running
 * version.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list). Must not depend on:
 * the ring, {@code arrow}, Spark.
 */
@org.questdbsf.Internal
package org.questdbsf.sender;
