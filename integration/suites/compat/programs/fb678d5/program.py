"""A job as one wrote it for fb678d5: program.py ADDR TABLE DIRECTORY. Never adapt it to a later release."""

import json
import queue
import sys

import pyarrow as pa
from pyspark.errors import IllegalArgumentException
from pyspark.sql import SparkSession

from questdb_sf import dead_letters
from questdb_sf.sender import Sender
from questdb_sf.spark import SinkOptions, configure, failure, history, on_event, plan

addr, table, directory = sys.argv[1:]
options = SinkOptions(
    addr=addr,
    table=table,
    timestamp="ts",
    create_table=True,
    initial_connect="wait",
    on_row_error="dead_letter",
    dead_letter_dir=f"{directory}/letters",
)
spark = configure(SparkSession.builder.master("local[1]")).getOrCreate()
frame = spark.range(4).selectExpr("id AS n", "if(id < 3, timestamp_seconds(id), NULL) AS ts")
seen = {"plan": {column.name: column.questdb_type for column in plan(frame, options).columns}}
try:
    frame.write.format("questdb").options(**options).mode("overwrite").option("tabel", "x").save()
except IllegalArgumentException as error:
    seen["refused"] = failure(error).code.value

events = queue.Queue()
with history(of=spark), on_event(spark, events.put):
    frame.write.format("questdb").options(**options).mode("append").save()
    while (event := events.get()).kind != "ended":
        pass
seen["rows_dropped"] = event.write.rows_dropped
spark.stop()

(letter,) = dead_letters.find(f"{directory}/letters")
seen["letters"] = [(line["code"], line["row"]["n"]) for line in dead_letters.show(letter)]
with Sender(f"ws::addr={addr};") as sender:
    data = pa.table({"n": [3], "ts": pa.array([3_000_000], pa.timestamp("us"))})
    sender.write(data, table=table, timestamp="ts")
    seen["drained"] = sender.drain(60)
    seen["acks_rejected"] = sender.counters().acks_rejected
print(json.dumps(seen))
