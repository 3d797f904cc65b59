/**
 * The ways in which a staged write changes its target. Read {@link
 * org.questdbsf.staged.commit.StagingCommit} first, or {@code RangeDelete} for a DELETE. All work
 * with a {@code CommitContext}, under a {@code RangeLock}.
 *
 * <ul>
 *   <li>{@code Plan} chooses the way, and {@code OverwriteCommit} finds the facts for an overwrite.
 *   <li>By name: {@code TableCreation} gives the staging table a free name, and {@code
 *       TableOverwrite} replaces the whole table by a {@code TableSwap}.
 *   <li>In place: {@code RangeAppend} adds rows, by an {@code AppendInsert}. {@code RangeUpsert}
 *       and {@code RangeReplacement} change {@code LockedTimes}, the latter by {@code
 *       DropAndInsert} with its {@code Removal}. A {@code WriterWatch} notices other writers, takes
 *       a {@code LastLook} before a drop, and tells {@code OtherWriters}, which words the
 *       statement's warning.
 *   <li>{@code VersionUpsert} adds the rows whose stored rows have no higher version.
 *   <li>{@code MergeCommit} checks the rows of a MERGE or an UPDATE for its {@code MergeUpsert}, or
 *       for its {@code MergeRewrite} if it deletes rows.
 *   <li>Rows that share a partition: {@code Rewrite} finds such partitions, and {@code
 *       PartitionRewrite} inserts their {@code Survivors} again after a {@code QuietPeriod}, whose
 *       length follows the {@code CommitRhythm}.
 *   <li>A {@code BatchRun} takes a DELETE or a scattered overwrite through its batches.
 * </ul>
 */
@org.questdbsf.Internal
package org.questdbsf.staged.commit;
