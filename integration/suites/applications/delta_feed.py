"""Changes a Delta table, and runs examples/from_delta.py after each group of commits. It needs Delta's Spark.

The first application and the restarted one each end by printing the table's rows as JSON. The first
runs the job of 0.8.0. The application ``changed`` checks its own copies.
"""

from __future__ import annotations

import json
import os
import sys
from pathlib import Path
from typing import Any

from tests.harness.delta import session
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


def run_example(source: str, checkpoint: str, table: str = "orders") -> None:
    script = (REPOSITORY / "examples/from_delta.py").read_text(encoding="utf-8")
    sys.argv[1:] = [source, checkpoint]
    exec(script.replace('"orders"', f'"{table}"'), {"__name__": "__main__"})


def run_job_of_0_8(spark: Any, source: str, checkpoint: str, table: str = "orders") -> None:
    from pyspark.sql.functions import expr

    (
        spark.readStream.format("delta")
        .load(source, readChangeFeed="true", maxFilesPerTrigger=2**31 - 1)
        .withColumn("deleted", expr("_change_type IN ('delete', 'update_preimage')"))
        .withColumn("change", expr("2 * _commit_version + if(deleted, 0, 1)"))
        .drop("_change_type", "_commit_version", "_commit_timestamp")
        .writeStream.format("questdb-sf")
        .options(addr=os.environ["QUESTDB_ADDR"], table=table, timestamp="ts", create_table="on")
        .options(dedup_keys="ts,id", version_column="change", checkpointLocation=checkpoint)
        .trigger(availableNow=True)
        .start()
        .awaitTermination()
    )


def change_columns_and_checkpoints(spark: Any, source: str, checkpoints: Path) -> None:
    delta = f"delta.`{source}`"

    def stored(table: str) -> Any:
        return spark.read.format("questdb-sf").load(table, addr=os.environ["QUESTDB_ADDR"])

    def assert_copied(checkpoint: str, rows: int) -> None:
        run_example(source, str(checkpoints / checkpoint))
        expected = spark.sql(f"SELECT * FROM {delta}")
        live = stored("orders").where("NOT sf_deleted").select(expected.columns).collect()
        assert sorted(live) == sorted(expected.collect())
        assert len(live) == rows

    def assert_rejected(checkpoint: str, table: str, reason: str, path: str = source) -> None:
        before, message = sorted(stored(table).collect()), ""
        try:
            run_example(path, str(checkpoints / checkpoint), table)
        except SystemExit as error:
            message = str(error)
        assert reason in message
        assert sorted(stored(table).collect()) == before

    spark.sql(
        f"CREATE TABLE {delta} USING delta TBLPROPERTIES (delta.enableChangeDataFeed = true) "
        f"AS SELECT *, id % 4 = 0 Deleted, id / 2 CHANGE FROM ({_ROWS}(40))"
    )
    # Delta 4 rejects column mapping and a change feed together in CREATE TABLE AS SELECT.
    spark.sql(f"ALTER TABLE {delta} SET TBLPROPERTIES (delta.columnMapping.mode = 'name')")
    run_job_of_0_8(spark, source, str(checkpoints / "old"), "old_orders")
    assert_copied("1", 40)
    spark.sql(f"DELETE FROM {delta} WHERE id < 10")
    assert_copied("1", 30)
    # That job has overwritten the source's values in its copy.
    assert_rejected("old", "old_orders", "Rename or drop that table")

    # Delta rejects the checkpoint after a rename.
    spark.sql(f"UPDATE {delta} SET ts = ts + INTERVAL 1 DAY WHERE id < 15")
    spark.sql(f"DELETE FROM {delta} WHERE id >= 30")
    spark.sql(f"ALTER TABLE {delta} RENAME COLUMN price TO cost")
    assert_copied("2", 20)
    spark.sql(f"DELETE FROM {delta}")
    assert_copied("3", 0)

    recreated = f"{source}_again"
    spark.sql(
        f"CREATE TABLE delta.`{recreated}` USING delta TBLPROPERTIES (delta.enableChangeDataFeed = true) "
        f"AS SELECT * FROM {delta}"
    )
    assert_rejected("again", "orders", "it was recreated", recreated)

    spark.sql(f"ALTER TABLE {delta} ADD COLUMN SF_CHANGE INT")
    assert_rejected("4", "orders", "both change and sf_change")
    spark.sql(f"ALTER TABLE {delta} DROP COLUMNS (Deleted, SF_CHANGE)")
    assert_rejected("4", "orders", "Rename or drop that table")


def main(application: str, source: str, checkpoint: str) -> None:
    spark = session({})
    if application == "changed":
        change_columns_and_checkpoints(spark, source, Path(checkpoint))
        return
    table = f"delta.`{source}`"
    for commits in BATCHES[application]:
        for statement in commits:
            spark.sql(statement.format(t=table))
        if application == "first":
            run_job_of_0_8(spark, source, checkpoint)
        else:
            run_example(source, checkpoint)
    rows = spark.sql(f"SELECT id, unix_micros(ts), price, state FROM {table}").collect()
    print(json.dumps(sorted(rows)))


if __name__ == "__main__":
    main(*sys.argv[1:])
