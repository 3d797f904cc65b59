/**
 * How materialized and live views follow a statement. The package {@code views} defines their
 * terms.
 *
 * <p>{@link org.questdbsf.staged.refresh.Views} takes a {@link
 * org.questdbsf.staged.refresh.BaseChange}, which the {@code RefreshRules} reject if a view cannot
 * follow it. After the change, a {@code RefreshPass} gives each view its {@code ViewRefresh}, and
 * checks the result for {@code RangeErrors} and {@code KeptRows}.
 *
 * <p>{@code ViewHistory} with {@code ViewBuckets} finds rows that a refresh would erase. A {@code
 * ViewComparison} gives the evidence. The {@link org.questdbsf.staged.refresh.LiveViewRules} say
 * which changes a live view follows by itself.
 *
 * <p>May depend on: {@code staged.server}, and what that may depend on.
 */
@org.questdbsf.Internal
package org.questdbsf.staged.refresh;
