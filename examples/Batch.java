import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import org.apache.spark.sql.SparkSession;
import org.questdbsf.spark.driver.SfHandlers;
import org.questdbsf.spark.driver.SfRegistration;

/** Java: a batch write, with a handler that receives each error as it happens. */
public final class Batch {
  private static final String ADDR =
      System.getenv().getOrDefault("QUESTDB_ADDR", "localhost:9000");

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
          .option("create_table", "on")
          .option("dedup_keys", "ts,id")
          .mode("append")
          .save(); // returns when the server has acknowledged all rows, or throws
    }
    String answer = sql("SELECT count() FROM java_rides");
    while (!answer.contains("[[1000]]")) {
      Thread.sleep(100); // visible a moment after they are acknowledged
      answer = sql("SELECT count() FROM java_rides");
    }
    System.out.println(answer);
    spark.stop();
  }

  private static String sql(String query) throws Exception {
    String encoded = URLEncoder.encode(query, StandardCharsets.UTF_8);
    URI uri = URI.create("http://" + ADDR + "/exec?query=" + encoded);
    HttpRequest request = HttpRequest.newBuilder(uri).build();
    return HttpClient.newHttpClient().send(request, BodyHandlers.ofString()).body();
  }
}
