import java.time.temporal.ChronoUnit;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.sender.Sender;

/** A program for release cfa512c2, with nulls, recorded types and grouping. Never edit it to make it pass. */
public final class Program {
  public static void main(String[] arguments) throws Exception {
    String addr = arguments[0];
    plainSender(addr);
    try (SparkSession spark =
        SparkSession.builder()
            .config("spark.sql.session.timeZone", "America/New_York")
            .config("spark.sql.shuffle.partitions", "1")
            .getOrCreate()) {
      spark
          .range(3)
          .selectExpr("timestamp_seconds(id) AS ts", "id AS n", "DATE '2024-03-10' + int(id) AS day")
          .write()
          .format("questdb-sf")
          .mode("append")
          .option("addr", addr)
          .option("timestamp", "ts")
          .option("create_table", "on")
          .option("max_connections", 4)
          .save("numbers");
      Dataset<Row> numbers = spark.read().format("questdb-sf").option("addr", addr).load("numbers");
      System.out.println("type=" + numbers.schema().apply("day").dataType().typeName());
      System.out.println("day=" + numbers.selectExpr("string(max(day))").first());
      Dataset<Row> quotes = spark.read().format("questdb-sf").option("addr", addr).load("quotes");
      System.out.println("groups=" + quotes.where("size > 0").groupBy("venue").max("size").sort("venue").collectAsList());
    }
  }

  private static void plainSender(String addr) throws Exception {
    try (Sender sender = Sender.fromConfig("ws::addr=" + addr + ";request_durable_ack=off;")) {
      for (int i = 0; i < 3; i++) {
        sender
            .table("quotes")
            .symbol("venue", "v" + i)
            .nullColumn("note")
            .longColumn("size", 10 * i)
            .doubleColumn("price", i + 0.5)
            .at(i, ChronoUnit.MICROS);
      }
      sender.awaitAcked(sender.flush());
      System.out.println("rows=" + sender.counters().rowsWritten.sum());
      System.out.println("waited=" + sender.counters().connectionWaitMillis());
    }
  }
}
