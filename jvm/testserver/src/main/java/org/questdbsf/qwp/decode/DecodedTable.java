package org.questdbsf.qwp.decode;

import java.util.List;

/**
 * The decoded rows of one table.
 *
 * @param name the table name
 * @param rows the row count
 * @param columns the columns in message order; the designated timestamp has an empty name
 */
public record DecodedTable(String name, int rows, List<DecodedColumn> columns) {}
