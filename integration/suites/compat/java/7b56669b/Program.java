import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.parse.SfJson;

/** A program for release 7b56669b, which parses messages. Never edit it to make it pass. */
public final class Program {
  public static void main(String[] arguments) throws Exception {
    String addr = arguments[0];
    try (SparkSession spark = SparkSession.builder().getOrCreate()) {
      SfJson.parseMessages(
              spark.sql("SELECT to_json(named_struct('n', id)) AS body FROM range(3)"),
              Map.of("json_column", "body", "json_schema", "n LONG"))
          .where("sf_error IS NULL")
          .selectExpr("timestamp_seconds(n) AS ts", "n")
          .write()
          .format("questdb-sf")
          .mode("append")
          .option("addr", addr)
          .option("timestamp", "ts")
          .option("create_table", "on")
          .save("numbers");
      plainSender(addr);
    }
  }

  private static void plainSender(String addr) throws Exception {
    try (Sender sender = Sender.fromConfig("ws::addr=" + addr + ";")) {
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
