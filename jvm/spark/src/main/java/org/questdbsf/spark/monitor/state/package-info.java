/**
 * All that the driver knows of its queries, and the rules that judge them.
 *
 * <p>Terms, in addition to the {@linkplain org.questdbsf.spark shared terms}:
 *
 * <ul>
 *   <li>A <i>query</i> is a batch write, or one run of a stream. A stream has one write if it uses
 *       the sink, and many if it uses {@code foreachBatch}.
 *   <li>Writes with equal settings share a <i>group of lanes</i>, which outlives the query.
 *   <li>A <i>destination</i> is one place that a query writes to. The query has one for each group
 *       of lanes that it uses.
 *   <li>A query's <i>own</i> slots are all but the stranded slots of other writers.
 *   <li>An <i>expired</i> row was dropped as too old for the table's TTL, and a <i>bad</i> row for
 *       any other reason.
 *   <li>To <i>excuse</i> drops is to take them out of the totals, so that they fail no later wait.
 * </ul>
 *
 * <p>Reading order:
 *
 * <ol>
 *   <li>Updates: {@link org.questdbsf.spark.monitor.state.DriverState} applies each update at a
 *       {@code Moment}. {@code ReportMerger} takes the executors' reports, and {@code LatestEvents}
 *       keeps what was announced.
 *   <li>Queries: {@code QueryTable} holds and evicts each {@code QueryState}, which is a query as
 *       its user knows it. A write has a {@code WriteSpec} and a {@code WriteState}. A {@code
 *       Destination} is a query's use of a {@code LaneGroup}, with an {@code ExecutorLink} for each
 *       executor. A stream also has a {@code StreamState} with its {@code LastWrites}, {@code
 *       StreamSurveys} and {@code LedgerFeed}. {@code UnregisteredWrites} records the writes
 *       without tasks, and a {@code WriteFailure} says what a failed write has done to its table.
 *   <li>What queries share: {@code SlotTable} knows the rows on disk, in the terms of {@code
 *       store.driver}, and {@code ServerTroubles} knows which servers are away.
 *   <li>Verdicts: {@code QueryHealth} judges a query in the words of {@code Advice}, with the help
 *       of {@code ConnectionRules}. {@code DropRules} judges the dropped rows that {@code
 *       QueryDrops} and {@code DestinationDrops} count, as {@code DropTotals} and a {@code
 *       DropShare}.
 *   <li>Results: {@code QuerySnapshot}, with its {@code QueryMetrics}, is what every display shows,
 *       and {@code HealthAnnouncer} tells of each change. {@code OutageErrors} reports the outages
 *       that end writes. {@code Visibility} and {@code WrittenTables} say what the {@code
 *       await_visible} of a {@code Caller} waits for, and {@code WaitRules} says when it fails.
 *       {@code Confirmation} and {@code EvictedTables} remember what it has yet to see.
 *   <li>The order of batches: {@code WriterOrders} has a {@code WriterOrder} for each writer.
 * </ol>
 *
 * <p>Threads: one thread applies all updates. Other threads hold a {@code WriteState} or a {@code
 * QueryState} only as a handle, and can call none of its methods.
 *
 * <p>Must not depend on: Spark, locks, threads, clocks, files or servers.
 */
@org.questdbsf.Internal
package org.questdbsf.spark.monitor.state;
