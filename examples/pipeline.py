"""QuestDB as a sink in Declarative Pipelines (Spark 4.1 and later)."""

import os

from pyspark import pipelines as dp
from pyspark.sql import DataFrame, SparkSession

dp.create_sink(
    name="machines",
    format="questdb-sf",
    options={
        "addr": os.environ.get("QUESTDB_ADDR", "localhost:9000"),
        "table": "pipeline_machines",
        "timestamp": "timestamp",
        "dedup_keys": "timestamp,value",
    },
)


@dp.append_flow(target="machines")
def ovens() -> DataFrame:
    """1000 rows per run; each run continues where the last one stopped."""
    return (
        SparkSession.active()
        .readStream.format("rate-micro-batch")
        .option("rowsPerBatch", 1000)
        .option("startTimestamp", 1_767_225_600_000)  # 2026-01-01
        .load()
    )
