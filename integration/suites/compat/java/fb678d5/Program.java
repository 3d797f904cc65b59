import java.time.temporal.ChronoUnit;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.config.SenderConfig;
import org.questdbsf.error.ErrorCode;
import org.questdbsf.error.SfException;
import org.questdbsf.sender.Row;
import org.questdbsf.sender.Sender;
import org.questdbsf.spark.driver.SfEventHandler;
import org.questdbsf.spark.driver.SfHandlers;
import org.questdbsf.spark.driver.SfRegistration;
import org.questdbsf.spark.report.SfErrorEvent;
import org.questdbsf.spark.report.SfEvent;
import org.questdbsf.status.SenderCounters;
import org.questdbsf.status.SenderErrorHandler;
import org.questdbsf.status.SenderState;

/** A program for release fb678d5, with a plain sender and the sink. Never edit it to make it pass. */
public final class Program {
  public static void main(String[] arguments) throws Exception {
    plainSender(arguments[0], arguments[1]);
    sink(arguments[0]);
  }

  private static void plainSender(String addr, String directory) throws Exception {
    SenderConfig config =
        SenderConfig.parse("ws::addr=" + addr + ";sf_dir=" + directory + ";frame_rows=999999;");
    SenderErrorHandler handler = error -> System.out.println("error=" + error.describe());
    try (Sender sender = Sender.builder(config).name("quotes").errorHandler(handler).build()) {
      for (int i = 0; i < 3; i++) {
        Row row = sender.table("quotes").symbol("venue", "v" + i).longColumn("size", 10 * i);
        row.doubleColumn("price", i + 0.5).at(i, ChronoUnit.MICROS);
      }
      try {
        sender.table("quotes").longColumn("size", Long.MIN_VALUE);
      } catch (SfException e) {
        System.out.println("refused=" + (e.code() == ErrorCode.VALUE_INVALID));
        sender.cancelRow();
      }
      long fsn = sender.flush();
      sender.persist();
      sender.awaitAcked(fsn);
      SenderCounters counters = sender.counters();
      SenderState state = sender.state();
      System.out.println("rows=" + counters.rowsWritten.sum());
      System.out.println("state=" + state.kind());
      System.out.println("sized=" + (sender.frameRows() == config.frameRows()));
    }
  }

  private static void sink(String addr) throws Exception {
    SparkSession spark = SparkSession.builder().getOrCreate();
    BlockingQueue<SfEvent> events = new LinkedBlockingQueue<>();
    SfEventHandler handler = events::add;
    try (SfRegistration registration = SfHandlers.add(handler, false, 64)) {
      write(spark, addr, "id");
      while (events.take().kind() != SfEvent.Kind.ENDED) {}
      try {
        write(spark, addr, "-9223372036854775808L"); // QuestDB's null
      } catch (Exception expected) {
        SfEvent event = events.take();
        while (event.kind() != SfEvent.Kind.ERROR) {
          event = events.take();
        }
        SfErrorEvent error = event.error();
        System.out.println("event=" + error.category() + " " + error.table());
        while (events.take().kind() != SfEvent.Kind.FAILED) {}
      }
      System.out.println("dropped=" + registration.dropped());
    } finally {
      spark.stop();
    }
  }

  private static void write(SparkSession spark, String addr, String value) {
    spark
        .range(0, 3, 1, 1)
        .selectExpr(value + " AS n", "timestamp_seconds(id) AS ts")
        .write()
        .format("questdb-sf")
        .option("addr", addr)
        .option("table", "numbers")
        .option("timestamp", "ts")
        .option("create_table", "on")
        .mode("append")
        .save();
  }
}
