"""A job as one wrote it for 82070a7: program.py ADDR TABLE DIRECTORY. Never adapt it to a later release."""

import json
import sys
import time

from pyspark.sql import SparkSession

from questdb_sf import slot_commands, slots
from questdb_sf.errors import ConfigError
from questdb_sf.sender import Micros, Sender
from questdb_sf.spark import FORMAT, SinkOptions, configure, counters, history, on_event

addr, table, directory = sys.argv[1:]
seen = {"variable": slot_commands.CONNECT_STRING_VARIABLE}
try:
    SinkOptions(addr=addr, table=table, commit_on="store")
except ConfigError as error:
    seen["refused"] = error.code.value

options = SinkOptions(
    addr=addr,
    table=table,
    timestamp="ts",
    create_table=True,
    frame_rows=1_000_000,
    max_symbols_per_slot=1_000_000,
)
spark = configure(SparkSession.builder.master("local[1]")).getOrCreate()
kinds = []
with (
    history(spark=spark, batches=5) as kept,
    on_event(spark, lambda event: kinds.append(event.kind)),
):
    query = (
        spark.readStream.format("rate-micro-batch")
        .option("rowsPerBatch", 3)
        .load()
        .selectExpr("value AS n", "timestamp_seconds(value) AS ts")
        .writeStream.format(FORMAT)
        .options(**options.to_options())
        .option("checkpointLocation", f"{directory}/checkpoint")
        .trigger(once=True)
        .start()
    )
    query.awaitTermination()
    while not (len(kept) and "ended" in kinds):
        time.sleep(0.05)
    seen["history"] = [(row["batch"], row["input_rows"]) for row in kept.rows()]
    seen["rows_written"] = counters(query).rows_written
spark.stop()

with Sender(f"ws::addr={addr};sf_dir={directory}/sf;sf_min_free_bytes=0;") as sender:
    sender.row(table, columns={"n": 3}, at=Micros(3_000_000))
    seen["drained"] = sender.drain(60)
    report = slots.inspect(f"{directory}/sf/{sender.name}")
    seen["frames"] = [frame.fsn for segment in report.segments for frame in segment.content]
seen["watermark"] = slot_commands.plan_repair(f"{directory}/sf/{report.slot}").watermark
print(json.dumps(seen))
