import java.time.Duration;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.spark.driver.SfDelivery;
import org.questdbsf.spark.driver.SfHandlers;
import org.questdbsf.spark.driver.SfRegistration;

/** Java: a batch write, with a handler that receives each error as it happens. */
public final class Batch {
  private static final String ADDR = System.getenv().getOrDefault("QUESTDB_ADDR", "localhost:9000");

  private Batch() {}

  public static void main(String[] arguments) throws Exception {
    SparkSession spark = SparkSession.builder().getOrCreate();
    try (SfRegistration errors =
        SfHandlers.add(event -> System.err.println(event.toJson()), true, 256)) {
      spark
          .range(1000)
          .selectExpr("id", "id / 4 AS fare", "timestamp_seconds(1767225600 + id) AS ts")
          .write()
          .format("questdb-sf")
          .option("addr", ADDR)
          .option("table", "java_rides")
          .option("timestamp", "ts")
          .option("dedup_keys", "ts,id")
          .mode("append")
          .save(); // returns when the server has acknowledged all rows, or throws
    }
    SfDelivery.awaitVisible(spark, Duration.ofMinutes(5));
    long rows = spark.read().format("questdb-sf").option("addr", ADDR).load("java_rides").count();
    System.out.println(rows + " rows in java_rides");
    spark.stop();
  }
}
