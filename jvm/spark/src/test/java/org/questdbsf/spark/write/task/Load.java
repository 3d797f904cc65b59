package org.questdbsf.spark.write.task;

import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.LongStream;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;

/**
 * Four rows of one shop on two days, as a job computes them. Each run gives them another load time
 * and another float.
 *
 * @param day the first of the two, counted from 1970
 * @param amount the first row's; the others count up
 */
record Load(String shop, long day, long amount) {
  static final long DAY = 86_400_000_000L;
  static final int ROWS = 4;
  static final String COLUMNS =
      "(ts TIMESTAMP, who SYMBOL, item LONG, v LONG, mean DOUBLE, loaded LONG) TIMESTAMP(ts)"
          + " PARTITION BY DAY WAL";

  private static final StructType SCHEMA =
      StructType.fromDDL("ts TIMESTAMP, who STRING, item LONG, v LONG, mean DOUBLE, loaded LONG");

  /** Runs the task of a write. */
  ExactWrite into(ExactWrite.Target target) throws IOException, InterruptedException {
    return into(target, ThreadLocalRandom.current().nextLong(1L << 50), "loaded");
  }

  /**
   * The same with a given load time and float.
   *
   * @param varying the columns that the plan shows to come from the clock
   */
  ExactWrite into(ExactWrite.Target target, long run, String... varying)
      throws IOException, InterruptedException {
    List<InternalRow> rows =
        LongStream.range(0, ROWS)
            .mapToObj(n ->
                (InternalRow)
                    new GenericInternalRow(
                        new Object[] {
                          day * DAY + n * DAY / 2,
                          UTF8String.fromString(shop),
                          n,
                          amount + n,
                          run / 3.0,
                          run
                        }))
            .toList();
    return new ExactWrite(target, SCHEMA, Set.of(varying)).taskOfRows(rows);
  }

  /** The statement that removes so many of its days, with the rows of other writers. */
  String drop(String table, int days) {
    return "ALTER TABLE %s DROP PARTITION WHERE ts >= %sL AND ts < %sL"
        .formatted(table, day * DAY, (day + days) * DAY);
  }
}
