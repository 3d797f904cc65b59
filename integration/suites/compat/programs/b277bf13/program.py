"""A job as one wrote it for b277bf13: program.py ADDR TABLE DIRECTORY. Never adapt it to a later release."""

import json
import sys

from pyspark.sql import SparkSession

from questdb_sf import Micros, Sender
from questdb_sf.spark import await_visible, configure, counters

addr, table, directory = sys.argv[1:]
builder = SparkSession.builder.master("local[1]").config("spark.sql.shuffle.partitions", "1")
spark = configure(builder).getOrCreate()
options = {"addr": addr, "timestamp": "ts", "create_table": "on"}

with Sender(addr=addr, record_types="off") as sender:
    sender.create_table(table, {"n": "LONG"}, timestamp="ts")
    sender.row(table, columns={"n": 0}, at=Micros(0))
    seen = {"drained": sender.drain()}

message = json.dumps({"t": [1, 2, 3], "n": [1, 2, 3]})
arrays = spark.sql(f"SELECT '{message}' value").write.format("questdb-sf").mode("append")
arrays = arrays.options(json_column="value", json_schema="ts TIMESTAMP, n LONG", json_rows="t")
arrays.save(table, json_fields="ts @, n $.n[#]", timestamp_unit="s", **options)
await_visible(spark, table=table)

ticks = spark.readStream.format("rate-micro-batch").load(rowsPerBatch=3)
sink = ticks.selectExpr("timestamp_seconds(0) ts", "1 n").writeStream.format("questdb-sf")
sink = sink.options(checkpointLocation=f"{directory}/checkpoint", exactly_once="on", **options)
query = sink.trigger(once=True).start(table=f"{table}_ticks")
query.awaitTermination()
await_visible(query)
stored = spark.read.format("questdb-sf").load(addr=addr, table=f"{table}_ticks")
seen["ids"] = len({row.sf_row_id for row in stored.collect()})
seen["verdict"] = [counters(query).health, counters(query).health_code]
spark.stop()
print(json.dumps(seen))
