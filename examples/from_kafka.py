"""From Kafka: JSON messages become rows, and a message that cannot be parsed becomes a dead letter.

A message looks like {"at": "2026-01-01T08:00:00+01:00", "city": "Lyon", "fare": 12.5}.
`questdb-sf manual kafka` shows how to start this job.
"""

import argparse
import os

from pyspark.sql import SparkSession
from pyspark.sql import functions as sf

from questdb_sf.spark import configure

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--brokers", default="localhost:9092")
parser.add_argument("--topic", default="rides")
parser.add_argument("--state", required=True, help="a directory for checkpoint and dead letters")
parser.add_argument("--real-time", metavar="BATCH", help='use Real-Time Mode, e.g. "5 minutes"')
parser.add_argument("options", nargs="*", metavar="KEY=VALUE", help="more options of the sink")
arguments = parser.parse_args()

spark = configure(SparkSession.builder, real_time=bool(arguments.real_time)).getOrCreate()
spark.sparkContext.setLogLevel("WARN")  # at INFO, Spark logs every poll of an idle topic

messages = (
    spark.readStream.format("kafka")
    .option("kafka.bootstrap.servers", arguments.brokers)
    .option("subscribe", arguments.topic)
    .option("startingOffsets", "earliest")
    .load()
)

text = sf.col("value").cast("string")
schema = "at TIMESTAMP, city STRING, fare DOUBLE, unparsed STRING"
ride = sf.from_json(text, schema, {"columnNameOfCorruptRecord": "unparsed"})
# from_json reports none of these faults. It replaces characters, ignores a second object,
# completes a partial time, moves one that the clocks skip, and takes any number for seconds.
is_utf8 = sf.format_string("%s", text) == text
is_one_object = sf.json_array_length(sf.format_string("[%s]", text)) == 1
without_pairs = sf.regexp_replace(text, r"(?i)\\\\|\\ud[89ab]..\\ud[c-f]..", "")
has_half_a_pair = without_pairs.rlike(r"(?i)\\ud[89a-f]")
at = sf.translate(sf.get_json_object(text, "$.at"), "T", " ")
is_instant = at.rlike(r"^\d{9,10}$|^\d{4}-\d\d-\d\d \d\d:.*(Z|[+-][\d:]+)$")
is_local_time = at.startswith(sf.date_format("ride.at", "yyyy-MM-dd HH:mm"))
has_time = is_instant | is_local_time
parsed = sf.col("ride.unparsed").isNull() & is_utf8 & is_one_object & has_time & ~has_half_a_pair

rides = messages.withColumn("ride", ride).select(
    # A message that was not parsed in full gets no time, so the sink makes a dead letter of it.
    sf.when(parsed, sf.col("ride.at")).alias("at"),
    "ride.city",
    "ride.fare",
    "partition",
    "offset",
    # With unsupported=skip, a struct stays out of the table, but a dead letter has it.
    sf.struct(text.alias("text")).alias("message"),
)

writer = (
    rides.writeStream.format("questdb-sf")
    .option("addr", os.environ.get("QUESTDB_ADDR", "localhost:9000"))
    .option("table", "rides")
    .option("timestamp", "at")
    .option("symbols", "city")
    .option("create_table", "on")
    # These three identify a message, so one that is sent again replaces its own row.
    .option("dedup_keys", "at,partition,offset")
    .option("unsupported", "skip")
    .option("on_row_error", "dead_letter")
    .option("dead_letter_dir", f"{arguments.state}/letters")
    .option("checkpointLocation", f"{arguments.state}/checkpoint")
    .options(**dict(option.split("=", 1) for option in arguments.options))
)
if arguments.real_time:
    writer = writer.outputMode("update").trigger(realTime=arguments.real_time)
writer.start().awaitTermination()
