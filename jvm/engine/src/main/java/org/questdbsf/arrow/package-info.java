/**
 * Converts tables in Arrow's memory layout to frames. Python's {@code questdb_sf.sender} passes the
 * buffers of an Arrow table here unchanged. No Arrow library is needed, because the layout is a
 * public format (Arrow columnar format, section on physical layout).
 *
 * <p>In reading order: {@link org.questdbsf.arrow.ArrowWriter} belongs to a sender and keeps one
 * block per table; {@link org.questdbsf.arrow.ArrowBatch} takes the buffers of each column, splits
 * the rows into frames, has {@link org.questdbsf.qwp.encode.BulkColumn} fill the block, and
 * publishes it. A column with a {@link org.questdbsf.arrow.Conversion} is instead read value by
 * value, by {@link org.questdbsf.arrow.ArrowValues} and {@link org.questdbsf.arrow.ArrowNumbers},
 * and checked by {@link org.questdbsf.convert.ColumnConverter}.
 *
 * <p>May depend on: the packages below it ({@code PackagesTest} has the list). Nothing in the
 * engine depends on it.
 */
@org.questdbsf.Internal
package org.questdbsf.arrow;
