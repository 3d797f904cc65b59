/**
 * Exactly-once appends to tables without deduplication keys. Tasks do not write to the table. The
 * driver commits all their rows together, and marker rows record that it has.
 *
 * <p>Read {@link org.questdbsf.exact.ExactAppend} first. It takes the {@code HeldRows} of a write,
 * in one {@code Part} for each table. Small writes go through the send loop, between two {@code
 * Marker}s in the {@code MarkerTables}. A larger one is cut into {@code HeldGroups}, which wait on
 * the server as {@code OpenGroups} until their {@code GroupCommit}. What does not fit those becomes
 * {@code StagedRows}, which a {@code StagedInsert} copies; see {@code staged.insert}.
 *
 * <p>If a write may be stored already, {@code Outcomes} finds out what has become of each attempt,
 * and {@code Repeats} decides whether one of them is this write. It knows the write by its {@code
 * AppendKey}, and shares a {@code BatchHistory} with the other writes of a micro-batch. {@code
 * StoredRows} tells it whether a marker's rows are gone, by the queries of {@code RowMatches}. What
 * neither can decide is left to the user, through {@code Alerts}.
 *
 * <p>{@code SplitTransaction} looks for rows that an attempt without a commit has left in a renamed
 * table. {@code Durability} waits for the disk, and {@code TemporaryTables} drops what dead writes
 * leave.
 *
 * <p>{@code VersionAppend} commits the held rows of a write with {@code version_column}.
 *
 * <p>Must not depend on: Spark.
 */
@org.questdbsf.Internal
package org.questdbsf.exact;
