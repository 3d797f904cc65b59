/**
 * All that the driver knows of its queries, and the rules that judge them.
 *
 * <p>Reading order: {@link org.questdbsf.spark.state.DriverState} (the events and the eviction);
 * {@code QueryState} (a query as its user knows it) with its {@code WriteState}s, {@code
 * Destination}s and {@code StreamState}; {@code SlotTable} (rows on disk); {@code ServerTroubles}
 * (what all writes know of their servers); {@code HealthRules} (the verdict) with the words of
 * {@code Advice}; {@code QuerySnapshot} (what every surface shows) and {@code Visibility} (what
 * {@code await_visible} waits for) with its {@code DropRules}. {@code WriterOrders} orders batches.
 *
 * <p>Threads: one thread applies all events. Other threads hold a {@code WriteState} or a {@code
 * QueryState} only as a handle, and can call none of its methods.
 *
 * <p>Must not depend on: Spark, locks, threads, clocks, files or servers.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.state;
