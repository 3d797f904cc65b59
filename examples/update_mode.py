"""Update mode: a running count for each minute and city is one row, which later batches replace."""

import os
import tempfile

from pyspark.sql import SparkSession
from pyspark.sql.functions import col, count, window

from questdb_sf.spark import await_visible, configure

addr = os.environ.get("QUESTDB_ADDR", "localhost:9000")
builder = SparkSession.builder.config("spark.sql.shuffle.partitions", 2)
spark = configure(builder).getOrCreate()

# Each batch is 300 rows, half a minute after the batch before: two batches to a window.
rides = (
    spark.readStream.format("rate-micro-batch")
    .option("rowsPerBatch", 300)
    .option("startTimestamp", 1_767_225_600_000)  # 2026-01-01
    .option("advanceMillisPerBatch", 30_000)
    .load()
    .selectExpr("timestamp", "array('Lyon', 'Nice', 'Paris')[value % 3] AS city")
)
counts = (
    rides.withWatermark("timestamp", "5 minutes")
    .groupBy(window("timestamp", "1 minute"), "city")
    .agg(count("*").alias("rides"))
    .select(col("window.start").alias("ts"), "city", "rides")
)

checkpoint = tempfile.mkdtemp()
for batch in (1, 2, 3):  # the checkpoint makes one query of the three runs
    query = (
        counts.writeStream.format("questdb-sf")
        .outputMode("update")
        .option("addr", addr)
        .option("table", "ride_counts")
        .option("timestamp", "ts")
        .option("symbols", "city")
        .option("dedup_keys", "ts,city")  # the table's keys, same as the grouping
        .option("update_keys", "ts,city")  # confirms that rows are replaced
        .option("checkpointLocation", checkpoint)
        .trigger(availableNow=True)
        .start()
    )
    await_visible(query)
    print("after batch", batch)
    spark.read.format("questdb-sf").load("ride_counts", addr=addr).orderBy("ts", "city").show()
