"""Loads a folder of Parquet files. Their types become the table's."""

import os
import tempfile

from pyspark.sql import SparkSession

from questdb_sf.spark import configure

spark = configure(SparkSession.builder).getOrCreate()

folder = f"{tempfile.mkdtemp()}/sales"
spark.range(1000).selectExpr(
    "id AS sale",
    "CAST(id / 4 AS DECIMAL(10, 2)) AS amount",
    "TIMESTAMP'2026-01-01 00:00:00Z' + id * INTERVAL '1' HOUR AS sold",
).write.parquet(folder)

# Without mergeSchema, Spark drops the columns that only some files have.
sales = spark.read.parquet(folder, mergeSchema=True)
if skipped := spark.read.parquet(folder, recursiveFileLookup=True).count() - sales.count():
    raise ValueError(
        f"Spark would skip {skipped} rows in {folder} or its subfolders. Read it with "
        "recursiveFileLookup=True, or put all files into folders such as year=2026."
    )
(
    sales.write.format("questdb-sf")
    .option("addr", os.environ.get("QUESTDB_ADDR", "localhost:9000"))
    .option("table", "parquet_sales")
    .option("timestamp", "sold")
    .option("partition_by", "MONTH")
    .option("dedup_keys", "sold,sale")  # loading the folder again changes nothing
    .mode("append")
    .save()
)
print(sales.count(), "rows written to parquet_sales")
