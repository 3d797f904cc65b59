package org.questdbsf.spark.driver;

import java.time.Duration;
import java.util.Optional;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.questdbsf.Stable;
import org.questdbsf.error.SfException;
import org.questdbsf.spark.monitor.QueryRegistry;
import org.questdbsf.spark.monitor.VisibilityWait;

/**
 * Waits until written rows can be queried. A write may succeed while its rows wait on disk, or
 * while QuestDB has suspended their table, so a scheduled job calls this last. Use it on the
 * driver.
 *
 * <p>Each call also waits for the tables' materialized views with immediate refresh. By default, it
 * only warns of a view that stays behind.
 */
@Stable
public final class SfDelivery {
  private SfDelivery() {}

  /**
   * Waits until all rows that a stream has committed are visible, including those that its earlier
   * runs have left on disk. If the stream ends by itself, as with {@code availableNow}, this first
   * waits for its end.
   *
   * @throws SfException ROWS_NOT_VISIBLE with the stream's health: after the time-out, or at once
   *     if waiting cannot help; SPARK_UNSUPPORTED if the stream does not write with this sink
   */
  public static void awaitVisible(StreamingQuery query, Duration timeout)
      throws InterruptedException {
    awaitVisible(query, timeout, false);
  }

  /**
   * As {@link #awaitVisible(StreamingQuery, Duration)}.
   *
   * @param views whether to fail instead of warning if a materialized view stays behind
   */
  public static void awaitVisible(StreamingQuery query, Duration timeout, boolean views)
      throws InterruptedException {
    new VisibilityWait(QueryRegistry.shared(), timeout, views)
        .forStream(query.id().toString(), Optional.of(query));
  }

  /**
   * Waits until the rows of the application's batch writes are visible. It leaves out writes that
   * have failed, and those that an earlier call has confirmed.
   *
   * @throws SfException ROWS_NOT_VISIBLE, as for a stream
   */
  public static void awaitVisible(SparkSession spark, Duration timeout)
      throws InterruptedException {
    awaitVisible(spark, null, timeout);
  }

  /**
   * As {@link #awaitVisible(SparkSession, Duration)}, for the writes to one table.
   *
   * @throws SfException also CONFIG_INVALID_VALUE if no batch write to that table is known
   */
  public static void awaitVisible(SparkSession spark, String table, Duration timeout)
      throws InterruptedException {
    awaitVisible(spark, table, timeout, false);
  }

  /**
   * As {@link #awaitVisible(SparkSession, Duration)}.
   *
   * @param views whether to fail instead of warning if a materialized view stays behind
   */
  public static void awaitVisible(SparkSession spark, Duration timeout, boolean views)
      throws InterruptedException {
    awaitVisible(spark, null, timeout, views);
  }

  /**
   * As {@link #awaitVisible(SparkSession, String, Duration)}.
   *
   * @param views whether to fail instead of warning if a materialized view stays behind
   */
  public static void awaitVisible(SparkSession spark, String table, Duration timeout, boolean views)
      throws InterruptedException {
    new VisibilityWait(QueryRegistry.shared(), timeout, views).forBatches(spark, table);
  }
}
