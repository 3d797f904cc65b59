/**
 * What reads, statements, streams and staged writes know of materialized and live views. {@link
 * org.questdbsf.views.MaterializedView} defines the terms.
 *
 * <ul>
 *   <li>{@link org.questdbsf.views.ViewList} has a server's views and their chains, from a {@code
 *       ViewListing}. {@code BucketLength} parses a view's query. {@code KnownViews} remembers the
 *       last list.
 *   <li>{@link org.questdbsf.views.CatchUp} is the rule for visibility: it waits for tables and
 *       views, and returns a {@code Lag} for each that stays behind. A read fails with it, and
 *       {@code LenientWait} warns. {@code RequestedRefresh} waits for a user's REFRESH.
 *   <li>{@code ViewStops} finds the views that a statement has stopped, and {@code ViewWatch} those
 *       that do not follow a stream or an append. A {@code Horizon} says which rows are too old for
 *       a view, from a {@code Retention}. {@code ViewFaults} and {@code ViewRestart} word the
 *       warnings. {@code ShortTtl} rejects a TTL that is too short for a view.
 * </ul>
 *
 * <p>Must not depend on: reads, statements or staged writes.
 */
@org.questdbsf.Internal
package org.questdbsf.views;
