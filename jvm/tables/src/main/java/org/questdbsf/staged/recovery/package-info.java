/**
 * The work that dead staged writes have left. Read {@link org.questdbsf.staged.recovery.Leftovers}
 * first.
 *
 * <ul>
 *   <li>{@code Leftovers} finds their tables. A {@code Takeover} finishes their work, with a {@code
 *       SurvivorRecovery} if they were rewriting partitions.
 *   <li>{@code SwapRecovery} gives a table its name back.
 *   <li>{@code UnfinishedRewrite} tells readers that rows may be missing.
 * </ul>
 */
@org.questdbsf.Internal
package org.questdbsf.staged.recovery;
