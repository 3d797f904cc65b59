"""One stream to two tables with foreachBatch. Each row is stored once, although it has no key."""

import os
import tempfile

from pyspark.sql import SparkSession
from pyspark.sql.functions import lit

from questdb_sf.spark import await_visible, configure

addr = os.environ.get("QUESTDB_ADDR", "localhost:9000")
options = {
    "addr": addr,
    "timestamp": "timestamp",
    "reconnect_max_duration_millis": "0",  # or a write gives up after five minutes of outage
}


def append(rows, **more):
    rows.write.format("questdb-sf").mode("append").save(**options, **more)


def write(batch, number):
    batch.persist()  # or each write reads the source again
    append(batch, table="boiler_readings")
    cold = batch.where("degrees < 5").withColumn("kind", lit("cold"))
    hot = batch.where("degrees >= 90").withColumn("kind", lit("hot"))
    # After a restart, a name identifies a write even if its values differ, as with uuid().
    append(cold, table="boiler_alerts", sender_id="cold")
    append(hot, table="boiler_alerts", sender_id="hot")
    batch.unpersist()


spark = configure(SparkSession.builder).getOrCreate()
readings = (
    spark.readStream.format("rate-micro-batch")
    .option("rowsPerBatch", 600)
    .option("startTimestamp", 1_767_225_600_000)  # 2026-01-01
    .load()
    .selectExpr("timestamp", "value % 100 AS degrees")
)
query = (
    readings.writeStream.foreachBatch(write)
    .option("checkpointLocation", tempfile.mkdtemp())
    .trigger(availableNow=True)  # stops when caught up; omit to keep running
    .start()
)
query.awaitTermination()
await_visible(query)

for table in ("boiler_readings", "boiler_alerts"):
    print(table, spark.read.format("questdb-sf").load(table, addr=addr).count())
