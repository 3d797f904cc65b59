/**
 * The SQL by which writes and statements ask one server about a table's rows.
 *
 * <ul>
 *   <li>{@link org.questdbsf.server.StagingSql} runs the statements, and {@code LogFloors} keeps
 *       them from tables that a crash has put back. {@code RowCounts} counts rows, and {@code
 *       Checksums} sums their values.
 *   <li>{@code TimeRanges} is a set of times, which {@code Partitions} maps to whole partitions. A
 *       {@code RowSet} narrows it by a {@code RowFilter}.
 *   <li>{@code LostInsert} tells what is known of a statement whose answer is lost.
 * </ul>
 *
 * <p>May depend on: {@code filter}, {@code metadata}, {@code net}, {@code net.sql}, {@code qwp},
 * {@code error}, {@code runtime}, {@code sqltext}, {@code views}.
 */
@org.questdbsf.Internal
package org.questdbsf.server;
