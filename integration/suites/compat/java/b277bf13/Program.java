import java.time.Duration;
import java.time.temporal.ChronoUnit;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.driver.SfDelivery;

/** A program for release b277bf13, which waits for visible rows. Never edit it to make it pass. */
public final class Program {
  public static void main(String[] arguments) throws Exception {
    String addr = arguments[0];
    try (SparkSession spark = SparkSession.builder().getOrCreate()) {
      spark
          .sql("SELECT timestamp_seconds(id) AS ts, id AS n FROM range(3)")
          .write()
          .format("questdb-sf")
          .mode("append")
          .option("addr", addr)
          .option("timestamp", "ts")
          .option("create_table", "on")
          .save("numbers");
      SfDelivery.awaitVisible(spark, "numbers", Duration.ofMinutes(1));
      long visible = spark.read().format("questdb-sf").option("addr", addr).load("numbers").count();
      plainSender(addr);
      System.out.println("visible=" + visible);
    }
  }

  private static void plainSender(String addr) throws Exception {
    try (Sender sender = Sender.fromConfig("ws::addr=" + addr + ";record_types=off;")) {
      for (int i = 0; i < 3; i++) {
        sender
            .table("quotes")
            .symbol("venue", "v" + i)
            .longColumn("size", 10 * i)
            .doubleColumn("price", i + 0.5)
            .at(i, ChronoUnit.MICROS);
      }
      sender.awaitAcked(sender.flush());
      System.out.println("rows=" + sender.counters().rowsWritten.sum());
    }
  }
}
