"""Stores each JSON message once in `rides`, and keeps one-minute aggregates in a materialized view.

A message looks like {"at": "2026-01-01T08:00:00+01:00", "city": "Lyon", "fare": 12.5}.
`questdb-sf manual job` explains this job.
"""

import argparse
import os
import time

from pyspark.sql import SparkSession

from questdb_sf.spark import await_visible, check_files, configure, execute, plan

parser = argparse.ArgumentParser(description=__doc__)
source = parser.add_mutually_exclusive_group(required=True)
source.add_argument("--brokers", help="Kafka's address, such as localhost:9092")
source.add_argument("--files", help="a directory of files with one message in each line")
parser.add_argument("--topic", default="rides")
parser.add_argument("--addr", default=os.environ.get("QUESTDB_ADDR", "localhost:9000"))
parser.add_argument("--state", required=True, help="a directory for checkpoints and dead letters")
parser.add_argument("--once", action="store_true", help="stop after the messages that are there")
parser.add_argument("options", nargs="*", metavar="KEY=VALUE", help="options of the connector")
args = parser.parse_args()

schema = "at TIMESTAMP NOT NULL, city STRING, fare DOUBLE"
views = {  # An existing view keeps its query, so give a changed query a new name.
    "ride_minutes": """SELECT at, city, first_not_null(fare) AS open, max(fare) AS high,
        min(fare) AS low, last_not_null(fare) AS close, count() AS rides FROM rides SAMPLE BY 1m""",
}
options = {"addr": args.addr, "table": "rides", "create_table": "on", "timestamp": "at"}
options |= {"json_column": "value", "json_schema": schema, "symbols": "city"}
options |= {"on_row_error": "dead_letter", "dead_letter_dir": f"{args.state}/letters"}
checkpoint = f"{args.state}/checkpoints/rides"

spark = configure(SparkSession.builder).getOrCreate()
if args.brokers:  # By default, Spark also reads the messages of aborted transactions.
    kafka = {"kafka.bootstrap.servers": args.brokers, "kafka.isolation.level": "read_committed"}
    reader = spark.readStream.format("kafka").options(subscribe=args.topic, **kafka)
    reader = reader.options(startingOffsets="earliest", maxOffsetsPerTrigger=1_000_000)
    messages = reader.load().select("value", "topic", "partition", "offset")
    options |= {"dedup_keys": "topic,partition,offset", "symbols": "city,topic"}
else:  # By default, Spark skips a file that is a week older than the newest.
    messages = spark.readStream.options(maxFilesPerTrigger=10, maxFileAge="36500d").text(args.files)
    options |= {"exactly_once": "on"}  # a line has no key, so the connector gives each row an ID
options |= dict(option.split("=", 1) for option in args.options)

# Skip only a lone, well-formed heartbeat. The search comes first because it is faster than parsing.
messages = messages.where("""NOT ((contains(string(value), 'heartbeat') OR contains(string(value), chr(92)))
    AND get_json_object(string(value), '$.type') <=> 'heartbeat'
    AND json_array_length('[' || string(value) || ']') <=> 1)""")

while (planned := plan(messages, options)).table == "unknown":
    print("Waiting for QuestDB:", planned.note, flush=True)
    time.sleep(5)
if planned.create:  # a view needs its table, even before the first row
    execute(spark, planned.create, options)
for name, select in views.items():
    execute(spark, f"CREATE MATERIALIZED VIEW IF NOT EXISTS {name} AS ({select})", options)

writer = messages.writeStream.format("questdb-sf").queryName("rides").options(**options)
writer = writer.trigger(availableNow=True) if args.once else writer
query = writer.start(checkpointLocation=checkpoint)
ended = False
while not ended:
    ended = query.awaitTermination(60)
    if args.files:
        check_files(spark, args.files, checkpoint)  # fails if Spark has skipped a file


def await_view(name):
    """Waits about five minutes for a view to include the transactions that its table has now."""
    status, needed = f"SELECT * FROM materialized_views() WHERE view_name = '{name}'", float("inf")
    for _ in range(3000):
        for view in execute(spark, status, options).collect():
            if view.view_status == "invalid":
                raise SystemExit(f"The view {name} is invalid: {view.invalidation_reason}")
            needed = min(needed, view.base_table_txn)
            if view.refresh_base_table_txn >= needed:
                return
        time.sleep(0.1)
    raise SystemExit(f"The view {name} has not caught up with its table. Check it with: {status}")


await_visible(query)
for name in views:
    await_view(name)
