import java.time.temporal.ChronoUnit;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.sender.Sender;

/** A program for release 65f47a63, with rows in a JSON array and a padded column. Never edit it to make it pass. */
public final class Program {
  public static void main(String[] arguments) throws Exception {
    String addr = arguments[0];
    try (SparkSession spark =
        SparkSession.builder()
            .config("spark.sql.catalog.questdb", "org.questdbsf.spark.QuestDbCatalog")
            .config("spark.sql.catalog.questdb.addr", addr)
            .getOrCreate()) {
      spark
          .sql("SELECT '{\"data\": [{\"T\": 0}, {\"T\": 1}, {\"T\": 2}]}' AS value")
          .write()
          .format("questdb-sf")
          .mode("append")
          .option("addr", addr)
          .option("timestamp", "ts")
          .option("timestamp_unit", "s")
          .option("create_table", "on")
          .option("json_column", "value")
          .option("json_rows", "data")
          .option("json_schema", "ts TIMESTAMP, n LONG")
          .option("json_fields", "ts T, n #")
          .save("numbers");
      spark.sql("CREATE TABLE questdb.codes (ts TIMESTAMP, code CHAR(3))");
      plainSender(addr);
      System.out.println("padded=" + spark.table("questdb.codes").select("code").collectAsList());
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
      sender.table("codes").stringColumn("code", "AB").at(0, ChronoUnit.MICROS);
      sender.awaitAcked(sender.flush());
      System.out.println("rows=" + sender.counters().rowsWritten.sum());
    }
  }
}
