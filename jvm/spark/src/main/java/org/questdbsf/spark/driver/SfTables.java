package org.questdbsf.spark.driver;

import java.util.Map;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.Stable;
import org.questdbsf.spark.command.TablePreparation;
import org.questdbsf.spark.options.SfOptions;
import org.questdbsf.statement.ViewSetup;

/** Sets up the table of a write and its materialized views. Use it on the driver. */
@Stable
public final class SfTables {
  private SfTables() {}

  /** As {@link #prepare(Dataset, Map, Map)}, without views. */
  public static void prepare(Dataset<?> frame, Map<String, String> options)
      throws InterruptedException {
    prepare(frame, options, Map.of());
  }

  /**
   * Waits for the server, creates the table as the write would, adds its new columns, and creates
   * the missing views. It writes no rows, and is idempotent, also when two jobs start together. It
   * fails if an existing view has another query, or if a TTL is shorter than a view's buckets.
   *
   * <p>It waits as long as the write would, which {@code reconnect_max_duration_millis} sets.
   *
   * @param frame the streaming or batch DataFrame to write
   * @param options the options of the write, with {@code table}
   * @param views each view's SELECT statement in QuestDB's SQL, by the view's name
   * @throws org.questdbsf.error.SfException what the write would throw at its start; QUERY_FAILED
   *     if the server rejects a view's query; OUTAGE_BUDGET_EXHAUSTED if no server answers in time
   */
  public static void prepare(
      Dataset<?> frame, Map<String, String> options, Map<String, String> views)
      throws InterruptedException {
    var preparation = new TablePreparation(frame, SfOptions.of(options), new ViewSetup(views));
    SparkSession before = SparkSession.active();
    SparkSession.setActiveSession(frame.sparkSession()); // the checks use its settings
    try {
      preparation.run();
    } finally {
      SparkSession.setActiveSession(before);
    }
  }
}
