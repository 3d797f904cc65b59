/**
 * The work that dead staged writes have left. Read {@link org.questdbsf.staged.recovery.Leftovers}
 * first.
 *
 * <ul>
 *   <li>{@code Leftovers} finds their tables. A {@code Takeover} finishes their work, with a {@code
 *       SurvivorRecovery} if they were rewriting partitions.
 *   <li>{@code KeptClaims} has the claims that stay after a takeover, and a {@code RerunCheck}
 *       compares an append with them. A {@code Sweep} drops what nobody needs.
 *   <li>A {@code SurvivorRecovery} maps the {@code StagedColumns}, and acts on a {@code
 *       RowComparison} and on {@code EdgeRows}.
 *   <li>What it cannot restore is a {@code Gap}, whose messages show a {@code RestoreStatement}.
 *       {@code Gaps} decides whether a write fails or warns.
 *   <li>{@code SwapRecovery} gives a table its name back.
 *   <li>{@code UnfinishedRewrite} tells streams and appends that rows may be missing, and a {@code
 *       RewriteWatch} keeps reads out of such a gap.
 * </ul>
 */
@org.questdbsf.Internal
package org.questdbsf.staged.recovery;
