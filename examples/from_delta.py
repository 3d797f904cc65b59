"""From Delta: each run applies a table's new inserts, updates and deletes to the table `orders`.

The Delta table has delta.enableChangeDataFeed=true, a timestamp `ts`, and at most one row for each `id`.
The job only adds or replaces rows, so a deleted row stays with a mark. Read the copy like this:

    SELECT * FROM orders WHERE NOT deleted

If the Delta table has its own column `deleted`, the mark is `sf_deleted`. The same goes for `change`.
"""

import argparse
import os
import sys

from delta import DeltaTable, configure_spark_with_delta_pip
from pyspark.sql import DataFrame, SparkSession
from pyspark.sql.functions import expr, lit

from questdb_sf.spark import configure

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("source", help="the Delta table's directory")
parser.add_argument("checkpoint", help="a directory that remembers which changes are applied")
arguments = parser.parse_args()

delta = {
    "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
    "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
}
builder = configure(SparkSession.builder.config(map=delta))
spark = configure_spark_with_delta_pip(builder).getOrCreate()

table = "orders"
keys = ["ts", "id"]
server = {
    "addr": os.environ.get("QUESTDB_ADDR", "localhost:9000"),
    "reconnect_max_duration_millis": "0",  # wait for as long as an outage lasts
}

feed = (
    spark.readStream.format("delta")
    .option("readChangeFeed", "true")
    # The first batch must be the whole snapshot, to show which rows are gone.
    .option("maxFilesPerTrigger", 2**31 - 1)
    .load(arguments.source)
)


def read(**options: str) -> DataFrame:
    return spark.read.format("questdb-sf").load(**server, **options)


tables = read(query="SELECT table_name FROM tables()").collect()
exists = table.lower() in {name.lower() for (name,) in tables}
copy_columns = {name.lower() for name in read(table=table).columns} if exists else set()
source_columns = {name.lower() for name in feed.columns}


def added_column(name: str) -> str:
    """Names a column that the job adds. It replaces none of the source, and keeps its name in a copy."""
    names = [name, f"sf_{name}"]
    free = [one for one in names if one not in source_columns]
    if not free:
        sys.exit(f"The source has both {name} and sf_{name}. Rename one of them in `feed`.")
    in_copy = [one for one in free if one in copy_columns]
    if len(in_copy) == 1:
        return in_copy[0]
    if copy_columns.intersection(names) and not read(table=table).isEmpty():
        sys.exit(
            f"In the table '{table}', the column {name} or sf_{name} may hold values of the source or "
            "of this job. Nothing was written. Rename or drop that table in QuestDB, and run the job "
            "with a new checkpoint to copy the source again."
        )
    return free[0]


deleted, change = added_column("deleted"), added_column("change")
if change in copy_columns:
    # The copy's rows would win over those of a source whose versions have begun again.
    (copied,) = read(table=table).selectExpr(f"max({change})").collect()[0]
    latest = DeltaTable.forPath(spark, arguments.source).history(1).collect()[0].version
    if copied is not None and copied // 2 > latest:
        sys.exit(
            f"The table '{table}' has rows of version {copied // 2}, but the source is at version "
            f"{latest}, so it was recreated or is another table. Nothing was written. Rename or drop "
            "that table in QuestDB, and run the job with a new checkpoint to copy the source again."
        )

changes = (
    # An update deletes the old row and inserts the new one. If it changes ts or id, the two have
    # different keys, and the old one stays marked. Otherwise the new one wins by its odd version.
    feed.withColumn(deleted, expr("_change_type IN ('delete', 'update_preimage')"))
    .withColumn(change, expr(f"2 * _commit_version + if({deleted}, 0, 1)"))
    .drop("_change_type", "_commit_version", "_commit_timestamp")
)


def upsert(rows: DataFrame) -> None:
    (
        rows.write.format("questdb-sf")
        .mode("append")
        .options(**server, timestamp="ts", create_table="on")
        .options(dedup_keys=",".join(keys), version_column=change)
        .option("allow", "COLUMNS_OMITTED")  # the source may have dropped or renamed a column
        .save(table)
    )


def apply(batch: DataFrame, batch_id: int) -> None:
    # A new checkpoint starts with a snapshot, which does not say what was deleted since the last run.
    if batch_id == 0 and {deleted, change} <= copy_columns:
        missing = read(table=table).where(f"NOT {deleted}").join(batch, keys, "anti")
        upsert(missing.withColumn(deleted, lit(True)))
    upsert(batch)


query = (
    changes.writeStream.foreachBatch(apply)
    .option("checkpointLocation", arguments.checkpoint)
    .trigger(availableNow=True)  # without this line, it follows the table
    .start()
)
query.awaitTermination()
