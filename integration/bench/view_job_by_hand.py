"""``examples/first_job.py`` as one would write it with ``from_json`` and QuestDB's Python client.

It has the example's settings and view, but no dead letters, and a repeated micro-batch would double its rides.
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

for statement in (
    'TABLE rides ("at" TIMESTAMP, city SYMBOL, fare DOUBLE) TIMESTAMP("at") PARTITION BY DAY WAL',
    "MATERIALIZED VIEW ride_minutes AS (SELECT at, city, first_not_null(fare) AS open,"
    " max(fare) AS high, min(fare) AS low, last_not_null(fare) AS close, count() AS rides"
    " FROM rides SAMPLE BY 1m)",
):
    urlopen(f"http://{arguments.addr}/exec?{urlencode({'query': f'CREATE {statement}'})}").close()

spark = SparkSession.builder.getOrCreate()
fields = sf.from_json("value", "at TIMESTAMP, city STRING, fare DOUBLE")
rides = (
    spark.readStream.option("maxFilesPerTrigger", 10)
    .text(arguments.files)
    .select(fields.alias("ride"))
    .select("ride.*")
    .where("at IS NOT NULL")
)


def send(batches):
    import pyarrow as pa
    import questdb

    if (first := next(batches, None)) is not None:
        stream = pa.RecordBatchReader.from_batches(first.schema, itertools.chain([first], batches))
        with questdb.QuestDB.from_conf(f"ws::addr={arguments.addr};query_pool_min=0;") as db:
            db.dataframe(stream, table_name="rides", schema_overrides={"city": "symbol"}, at="at")
    yield from ()


def write(batch, _):
    batch.mapInArrow(send, "nothing long").write.format("noop").mode("append").save()


writer = rides.writeStream.foreachBatch(write).trigger(availableNow=True)
writer.start(checkpointLocation=arguments.state).awaitTermination()
