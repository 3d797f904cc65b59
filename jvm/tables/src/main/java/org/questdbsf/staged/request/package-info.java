/**
 * What a staged write is asked to do. Read {@link org.questdbsf.staged.request.StagedRequest}
 * first.
 *
 * <ul>
 *   <li>{@code TargetTable} is the target, and {@code StagingTables} names the temporary tables.
 *   <li>{@code Replaced} with {@code DynamicMode} says which old rows go. {@code DayRules} rejects
 *       the write if the user may have meant other rows.
 *   <li>{@code LostUpdateCheck} guards rows that the write has read, with a {@code ReadMark}.
 *   <li>A {@code RowMerge} is what a MERGE or an UPDATE has computed from its {@code MergeReads}. A
 *       {@code BeforeImage} has a hash of each row that it may match.
 *   <li>An {@code Obstacle} is a reason why the write cannot go on.
 * </ul>
 */
@org.questdbsf.Internal
package org.questdbsf.staged.request;
