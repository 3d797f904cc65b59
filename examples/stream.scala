// Scala, for spark-shell: a stream that continues while QuestDB is down. Rows wait in SF_DIR, on the
// executor's disk, and are sent as soon as a server takes them.
import java.nio.file.Files
import java.time.Duration
import org.apache.spark.sql.streaming.Trigger
import org.questdbsf.spark.driver.SfDelivery

val addr = sys.env.getOrElse("QUESTDB_ADDR", "localhost:9000")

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
    .option("dedup_keys", "timestamp,value")
    .option("commit_on", "store") // a batch ends when its rows are on disk, whether QuestDB is up or not
    .option("sf_dir", sys.env.getOrElse("SF_DIR", "/var/lib/questdb-sf"))
    .option("checkpointLocation", Files.createTempDirectory("checkpoint").toString)
    .trigger(Trigger.AvailableNow) // stops when caught up; omit to keep running
    .start()
}
SfDelivery.awaitVisible(query, Duration.ofMinutes(5)) // fails if the rows are still on disk then

val stored = spark.read.format("questdb-sf").option("addr", addr).load("scala_readings")
println(s"${stored.count()} rows in scala_readings")
