"""The stream of compose.yaml: 1,000 rows a second, which wait on disk while QuestDB is down."""

import os
from pathlib import Path

from pyspark.sql import SparkSession

spark = SparkSession.builder.appName("readings").getOrCreate()
readings = spark.readStream.format("rate").option("rowsPerSecond", 1000).load()
query = (
    readings.writeStream.format("questdb-sf")
    .option("addr", os.environ["QUESTDB_ADDR"])
    .option("initial_connect", "wait")  # a stopped container has no DNS name
    .option("table", "readings")
    .option("timestamp", "timestamp")
    .option("dedup_keys", "timestamp,value")
    .option("commit_on", "store")
    .option("sf_dir", str(Path("slots").resolve()))
    .option("checkpointLocation", str(Path("checkpoint").resolve()))
    .trigger(processingTime="1 second")
    .start()
)
query.awaitTermination()
