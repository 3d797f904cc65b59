package org.questdbsf.spark.losses.repair;

import static org.apache.spark.sql.functions.expr;

import java.util.List;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;

/**
 * Finds the columns that a repair has not computed as the stream did, by comparing its rows with
 * the surviving rows. {@link Variation} cannot see these, because they are the same in each run of
 * the repair's query. Two kinds of evidence count:
 *
 * <ul>
 *   <li>The column has other values at a timestamp that has lost no row, as after a change in a
 *       joined table.
 *   <li>All given rows have one value in the column, and a surviving row has another, as with the
 *       batch number of {@code foreachBatch}. Such a column cannot tell the given rows apart.
 * </ul>
 *
 * <p>Any other difference at a partly lost timestamp is no evidence, because the rows that differ
 * may be different rows.
 */
final class ChangedColumns {
  private ChangedColumns() {}

  /**
   * Runs one query. All three DataFrames have the {@code _sf_high} of {@link MissingRows}.
   *
   * @param times the times of the given rows, with {@code _sf_complete} for those that lack no row
   */
  static List<String> find(
      List<String> columns, Dataset<Row> given, Dataset<Row> survivors, Dataset<Row> times) {
    return cells(given, columns, 1)
        .union(cells(survivors, columns, -1))
        .join(times, "_sf_high")
        .groupBy("_sf_high", "pos")
        .agg(
            expr("any(_sf_complete) AND sum(side * CAST(col AS DECIMAL(20, 0))) != 0 differs"),
            expr("min(if(side = 1, col, NULL)) least_given"),
            expr("max(if(side = 1, col, NULL)) greatest_given"),
            expr("min(col) least_of_all"),
            expr("max(col) greatest_of_all"))
        .groupBy("pos")
        .agg(
            expr("any(differs) differs"),
            expr("min(least_given) = max(greatest_given) given_are_equal"),
            expr("min(least_of_all) = max(greatest_of_all) all_are_equal"))
        .where("differs OR (given_are_equal AND NOT all_are_equal)")
        .collectAsList()
        .stream()
        .map(row -> columns.get(row.getInt(0)))
        .sorted()
        .toList();
  }

  /** A row for each value, with its column's index in {@code pos} and its hash in {@code col}. */
  private static Dataset<Row> cells(Dataset<Row> rows, List<String> columns, int side) {
    Column[] hashes =
        columns.stream().map(column -> MissingRows.hash(List.of(column))).toArray(Column[]::new);
    return rows.select(
        expr("_sf_high"),
        functions.lit(side).as("side"),
        functions.posexplode(functions.array(hashes)));
  }
}
