"""One write of each kind, for tests of what all writes need from a server."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

from questdb_sf.spark import execute
from tests.harness.database import QuestDb
from tests.harness.spark import Feed, finish

LARGE = 1_000_000
"""The fewest rows for which a default append uses several groups."""


def create_tables(server: QuestDb, table: str) -> None:
    """Creates the table, and one with deduplication keys. Each has the values 1 and 2 on one day."""
    columns = "(ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
    for name, keys in ((table, ""), (f"{table}_keys", "DEDUP UPSERT KEYS(ts)")):
        server.sql(f"CREATE TABLE {name} {columns} {keys}")
        server.sql(f"INSERT INTO {name} VALUES (1000000, 1), (2000000, 2)")
        server.settle(name)


def writes(
    spark: Any, catalog: str, table: str, work: Path, **options: str
) -> dict[str, Callable[[], object]]:
    """The writes by name. In this order, they leave 2 to 5 in the table and 6 in the one with keys."""
    spark.conf.set(f"spark.sql.catalog.{catalog}", "org.questdbsf.spark.QuestDbCatalog")
    for key, value in options.items():
        spark.conf.set(f"spark.sql.catalog.{catalog}.{key}", value)
    target = {**options, "table": table, "timestamp": "ts"}
    name = f"{catalog}.{table}"

    def row(value: int) -> str:
        return f"SELECT timestamp_seconds({value}) ts, {value}L v"

    def save(value: int, **more: str) -> None:
        spark.sql(row(value)).write.format("questdb-sf").mode("append").save(**target | more)

    def large(suffix: str, **more: str) -> None:
        frame = spark.range(0, LARGE, 1, 1).selectExpr("timestamp_micros(id) ts")
        own = target | more | {"table": table + suffix}
        frame.write.format("questdb-sf").mode("append").save(**own)

    def stream() -> None:
        feed = Feed(work / catalog, "v LONG")
        feed.add([{"v": 5}])
        writer = feed.stream(spark).selectExpr("timestamp_seconds(v) ts", "v").writeStream
        writer = writer.format("questdb-sf").options(**target).trigger(availableNow=True)
        finish(writer.start(checkpointLocation=str(work / f"{catalog}_checkpoint")))

    def sql(statement: str) -> Callable[[], object]:
        return lambda: spark.sql(statement)

    return {
        "append": lambda: save(3),
        "atomic append": lambda: save(4, atomic="on"),
        "large append": lambda: large("_large"),
        "staged append": lambda: large("_staged", max_connections="5"),
        "append to a new table": lambda: save(1, table=f"{table}_new"),
        "append to a new table with keys": lambda: save(1, table=f"{table}_up", dedup_keys="v"),
        "stream": stream,
        "DELETE": sql(f"DELETE FROM {name} WHERE v = 1"),
        "overwrite": sql(f"INSERT OVERWRITE {name}_keys {row(1)}"),
        "MERGE": sql(
            f"MERGE INTO {name}_keys t USING ({row(1)}) s ON t.ts = s.ts"
            " WHEN MATCHED THEN UPDATE SET v = 6"
        ),
        "CREATE TABLE": sql(
            f"CREATE TABLE {name}_a (ts TIMESTAMP, d DATE) PARTITIONED BY (days(ts))"
        ),
        "CREATE TABLE AS": sql(f"CREATE TABLE {name}_b PARTITIONED BY (days(ts)) AS {row(1)}"),
        "ADD COLUMN": sql(f"ALTER TABLE {name} ADD COLUMN more INT"),
        "execute": lambda: execute(
            spark, f"CREATE VIEW {table}_v AS SELECT v FROM {table}", options
        ),
    }


def assert_each_is_rejected(each: dict[str, Callable[[], object]], fix: str) -> None:
    """Each write fails with ``SERVER_REJECTED``, and advises only this fix."""
    wrong = {}
    for kind, write in each.items():
        try:
            write()
            said = "no error"
        except Exception as error:
            said = str(error).partition("JVM stacktrace")[0].partition("\tat ")[0]
        misleads = any(words in said for words in ("atomic=off", "Grant ", "password", "manually"))
        if "SERVER_REJECTED" not in said or fix not in said or misleads:
            wrong[kind] = said
    assert wrong == {}
