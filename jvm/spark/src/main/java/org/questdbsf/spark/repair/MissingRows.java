package org.questdbsf.spark.repair;

import static org.apache.spark.sql.functions.expr;

import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.questdbsf.admission.TableSpec;

/**
 * Finds what a table lacks of a stream's micro-batches, and gives those rows ids.
 *
 * <p>The old ids cannot be computed again, because Spark forgets where old micro-batches ended.
 * Values cannot be compared either, because a column may be random. But the high half of an id
 * stands for the stream and the time, and the low half names the micro-batch. So the survivors of
 * each time can be counted, apart from the rows of other batches and other writers.
 *
 * <p>A time with all its rows is left alone. The rows of any other time take the ids of its
 * survivors, and new ids when those run out. A new id has the last micro-batch and a position from
 * 2^31 on, so the next repair counts it, and no dead letter of the stream has it.
 *
 * <p>With {@code json_column}, a high half stands for one position in equal messages. Such rows
 * have one time, and are counted as the rows of a time are.
 */
final class MissingRows {
  private static final String HIGH = "substr(sf_row_id, 1, 18)";
  private static final String BATCH =
      "bigint(conv(replace(substr(sf_row_id, 20, 9), '-', ''), 16, 10))";
  private static final String POSITION = "bigint(conv(substr(sf_row_id, 29), 16, 10))";
  private static final String RANK = "row_number() OVER (PARTITION BY _sf_high ORDER BY sf_row_id)";
  private static final String PARTLY_LOST = "_sf_kept < _sf_wanted";
  private static final String WHOLLY_LOST = "_sf_kept IS NULL";

  /** How many times are in each state. */
  record Times(long withSurplus, long partlyLost, long whollyLost) {}

  private final Dataset<Row> wanted;
  private final Dataset<Row> survivors;
  private final Dataset<Row> counts;
  private final long last;

  /**
   * Runs no query yet.
   *
   * @param rows all rows of the micro-batches, with distinct ids that have the stream's high halves
   * @param stored the table's rows of those times
   */
  MissingRows(Dataset<Row> rows, Dataset<Row> stored, long first, long last) {
    this.last = last;
    this.wanted = rows.withColumn("_sf_high", expr(HIGH));
    this.survivors =
        stored.where(expr(BATCH).between(first, last)).selectExpr("sf_row_id", HIGH + " _sf_high");
    Dataset<Row> kept =
        survivors
            .groupBy("_sf_high")
            .agg(expr("count(*) _sf_kept"), expr("max(" + POSITION + ") _sf_position"));
    this.counts =
        wanted.groupBy("_sf_high").agg(expr("count(*) _sf_wanted")).join(kept, "_sf_high", "left");
  }

  Times times() {
    Row found =
        counts
            .selectExpr(
                "count_if(_sf_kept > _sf_wanted)",
                "count_if(" + PARTLY_LOST + ")",
                "count_if(" + WHOLLY_LOST + ")")
            .first();
    return new Times(found.getLong(0), found.getLong(1), found.getLong(2));
  }

  /** A row may take the id of another survivor than its own, so these need one transaction. */
  Dataset<Row> ofPartlyLostTimes() {
    Dataset<Row> ids = survivors.selectExpr("_sf_high", RANK + " _sf_rank", "sf_row_id _sf_old");
    return identified(
        ranked(PARTLY_LOST).join(ids, new String[] {"_sf_high", "_sf_rank"}, "left"),
        "coalesce(_sf_old, " + newId() + ")");
  }

  Dataset<Row> ofWhollyLostTimes() {
    return identified(ranked(WHOLLY_LOST), newId());
  }

  private Dataset<Row> ranked(String state) {
    return wanted.join(counts.where(state), "_sf_high").withColumn("_sf_rank", expr(RANK));
  }

  private String newId() {
    return "format_string('%%s-%04x-%04x%%08x', _sf_high, greatest(_sf_position, %s) + _sf_rank)"
        .formatted(last >>> Short.SIZE, last & 0xFFFF, Integer.MAX_VALUE);
  }

  private static Dataset<Row> identified(Dataset<Row> rows, String id) {
    return rows.withColumn(TableSpec.ROW_ID, expr(id))
        .drop("_sf_high", "_sf_rank", "_sf_old", "_sf_kept", "_sf_wanted", "_sf_position");
  }
}
