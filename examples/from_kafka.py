"""From Kafka: JSON messages become columns. Messages that are sent again change nothing."""

import json
import os
import tempfile
import time
from urllib.parse import urlencode
from urllib.request import urlopen

from pyspark.sql import SparkSession
from pyspark.sql.functions import col, from_json

from questdb_sf.spark import configure

addr = os.environ.get("QUESTDB_ADDR", "localhost:9000")


def sql(query):
    url = f"http://{addr}/exec?" + urlencode({"query": query})
    with urlopen(url) as answer:
        return json.load(answer)["dataset"]


spark = configure(SparkSession.builder).getOrCreate()

# Kafka's columns, without a broker. With one, replace `messages` by
#     spark.readStream.format("kafka")
#     .option("kafka.bootstrap.servers", "localhost:9092").option("subscribe", "rides").load()
# and start Spark with --packages org.apache.spark:spark-sql-kafka-0-10_2.13:4.3.0.
messages = (
    spark.readStream.format("rate-micro-batch")
    .option("rowsPerBatch", 900)
    .option("startTimestamp", 1_767_225_600_000)  # 2026-01-01
    .load()
    .selectExpr(
        "CAST('taxi-' || value % 7 AS BINARY) AS key",
        "CAST(to_json(named_struct('city', 'Lyon', 'fare', value / 4)) AS BINARY) AS value",
        "CAST(value % 3 AS INT) AS partition",
        "value DIV 3 AS offset",
        "timestamp",
    )
)

# FAILFAST: a message that is not JSON fails the query, instead of becoming a row of nulls.
ride = from_json(col("value").cast("string"), "city STRING, fare DOUBLE", {"mode": "FAILFAST"})
rides = messages.select(
    col("key").cast("string").alias("taxi"), ride.alias("ride"), "partition", "offset", "timestamp"
).select("taxi", "ride.*", "partition", "offset", "timestamp")

# Run twice, each time with a new checkpoint, so Spark sends every message again.
for attempt in (1, 2):
    query = (
        rides.writeStream.format("questdb-sf")
        .option("addr", addr)
        .option("table", "rides")
        .option("timestamp", "timestamp")
        .option("symbols", "taxi,city")
        .option("create_table", "on")
        # These three fields never change, and together they identify a message.
        .option("dedup_keys", "timestamp,partition,offset")
        .option("checkpointLocation", tempfile.mkdtemp())
        .trigger(availableNow=True)  # stops when caught up; omit to keep running
        .start()
    )
    query.awaitTermination()
    print("attempt", attempt, "sent", query.lastProgress["numInputRows"], "messages")

while (rows := sql("SELECT count() FROM rides")[0][0]) < 900:
    time.sleep(0.1)  # visible a moment after they are acknowledged
print(rows, "rows; highest fares:")
print(*sql("SELECT taxi, city, fare FROM rides ORDER BY fare DESC LIMIT 3"), sep="\n")
