"""From Kafka: JSON messages become rows, and a message that cannot be parsed becomes a dead letter.

A message looks like {"at": "2026-01-01T08:00:00+01:00", "city": "Lyon", "fare": 12.5}.
`questdb-sf manual sources` shows how to start this job.
"""

import argparse
import os

from pyspark.sql import SparkSession

from questdb_sf.spark import configure

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--brokers", default="localhost:9092")
parser.add_argument("--topic", default="rides", help="one topic, or several with commas")
parser.add_argument("--state", required=True, help="a directory for checkpoint and dead letters")
parser.add_argument("--real-time", metavar="BATCH", help='use Real-Time Mode, e.g. "5 minutes"')
parser.add_argument("options", nargs="*", metavar="KEY=VALUE", help="more options of the sink")
arguments = parser.parse_args()

spark = configure(SparkSession.builder, real_time=bool(arguments.real_time)).getOrCreate()
spark.sparkContext.setLogLevel("WARN")  # at INFO, Spark logs every poll of an idle topic

# Without a bound, the backlog of an outage comes as one batch. Real-Time Mode takes no bound.
bound = {} if arguments.real_time else {"maxOffsetsPerTrigger": 1_000_000}
messages = (
    spark.readStream.format("kafka")
    .option("kafka.bootstrap.servers", arguments.brokers)
    .option("kafka.isolation.level", "read_committed")  # by default, aborted messages are read too
    .option("subscribe", arguments.topic)
    .option("startingOffsets", "earliest")
    .options(**bound)
    .load()
    .select("value", "topic", "partition", "offset")
)

writer = (
    messages.writeStream.format("questdb-sf")
    .option("addr", os.environ.get("QUESTDB_ADDR", "localhost:9000"))
    .option("table", "rides")
    .option("json_column", "value")
    .option("json_schema", "at TIMESTAMP NOT NULL, city STRING, fare DOUBLE")
    .option("timestamp", "at")
    .option("symbols", "city,topic")
    # These four identify a message, so one that is sent again replaces its own row.
    .option("dedup_keys", "at,topic,partition,offset")
    .option("on_row_error", "dead_letter")
    .option("dead_letter_dir", f"{arguments.state}/letters")
    .option("checkpointLocation", f"{arguments.state}/checkpoint")
    .options(**dict(option.split("=", 1) for option in arguments.options))
)
if arguments.real_time:
    writer = writer.outputMode("update").trigger(realTime=arguments.real_time)
writer.start().awaitTermination()
