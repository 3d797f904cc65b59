"""Loads a CSV file whose header has names that QuestDB refuses, such as `Price (USD)`."""

import os
import tempfile
from pathlib import Path

from pyspark.sql import SparkSession

from questdb_sf.spark import configure

file = Path(tempfile.mkdtemp()) / "trades.csv"
file.write_text(
    "Time,Pair,Price (USD)\n"
    "2026-01-05T09:30:00Z,ETH-USD,2615.54\n"
    "2026-01-05T09:30:00Z,BTC-USD,39269.98\n"
)

spark = configure(SparkSession.builder).getOrCreate()
trades = spark.read.csv(str(file), header=True, inferSchema=True)
(
    trades.write.format("questdb-sf")
    .option("addr", os.environ.get("QUESTDB_ADDR", "localhost:9000"))
    .option("table", "csv_trades")
    .option("column_names", "clean")  # Price (USD) becomes Price_USD
    .option("timestamp", "Time")
    .option("symbols", "Pair")
    .option("create_table", "on")
    .option("dedup_keys", "Time,Pair")  # loading the file again changes nothing
    .mode("append")
    .save()
)
print(trades.count(), "rows written to csv_trades")
