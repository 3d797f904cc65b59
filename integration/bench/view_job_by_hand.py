"""``examples/first_job.py`` as one would write it with ``from_json`` and QuestDB's Python client.

It has the example's settings and view, but no dead letters, and a repeated micro-batch would double its rides.
"""

from __future__ import annotations

import argparse
import itertools
from collections.abc import Callable, Iterator
from typing import Any
from urllib.parse import urlencode
from urllib.request import urlopen

from pyspark.sql import SparkSession
from pyspark.sql import functions as sf

VIEW = (
    "SELECT at, city, first_not_null(fare) AS open, max(fare) AS high, min(fare) AS low,"
    " last_not_null(fare) AS close, count() AS rides FROM {} SAMPLE BY 1m"
)


def create(addr: str, table: str, view: str) -> None:
    """Creates the table and its view."""
    for statement in (
        f'TABLE {table} ("at" TIMESTAMP, city SYMBOL, fare DOUBLE) TIMESTAMP("at") PARTITION BY DAY WAL',
        f"MATERIALIZED VIEW {view} AS ({VIEW.format(table)})",
    ):
        urlopen(f"http://{addr}/exec?{urlencode({'query': f'CREATE {statement}'})}").close()


def parse(messages: Any) -> Any:
    """Returns the rides in the column ``value``."""
    fields = sf.from_json("value", "at TIMESTAMP, city STRING, fare DOUBLE")
    return messages.select(fields.alias("ride")).select("ride.*").where("at IS NOT NULL")


def writer(addr: str, table: str) -> Callable[[Any, int], None]:
    """Returns the function for ``foreachBatch``."""

    def send(batches: Iterator[Any]) -> Iterator[Any]:
        import pyarrow as pa
        import questdb

        if (first := next(batches, None)) is not None:
            rows = pa.RecordBatchReader.from_batches(
                first.schema, itertools.chain([first], batches)
            )
            with questdb.QuestDB.from_conf(f"ws::addr={addr};query_pool_min=0;") as db:
                db.dataframe(rows, table_name=table, schema_overrides={"city": "symbol"}, at="at")
        yield from ()

    def write(batch: Any, _: int) -> None:
        batch.mapInArrow(send, "nothing long").write.format("noop").mode("append").save()

    return write


def main() -> None:
    """Stores the messages that are there."""
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("--files", "--addr", "--state"):
        parser.add_argument(name, required=True)
    arguments = parser.parse_args()
    create(arguments.addr, "rides", "ride_minutes")
    spark = SparkSession.builder.getOrCreate()
    rides = parse(spark.readStream.option("maxFilesPerTrigger", 10).text(arguments.files))
    stream = rides.writeStream.foreachBatch(writer(arguments.addr, "rides"))
    stream.trigger(availableNow=True).start(checkpointLocation=arguments.state).awaitTermination()


if __name__ == "__main__":
    main()
