/**
 * Encodes rows as QWP messages.
 *
 * <p>Read in this order: {@link org.questdbsf.qwp.encode.TableBlock} buffers the rows of a table in
 * one {@link org.questdbsf.qwp.encode.ColumnBuffer} per column. {@code ColumnRows} tracks which
 * rows have a value. A {@code ColumnStore}, with one subclass per family of types, holds one cell
 * per row in wire format, so one copy writes a range without nulls. {@link
 * org.questdbsf.qwp.encode.SymbolDictionary} assigns symbol ids, and {@code TableBlock.moveTo}
 * remaps them when the dictionary changes. {@link org.questdbsf.qwp.encode.MessageEncoder} builds
 * the message; {@link org.questdbsf.qwp.encode.RowSize} measures a one-row message. {@link
 * org.questdbsf.qwp.encode.BulkColumn} fills a column from columnar memory ({@code Source…})
 * instead of value by value, and {@code ReservedValues} checks those values by the rules of a
 * single put. {@link org.questdbsf.qwp.encode.PackedColumns} fills columns from runs of packed
 * rows. {@link org.questdbsf.qwp.encode.CellHash} hashes buffered values.
 *
 * <p>No disk, no network, no threads. May depend on: {@code qwp}, {@code error}. Must not depend
 * on: {@code qwp.decode}.
 */
@org.questdbsf.Internal
package org.questdbsf.qwp.encode;
