"""Changes a Delta table, and runs examples/from_delta.py after each group of commits. It needs Delta's Spark.

The first application and the restarted one each end by printing the table's rows as JSON.
"""

from __future__ import annotations

import json
import runpy
import sys

from tests.harness.server import REPOSITORY

_ROWS = (
    "SELECT timestamp_seconds(1772930000 + 600 * id) ts, id, id / 8 price, 'new' state FROM range"
)
BATCHES = {
    "first": [
        [
            f"CREATE TABLE {{t}} USING delta TBLPROPERTIES (delta.enableChangeDataFeed = true) AS {_ROWS}(200)"
        ],
        [
            "UPDATE {t} SET price = price + 1, state = 'paid' WHERE id % 2 = 0",
            "UPDATE {t} SET state = NULL, ts = if(id < 99, ts - INTERVAL 1 DAY, ts) WHERE id % 3 = 0",
            "DELETE FROM {t} WHERE id % 5 = 0",
        ],
    ],
    "restarted": [
        [
            # One commit deletes and inserts the same keys, revives deleted rows, and moves times back.
            f"INSERT INTO {{t}} REPLACE WHERE id < 50 {_ROWS}(40)",
            "UPDATE {t} SET price = price * 2 WHERE id % 7 = 0",
        ]
    ],
}


def main(application: str, source: str, checkpoint: str) -> None:
    from delta import configure_spark_with_delta_pip
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    settings = {
        "spark.sql.extensions": "io.delta.sql.DeltaSparkSessionExtension",
        "spark.sql.catalog.spark_catalog": "org.apache.spark.sql.delta.catalog.DeltaCatalog",
        "spark.databricks.delta.snapshotPartitions": "1",
        "spark.sql.shuffle.partitions": "3",
        "spark.jars.ivy": str(REPOSITORY / "build/ivy-delta"),
        "spark.jars.ivySettings": str(
            REPOSITORY / "integration/suites/applications/ivysettings.xml"
        ),
        "spark.ui.enabled": "false",
    }
    builder = configure(SparkSession.builder.master("local[2]").config(map=settings))
    spark = configure_spark_with_delta_pip(builder).getOrCreate()
    table = f"delta.`{source}`"
    sys.argv[1:] = [source, checkpoint]
    for commits in BATCHES[application]:
        for statement in commits:
            spark.sql(statement.format(t=table))
        runpy.run_path(str(REPOSITORY / "examples/from_delta.py"), run_name="__main__")
    rows = spark.sql(f"SELECT id, unix_micros(ts), price, state FROM {table}").collect()
    print(json.dumps(sorted(rows)))


if __name__ == "__main__":
    main(*sys.argv[1:])
