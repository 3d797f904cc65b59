import java.time.temporal.ChronoUnit;
import java.util.Map;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.sql.SfSql;

/** A program for release f8596ca6, which runs QuestDB's SQL. Never edit it to make it pass. */
public final class Program {
  public static void main(String[] arguments) throws Exception {
    String addr = arguments[0];
    try (SparkSession spark = SparkSession.builder().getOrCreate()) {
      Map<String, String> options = Map.of("addr", addr);
      SfSql.execute(
          spark,
          "CREATE TABLE numbers AS (SELECT ((x - 1) * 1000000)::timestamp ts, x - 1 n"
              + " FROM long_sequence(3)) TIMESTAMP(ts) PARTITION BY DAY WAL",
          options);
      String alter = "ALTER TABLE numbers ADD COLUMN note VARCHAR";
      System.out.println("altered=" + SfSql.execute(spark, alter, options).collectAsList().size());
      String count = "SELECT count() FROM numbers";
      System.out.println("counted=" + SfSql.execute(spark, count, options).first());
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
      System.out.printf(
          "duplicates=%s %s%n",
          sender.counters().possibleDuplicates(), sender.counters().possibleDuplicates.sum());
    }
  }
}
