import java.time.temporal.ChronoUnit;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.sender.Sender;

/** A program for release 796d7606, with the extension, versions and an atomic append. Never edit it to make it pass. */
public final class Program {
  public static void main(String[] arguments) throws Exception {
    String addr = arguments[0];
    plainSender(addr);
    try (SparkSession spark =
        SparkSession.builder()
            .config("spark.sql.extensions", "org.questdbsf.spark.QuestDbExtensions")
            .config("spark.sql.catalog.questdb", "org.questdbsf.spark.QuestDbCatalog")
            .config("spark.sql.catalog.questdb.addr", addr)
            .config("spark.sql.shuffle.partitions", "1")
            .getOrCreate()) {
      spark
          .sql("SELECT timestamp_seconds(id % 3) AS ts, id AS n, -id AS version FROM range(6)")
          .write()
          .format("questdb-sf")
          .mode("append")
          .option("addr", addr)
          .option("timestamp", "ts")
          .option("create_table", "on")
          .option("dedup_keys", "ts")
          .option("version_column", "version")
          .save("versions");
      System.out.println("newest=" + spark.table("questdb.versions").select("n").sort("n").collectAsList());
      spark.sql("CREATE TABLE questdb.numbers (ts TIMESTAMP, n BIGINT)");
      spark.table("questdb.versions").select("ts", "n").writeTo("questdb.numbers").option("atomic", "on").append();
      System.out.println("complete=" + spark.table("questdb.numbers").count());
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
