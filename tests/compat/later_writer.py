"""Leaves the forms that are stored since 0.5.0. `record.py` runs it with the Python of a release.

The tests rely on these tables and values, so change nothing that exists here: add.
"""

from __future__ import annotations

import json
import re
import shutil
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from tests.compat import database, writer
from tests.harness.database import QuestDb
from tests.harness.gateway import Gateway
from tests.harness.ports import free_port

NANOS = "2024-01-01T00:00:00.123456789Z"
CUT = "2024-01-01T00:00:00.123456Z"
MESSAGE = {
    "source": {"pair": "BTC"},
    "data": [{"T": NANOS, "q": q, "due": "05.03.2024"} for q in (1, 300, 2, 400)],
}
"""Two of its rows do not fit a BYTE."""
DAILY = "(ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
REWRITES = {
    "plain_staged": "DROP PARTITION",
    "plain_dropped": 'INSERT ATOMIC INTO "plain_dropped"',
    "plain_inserted": "DROP TABLE .*_ready",
    "keyed_dropped": 'INSERT ATOMIC INTO "keyed_dropped"',
}
"""The tables of dead rewrites, each with the statement before which its write died."""


def create_trades(server: QuestDb, quantity: str) -> None:
    server.sql(
        f"CREATE TABLE trades (ts TIMESTAMP, pair VARCHAR, n INT, qty {quantity}, due TIMESTAMP)"
        " TIMESTAMP(ts) PARTITION BY DAY WAL"
    )


def catalog(spark: Any, name: str, addr: str) -> str:
    """Defines a catalog, and returns its name."""
    spark.conf.set(f"spark.sql.catalog.{name}", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set(f"spark.sql.catalog.{name}.addr", addr)
    return name


def day(number: int, value: int) -> str:
    """A query for one row."""
    return f"SELECT TIMESTAMP '2026-01-0{number} 08:00:00Z' ts, {value}L v"


def replace_day(spark: Any, table: str, number: int, value: int) -> None:
    times = f"ts >= '2026-01-0{number} 00:00:00Z' AND ts < '2026-01-0{number + 1} 00:00:00Z'"
    spark.sql(f"INSERT INTO {table} REPLACE WHERE {times} {day(number, value)}")


def create_days(server: QuestDb, table: str) -> None:
    """Three days, each with one row of the value 1."""
    server.sql(f"CREATE TABLE {table} {DAILY}")
    server.sql(
        f"INSERT INTO {table} SELECT timestamp_sequence('2026-01-01T08', 86400000000L), 1"
        " FROM long_sequence(3)"
    )
    server.await_applied(table)


def _create_pairs(server: QuestDb, table: str) -> None:
    """Three days, each with rows of the value 1 for the keys a and b."""
    keys = "DEDUP UPSERT KEYS(ts, k)" if table.startswith("keyed") else ""
    server.sql(f"CREATE TABLE {table} {DAILY.replace('v LONG', 'k SYMBOL, v LONG')} {keys}")
    rows = (f"('2026-01-0{number}T08', '{key}', 1)" for number in (1, 2, 3) for key in "ab")
    server.sql(f"INSERT INTO {table} VALUES {', '.join(rows)}")
    server.await_applied(table)


def _create_uneven_days(server: QuestDb, table: str) -> None:
    """Four days, each with a row of the value 1. The second also has a 0, and may be Parquet."""
    create_days(server, table)
    server.sql(f"INSERT INTO {table} VALUES ('2026-01-02T12', 0), ('2026-01-04T08', 1)")
    if table.startswith("parquet"):
        server.sql(f"ALTER TABLE {table} CONVERT PARTITION TO PARQUET LIST '2026-01-02'")
    server.await_applied(table)


def _write_files(spark: Any, server: QuestDb, release: str, directory: Path) -> None:
    away = f"127.0.0.1:{free_port()}"
    stream = directory / "cuts"
    options: dict[str, Any] = {"table": "cuts", "time_precision": "truncate"}
    writer.run_one_batch(spark, away, release, "store", stream, f"'{NANOS}' AS seen", **options)
    shutil.rmtree(stream / "checkpoint")

    create_trades(server, "BYTE")
    spark.sql(f"SELECT '{json.dumps(MESSAGE)}' value").write.format("questdb-sf").save(
        "trades",
        mode="append",
        addr=server.addr,
        timestamp="ts",
        time_precision="truncate",
        json_column="value",
        json_rows="data",
        json_schema="ts TIMESTAMP, pair STRING, n INT, qty INT, due DATE",
        json_fields="ts T, pair $.source.pair, n #, qty q",
        json_formats="due 'dd.MM.yyyy'",
        on_row_error="dead_letter",
        dead_letter_dir=str(directory / "message-letters"),
    )


def _write_tables(spark: Any, server: QuestDb, directory: Path) -> None:
    db = catalog(spark, "direct", server.addr)
    spark.sql("SELECT 1L id, DATE '2026-01-01' day").write.saveAsTable(f"{db}.guessed")

    spark.sql(f"CREATE TABLE {db}.recreated (ts TIMESTAMP, due DATE)")
    server.sql("DROP TABLE recreated")
    server.sql(
        "CREATE TABLE recreated (ts TIMESTAMP, due TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    server.sql("INSERT INTO recreated VALUES ('2026-01-01', '2026-01-01T12')")
    server.await_applied("recreated")
    spark.table(f"{db}.recreated").collect()  # it marks the table as no rebase

    # Since 0.11.0, a schema is a prefix of the table's name.
    spark.sql(f"CREATE TABLE {db}.silver.invoices (ts TIMESTAMP, due DATE, code VARCHAR(3))")
    spark.sql(
        f"INSERT INTO {db}.silver.invoices"
        " VALUES (TIMESTAMP '2026-01-01 08:00:00Z', DATE '2026-02-01', 'FRA')"
    )
    for table in ("guessed", "recreated", "silver.invoices"):
        database.save(server, table, directory / f"{table}.json")


def _write_leftovers(spark: Any, server: QuestDb, directory: Path) -> None:
    """Saves the tables just before a statement of a write, which is what a kill at that moment leaves."""
    with Gateway(server) as gateway:
        db = catalog(spark, "stopped", gateway.addr)
        spark.conf.set(f"spark.sql.catalog.{db}.reconnect_max_duration_millis", "2000")
        gateway.sql_error = "stopped"

        def stop(table: str, before: str, write: Callable[[], object]) -> None:
            stopped = False

            def status(request: str) -> int | None:
                nonlocal stopped
                if not stopped and re.search(before, request):
                    database.save(server, table, directory / f"{table}.json")
                    stopped = True
                # Without the table's definition, an overwrite replaces the rows in place.
                return 400 if stopped or "SHOW CREATE TABLE" in request else None

            gateway.status = status
            with suppress(Exception):
                write()
            assert stopped, f"no write to {table} reached {before}: {gateway.requests[-5:]}"

        for table in ("emptied", "unbegun", "deleted", "taken"):
            create_days(server, table)
        stop("emptied", "INSERT ATOMIC", lambda: replace_day(spark, f"{db}.emptied", 2, 5))
        stop("unbegun", "INSERT INTO .*_ready", lambda: replace_day(spark, f"{db}.unbegun", 2, 5))
        delete = f"DELETE FROM {db}.deleted WHERE ts >= '2026-01-03 00:00:00Z'"
        stop("deleted", "DROP TABLE .*_ready", lambda: spark.sql(delete))
        create = f"CREATE TABLE {db}.created AS {day(1, 5)}"
        stop("created", "RENAME TABLE", lambda: spark.sql(create))
        # The second and the third write stop while they finish the first.
        for _ in range(3):
            overwrite = f"INSERT OVERWRITE {db}.taken {day(2, 5)}"
            stop("taken", "INSERT ATOMIC", lambda text=overwrite: spark.sql(text))

        # Since 0.9.0, a rewrite keeps surviving rows in its staging table.
        rows = "k = 'b' AND ts >= '2026-01-02 00:00:00Z' AND ts < '2026-01-03 00:00:00Z'"
        new = "SELECT TIMESTAMP '2026-01-02 09:00:00Z' ts, 'b' k, 5L v"
        for table, before in REWRITES.items():
            text = f"DELETE FROM {db}.{table} WHERE {rows}"
            if table.startswith("keyed"):
                text = f"INSERT INTO {db}.{table} REPLACE WHERE {rows} {new}"
            _create_pairs(server, table)
            stop(table, before, lambda text=text: spark.sql(text))

        # Since 0.10.0, a claim names its Parquet partitions and the spans of the old rows. No table
        # here has both, because the test server returns null for the span of a Parquet partition.
        second = "ts >= '2026-01-02 00:00:00Z' AND ts < '2026-01-03 00:00:00Z'"
        delete = f"DELETE FROM {{}} WHERE v > 0 AND {second}"
        replace = f"INSERT INTO {{}} REPLACE WHERE {second} {day(2, 5)}"
        rewrite = (
            "INSERT INTO {} REPLACE WHERE v > 0 AND ts >= '2026-01-02 00:00:00Z'"
            " AND ts < '2026-01-04 00:00:00Z' SELECT TIMESTAMP '2026-01-03 09:00:00Z' ts, 5L v"
        )
        for table, statement, before in (
            ("parquet_dropped", delete, 'INSERT ATOMIC INTO "parquet_dropped"'),
            ("parquet_inserted", delete, "CONVERT PARTITION TO PARQUET"),
            ("parquet_emptied", replace, 'INSERT ATOMIC INTO "parquet_emptied"'),
            ("spanned", rewrite, 'INSERT ATOMIC INTO "spanned"'),
        ):
            text = statement.format(f"{db}.{table}")
            _create_uneven_days(server, table)
            stop(table, before, lambda text=text: spark.sql(text))


def main(addr: str, release: str, directory: Path) -> None:
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    server = QuestDb()
    server.port = int(addr.rpartition(":")[2])
    writer.script(addr, hold_acks=False)
    builder = SparkSession.builder.master("local[1]").config("spark.ui.enabled", "false")
    builder = builder.config("spark.sql.session.timeZone", "UTC")
    spark = configure(builder.config("spark.driver.host", "127.0.0.1")).getOrCreate()
    _write_files(spark, server, release, directory)
    _write_tables(spark, server, directory / "tables")
    _write_leftovers(spark, server, directory / "tables")
    spark.stop()


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], Path(sys.argv[3]))
