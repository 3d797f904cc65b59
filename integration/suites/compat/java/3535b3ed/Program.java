import java.time.temporal.ChronoUnit;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.QuestDbCatalog;
import org.questdbsf.spark.driver.SfHandlers;
import org.questdbsf.spark.driver.SfRegistration;
import org.questdbsf.spark.report.SfEvent;

/** A program for release 3535b3ed, with a sender, the catalog and reads. Never edit it to make it pass. */
public final class Program {
  public static void main(String[] arguments) throws Exception {
    String addr = arguments[0];
    plainSender(addr, arguments[1]);
    SparkSession spark =
        SparkSession.builder()
            .config("spark.sql.catalog.questdb", QuestDbCatalog.class.getName())
            .config("spark.sql.catalog.questdb.addr", addr)
            .getOrCreate();
    try {
      catalog(spark);
      read(spark, addr);
    } finally {
      spark.stop();
    }
  }

  private static void plainSender(String addr, String directory) throws Exception {
    String config = "ws::addr=" + addr + ";sf_dir=" + directory + ";sql_path=/exec;";
    try (Sender sender = Sender.fromConfig(config)) {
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

  private static void catalog(SparkSession spark) throws Exception {
    spark.sql("CREATE TABLE questdb.numbers (ts TIMESTAMP, n BIGINT) PARTITIONED BY (days(ts))");
    BlockingQueue<SfEvent> events = new LinkedBlockingQueue<>();
    try (SfRegistration registration = SfHandlers.add(events::add, false, 64)) {
      spark
          .range(0, 3, 1, 1)
          .selectExpr("timestamp_seconds(id) AS ts", "id AS n")
          .writeTo("questdb.numbers")
          .append();
      while (events.take().kind() != SfEvent.Kind.ENDED) {}
      System.out.println("dropped=" + registration.dropped());
    }
    System.out.println("sum=" + spark.sql("SELECT sum(n) FROM questdb.numbers").first().get(0));
  }

  private static void read(SparkSession spark, String addr) {
    Dataset<Row> quotes = load(spark, addr, "table", "quotes");
    System.out.println("type=" + quotes.schema().apply("venue").metadata().getString("questdb.type"));
    System.out.println("found=" + quotes.where("size = 20").select("venue", "price").first());
    System.out.println("query=" + load(spark, addr, "query", "SELECT max(size) FROM quotes").first());
    try {
      load(spark, addr, "table", "absent").count();
    } catch (RuntimeException e) {
      System.out.println("missing=" + e.getMessage().contains(ErrorCode.TABLE_MISSING.name()));
    }
  }

  private static Dataset<Row> load(SparkSession spark, String addr, String key, String value) {
    return spark.read().format("questdb-sf").option("addr", addr).option(key, value).load();
  }
}
