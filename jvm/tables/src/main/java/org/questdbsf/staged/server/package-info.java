/**
 * A table as a staged write sees it on its server. Nothing here knows the steps of a write.
 *
 * <ul>
 *   <li>{@link org.questdbsf.staged.server.StagingSql} runs the statements, and {@code LogFloors}
 *       keeps the statements from tables that a crash has put back.
 *   <li>{@code TimeRanges} is a set of times, which {@code Partitions} maps to whole partitions. A
 *       {@code RowSet} narrows it by a {@code RowFilter}. {@code ParquetFormat} converts partitions
 *       back.
 *   <li>{@code Checksums}, {@code RowSample} and {@code LogWindow} tell what has happened to rows
 *       while other writers, such as a live feed, go on. {@code LogWindow} reads the {@code
 *       WindowEvidence}, and {@code WindowVerdict} judges it without any SQL. A {@code WalMark}
 *       shows what kind of transactions a table has had.
 *   <li>{@code Views} lets each {@code MaterializedView} follow a write, in a {@code RefreshPass}.
 *       That gives it the {@code ViewRefresh} which the {@code RefreshRules} allow, and checks the
 *       result for {@code RangeErrors} and {@code KeptRows}. {@code ViewHistory} with {@code
 *       ViewBuckets} finds rows that a refresh would erase, and {@code SavedHistory} keeps the rows
 *       that a DELETE takes from a view. {@code JoinedTables} finds the rows that depend on expired
 *       rows of another table, and {@code JoinedViewCopy} keeps those. A {@code ViewComparison}
 *       gives the evidence. {@code ViewForecast} warns before the change. The package {@code views}
 *       defines their terms.
 * </ul>
 *
 * <p>May depend on: {@code metadata}, {@code net}, {@code net.sql}, {@code qwp}, {@code error},
 * {@code runtime}, {@code sqltext}, {@code views}.
 */
@org.questdbsf.Internal
package org.questdbsf.staged.server;
