"""``examples/whole_job.py`` as one would write it with ``from_json`` and QuestDB's Python client.

It has the example's settings and bars, but no dead letters, and a repeated micro-batch would double its rides.
"""

import argparse
import itertools
from urllib.parse import urlencode
from urllib.request import urlopen

from pyspark.sql import SparkSession
from pyspark.sql import functions as sf

parser = argparse.ArgumentParser(description=__doc__)
for name in ("--files", "--addr", "--state"):
    parser.add_argument(name, required=True)
arguments = parser.parse_args()

for table in (
    'rides ("at" TIMESTAMP, city SYMBOL, fare DOUBLE) TIMESTAMP("at") PARTITION BY DAY WAL',
    "ride_bars (ts TIMESTAMP, city SYMBOL, open DOUBLE, high DOUBLE, low DOUBLE, close DOUBLE,"
    " rides LONG) TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, city)",
):
    urlopen(f"http://{arguments.addr}/exec?{urlencode({'query': f'CREATE TABLE {table}'})}").close()

spark = SparkSession.builder.config("spark.sql.shuffle.partitions", 2).getOrCreate()
fields = sf.from_json("value", "at TIMESTAMP, city STRING, fare DOUBLE")
rides = (
    spark.readStream.option("maxFilesPerTrigger", 10)
    .text(arguments.files)
    .select(fields.alias("ride"))
    .select("ride.*")
    .where("at IS NOT NULL")
)
bars = (
    rides.where("fare IS NOT NULL")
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


def start(rows, mode, table, time):
    def send(batches):
        import pyarrow as pa
        import questdb

        if (first := next(batches, None)) is not None:
            every = itertools.chain([first], batches)
            stream = pa.RecordBatchReader.from_batches(first.schema, every)
            with questdb.QuestDB.from_conf(f"ws::addr={arguments.addr};query_pool_min=0;") as db:
                db.dataframe(stream, table_name=table, schema_overrides={"city": "symbol"}, at=time)
        yield from ()

    def write(batch, _):
        batch.mapInArrow(send, "nothing long").write.format("noop").mode("append").save()

    writer = rows.writeStream.foreachBatch(write).outputMode(mode).trigger(availableNow=True)
    return writer.start(checkpointLocation=f"{arguments.state}/{table}")


for query in [start(rides, "append", "rides", "at"), start(bars, "update", "ride_bars", "ts")]:
    query.awaitTermination()
