// Scala, for spark-shell: a stream that continues while QuestDB is down. Rows wait in SF_DIR, on the
// executor's disk, and are sent as soon as a server takes them.
import java.net.URLEncoder
import java.net.http.{HttpClient, HttpRequest, HttpResponse}
import java.nio.file.Files
import org.apache.spark.sql.streaming.Trigger

val addr = sys.env.getOrElse("QUESTDB_ADDR", "localhost:9000")

def count(table: String): Int = {
  val query = URLEncoder.encode(s"SELECT count() FROM $table", "UTF-8")
  val request = HttpRequest.newBuilder(new java.net.URI(s"http://$addr/exec?query=$query")).build()
  val answer = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body()
  """"dataset":\[\[(\d+)""".r.findFirstMatchIn(answer).map(_.group(1).toInt).getOrElse(0)
}

val readings = {
  spark.readStream.format("rate-micro-batch")
    .option("rowsPerBatch", 1000)
    .option("startTimestamp", 1767225600000L) // 2026-01-01
    .load()
}

val query = {
  readings.writeStream.format("questdb-sf")
    .option("addr", addr)
    .option("table", "scala_readings")
    .option("timestamp", "timestamp")
    .option("create_table", "on")
    .option("dedup_keys", "timestamp,value")
    .option("commit_on", "store") // a batch ends when its rows are on disk, whether QuestDB is up or not
    .option("sf_dir", sys.env.getOrElse("SF_DIR", "/var/lib/questdb-sf"))
    .option("checkpointLocation", Files.createTempDirectory("checkpoint").toString)
    .trigger(Trigger.AvailableNow) // stops when caught up; omit to keep running
    .start()
}
query.awaitTermination()

while (count("scala_readings") < 1000) Thread.sleep(100) // sent and visible a moment after it ended
println(s"${count("scala_readings")} rows in scala_readings")
