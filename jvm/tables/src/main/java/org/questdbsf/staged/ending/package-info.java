/**
 * The end of a staged write. Read {@link org.questdbsf.staged.ending.Ending} first.
 *
 * <ul>
 *   <li>Each change returns an {@code Outcome} with a {@code TargetState}, and an {@code
 *       InterruptHold} lets it get that far.
 *   <li>From the outcome, {@code Ending} derives the {@code StagedFailure}, and which tables the
 *       {@code Cleanup} drops.
 *   <li>{@code Rollback} drops the empty table of a failed statement.
 * </ul>
 */
@org.questdbsf.Internal
package org.questdbsf.staged.ending;
