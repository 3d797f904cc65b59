/**
 * A table as a staged write sees it on its server. Nothing here knows the steps of a write.
 *
 * <ul>
 *   <li>{@link org.questdbsf.staged.server.StagingSql} runs the statements, and {@code LogFloors}
 *       keeps the statements from tables that a crash has put back. {@code RowCounts} counts rows.
 *   <li>{@code TimeRanges} is a set of times, which {@code Partitions} maps to whole partitions. A
 *       {@code RowSet} narrows it by a {@code RowFilter}. {@code ParquetFormat} converts partitions
 *       back.
 *   <li>{@code Checksums}, {@code RowSample} and {@code LogWindow} tell what has happened to rows
 *       while other writers, such as a live feed, go on. {@code LogWindow} reads the {@code
 *       WindowEvidence}, and {@code WindowVerdict} judges it without any SQL. A {@code WalMark}
 *       shows what kind of transactions a table has had.
 * </ul>
 *
 * <p>May depend on: {@code metadata}, {@code net}, {@code net.sql}, {@code qwp}, {@code error},
 * {@code runtime}, {@code sqltext}, {@code views}.
 */
@org.questdbsf.Internal
package org.questdbsf.staged.server;
