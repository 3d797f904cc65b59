"""Many tables from one stream: a column names each row's table."""

import json
import os
import tempfile
import time
from urllib.parse import urlencode
from urllib.request import urlopen

from pyspark.sql import SparkSession

from questdb_sf.spark import configure

addr = os.environ.get("QUESTDB_ADDR", "localhost:9000")


def sql(query):
    url = f"http://{addr}/exec?" + urlencode({"query": query})
    with urlopen(url) as answer:
        return json.load(answer)["dataset"]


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
    .option("create_table", "on")
    .option("dedup_keys", "timestamp,number")
    .option("checkpointLocation", tempfile.mkdtemp())
    .trigger(availableNow=True)  # stops when caught up; omit to keep running
    .start()
)
query.awaitTermination()

for table in ("readings_oven", "readings_press", "readings_saw"):
    while sql(f"SELECT count() FROM {table}")[0][0] < 200:
        time.sleep(0.1)  # visible a moment after they are acknowledged
    print(table, *sql(f"SELECT count(), min(number), max(number) FROM {table}")[0])
