"""Many tables from one stream: a column names each row's table."""

import os
import tempfile

from pyspark.sql import SparkSession

from questdb_sf.spark import await_visible, configure, execute

addr = os.environ.get("QUESTDB_ADDR", "localhost:9000")
spark = configure(SparkSession.builder).getOrCreate()
readings = (
    spark.readStream.format("rate-micro-batch")
    .option("rowsPerBatch", 600)
    .option("startTimestamp", 1_767_225_600_000)  # 2026-01-01
    .load()
    .selectExpr(
        "'readings_' || array('oven', 'press', 'saw')[value % 3] AS machine",
        "value AS number",
        "value / 10 AS degrees",
        "timestamp",
    )
)
query = (
    readings.writeStream.format("questdb-sf")
    .option("addr", addr)
    .option("table_column", "machine")  # instead of `table`; it is not itself written
    .option("timestamp", "timestamp")
    .option("dedup_keys", "timestamp,number")
    .option("checkpointLocation", tempfile.mkdtemp())
    .trigger(availableNow=True)  # stops when caught up; omit to keep running
    .start()
)
await_visible(query)  # returns when the stream has ended and its rows can be queried

for table in ("readings_oven", "readings_press", "readings_saw"):
    totals = execute(spark, f"SELECT count(), min(number), max(number) FROM {table}", addr=addr)
    print(table, *totals.collect()[0])
