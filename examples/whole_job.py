"""Aggregates in Spark: stores JSON from Kafka or files once, and one-minute aggregates in a second table.

A message looks like {"at": "2026-01-01T08:00:00+01:00", "city": "Lyon", "fare": 12.5}.
`questdb-sf manual views` explains this job.
"""

import argparse
import logging
import os
import sys
import threading

from pyspark.sql import SparkSession
from pyspark.sql import functions as sf
from pyspark.sql.streaming import StreamingQueryListener

from questdb_sf.spark import Repair, await_visible, check_files, configure, parse_messages

parser = argparse.ArgumentParser(description=__doc__)
source = parser.add_mutually_exclusive_group(required=True)
source.add_argument("--brokers", help="Kafka's address, such as localhost:9092")
source.add_argument("--files", help="a directory of files with one message in each line")
parser.add_argument("--topic", default="rides")
parser.add_argument("--addr", default=os.environ.get("QUESTDB_ADDR", "localhost:9000"))
parser.add_argument("--state", required=True, help="a directory for checkpoints and dead letters")
parser.add_argument("--once", action="store_true", help="stop after the messages that are there")
parser.add_argument("--repair", metavar="ALERT_FILE", help="restore lost rides, and stop")
parser.add_argument("options", nargs="*", metavar="KEY=VALUE", help="options for both streams")
arguments = parser.parse_args()

# The checkpoint of the bars keeps this number, and Spark's default of 200 makes small batches slow.
builder = SparkSession.builder.config("spark.sql.shuffle.partitions", 2)
servlet = "spark.metrics.conf.driver.sink.prometheusServlet"
builder.config(f"{servlet}.class", "org.apache.spark.metrics.sink.PrometheusServlet")
builder.config(f"{servlet}.path", "/metrics/prometheus")
spark = configure(builder).getOrCreate()

# The sink and the parser get the same options, so they accept the same messages.
rides = {
    "table": "rides",
    "json_column": "value",
    "json_schema": "at TIMESTAMP NOT NULL, city STRING, fare DOUBLE",
    "timestamp": "at",
    "symbols": "city",
    "on_row_error": "dead_letter",
    "dead_letter_dir": f"{arguments.state}/letters",
}

# Both sources have a bound, or the backlog of an outage would come as one batch.
if arguments.brokers:
    reading = {
        "kafka.bootstrap.servers": arguments.brokers,
        "kafka.isolation.level": "read_committed",  # by default, aborted messages are read too
        "failOnDataLoss": True,
    }
    messages = (
        spark.readStream.format("kafka")
        .options(subscribe=arguments.topic, startingOffsets="earliest", **reading)
        .option("maxOffsetsPerTrigger", 1_000_000)
        .load()
        .select("value", "topic", "partition", "offset")
    )
    rides |= {"dedup_keys": "topic,partition,offset", "symbols": "city,topic"}
else:
    reading = {
        "maxFileAge": "36500d",  # by default, a file is skipped if it is a week older than the newest
        "recursiveFileLookup": False,  # True would store a file again when it moves to a subfolder
    }
    messages = spark.readStream.options(maxFilesPerTrigger=10, **reading).text(arguments.files)
    rides |= {"exactly_once": "on"}  # a line has no key, so the sink gives each row an id

if arguments.repair:  # reads the messages of the lost micro-batches as a batch
    options = rides | {"addr": arguments.addr, "create_table": "on"}
    options |= dict(option.split("=", 1) for option in arguments.options)
    checkpoint = f"{arguments.state}/checkpoints/{rides['table']}"
    repair = Repair(spark, checkpoint, arguments.repair, options)
    reader = spark.read.options(**reading)
    if arguments.brokers:
        reader = reader.format("kafka").options(**repair.kafka_options())
        messages = reader.load().select(messages.columns)
    else:
        messages = repair.read(reader.format("text"), repair.files())

# Only a lone, well-formed heartbeat is skipped. A plain != would also drop malformed messages without a
# dead letter, and get_json_object overlooks a second message in the same line.
alone = "json_array_length('[' || string(value) || ']') <=> 1"
heartbeat = "get_json_object(string(value), '$.type') <=> 'heartbeat'"
# Both functions parse the message, so a search for the word or for an escape comes first.
suspect = "contains(string(value), 'heartbeat') OR contains(string(value), chr(92))"
messages = messages.where(f"NOT (({suspect}) AND {heartbeat} AND {alone})")

if arguments.repair:
    repair.write(messages)
    sys.exit()

bars = (
    parse_messages(messages, rides)
    .where("sf_error IS NULL AND fare IS NOT NULL")
    # One time in the future would move the watermark there, and stop all bars.
    .where("at < current_timestamp() + INTERVAL 1 HOUR")
    .withWatermark("at", "1 day")
    .groupBy(sf.window("at", "1 minute"), "city")
    .agg(
        sf.min_by("fare", sf.struct("at", "fare")).alias("open"),
        sf.max("fare").alias("high"),
        sf.min("fare").alias("low"),
        sf.max_by("fare", sf.struct("at", "fare")).alias("close"),
        sf.count("*").alias("rides"),
    )
    .selectExpr("window.start AS ts", "city", "open", "high", "low", "close", "rides")
)
ride_bars = {"table": "ride_bars", "timestamp": "ts", "symbols": "city", "update_keys": "city"}


def start(rows, mode, options):
    writer = (
        rows.writeStream.format("questdb-sf")
        .queryName(options["table"])
        .outputMode(mode)
        .options(addr=arguments.addr, create_table="on", **options)
        .options(**dict(option.split("=", 1) for option in arguments.options))
        .option("checkpointLocation", f"{arguments.state}/checkpoints/{options['table']}")
    )
    return (writer.trigger(availableNow=True) if arguments.once else writer).start()


def check_source():
    """Fails the job if Spark has skipped a file, such as one in a subfolder or with a reused name."""
    if arguments.files:
        checkpoint = f"{arguments.state}/checkpoints/{rides['table']}"
        check_files(spark, arguments.files, checkpoint, recursive=reading["recursiveFileLookup"])


log = logging.getLogger("whole_job")


def late_message(updates):
    # Spark counts after it has grouped a micro-batch, so one update may stand for many rides.
    return (
        f"The watermark dropped late rides from '{ride_bars['table']}': at least {updates}. "
        f"The table '{rides['table']}' still receives them. Stop the job and recompute the "
        "aggregates, as `questdb-sf manual views` shows. To accept later rides, lengthen "
        "the delay in withWatermark."
    )


class LateRides(StreamingQueryListener):  # type: ignore[misc]
    """Logs what the watermark drops. It sees every micro-batch, while recentProgress keeps only 100."""

    def __init__(self):
        self.run_id, self.dropped, self.ended = None, 0, threading.Event()

    def onQueryStarted(self, event):  # noqa: N802
        if event.name == ride_bars["table"]:
            self.run_id = event.runId

    def onQueryProgress(self, event):  # noqa: N802
        updates = sum(state.numRowsDroppedByWatermark for state in event.progress.stateOperators)
        if updates and event.progress.runId == self.run_id:
            self.dropped += updates
            log.warning("Micro-batch %s: %s", event.progress.batchId, late_message(updates))

    def onQueryTerminated(self, event):  # noqa: N802
        if event.runId == self.run_id:
            self.ended.set()


late = LateRides()
spark.streams.addListener(late)
try:
    queries = [start(messages, "append", rides), start(bars, "update", ride_bars)]
    if arguments.once:
        for query in queries:
            query.awaitTermination()
        late.ended.wait(60)  # a listener gets its events a moment later
        for query in queries:
            await_visible(query)  # the job fails if its rows cannot be queried
        check_source()
        if late.dropped:
            sys.exit(late_message(late.dropped))  # the aggregates are incomplete
    else:
        while not spark.streams.awaitAnyTermination(60):  # the job fails if either stream does
            check_source()
finally:
    spark.streams.removeListener(late)
