"""Trials of the advice for jobs that bring the partitioning of Hive or Delta. They are told like :mod:`.stories`."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import pytest

from questdb_sf import dead_letters

if TYPE_CHECKING:
    from integration.proofs.mistakes.stories import Scene


def _session(scene: Scene) -> Any:
    """A session whose settings do not reach the other trials."""
    spark = scene.spark.newSession()
    catalog = "spark.sql.catalog." + scene.name.partition(".")[0]
    spark.conf.set(catalog, "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set(f"{catalog}.addr", scene.server.addr)
    spark.conf.set("spark.sql.session.timeZone", "America/New_York")
    return spark


def _daily_overwrite(scene: Scene) -> str:
    spark = _session(scene)
    scene.sql("DROP TABLE {}")
    spark.sql(f"CREATE TABLE {scene.name} (v BIGINT) PARTITIONED BY (ts DATE)")

    def load(day: int) -> None:
        rows = f"SELECT {day}L, DATE '2026-01-0{day}' FROM range(2)"
        spark.sql(f"INSERT OVERWRITE TABLE {scene.name} PARTITION (ts) {rows}")

    for day in (1, 1):
        load(day)
    with pytest.raises(Exception, match="unlike Hive") as caught:
        load(2)
    message = str(caught.value)
    spark.sql(message.rpartition(" run: ")[2])
    for day in (2, 3, 3):
        load(day)
    scene.assert_days(2, 4, 6)
    return message


def _guessed_column(scene: Scene) -> str:
    spark = _session(scene)
    spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
    scene.sql("DROP TABLE {}")

    def rows(day: int) -> str:
        return f"SELECT DATE '2026-01-0{day}' ts, {day}L v"

    def load(day: int, **options: str) -> None:
        spark.sql(rows(day)).write.saveAsTable(scene.name, mode="overwrite", **options)

    load(1)
    with pytest.raises(Exception, match=r"timestamp=ts, or in SQL add PARTITION") as caught:
        load(2)
    load(2, timestamp="ts")
    spark.sql(f"INSERT OVERWRITE {scene.name} PARTITION (`ts`) {rows(3)}")
    scene.assert_days(1, 2, 3)
    load(4, partitionOverwriteMode="static")
    scene.assert_days(4)
    return str(caught.value)


def _utc_days(scene: Scene) -> str:
    from pyspark.sql.functions import expr

    spark = _session(scene)
    scene.sql("DROP TABLE {}")
    spark.sql(f"CREATE TABLE {scene.name} (ts TIMESTAMP, v BIGINT) PARTITIONED BY (days(ts))")

    def day(number: int) -> Any:
        time = f"TIMESTAMP '2026-01-0{number} 00:00:00Z' + id * INTERVAL 1 HOUR"
        return spark.range(24).selectExpr(f"{time} ts", "1L v").writeTo(scene.name)

    day(1).overwritePartitions()
    with pytest.raises(Exception, match="DYNAMIC_OVERWRITE_CUTS_DAYS") as caught:
        day(2).overwritePartitions()
    day(2).overwrite(expr(str(caught.value).rpartition("this condition: ")[2]))
    scene.assert_days(24, 24)
    return str(caught.value)


def _one_ticker_at_a_time(scene: Scene) -> str:
    spark = _session(scene)
    scene.sql("DROP TABLE {}")
    spark.sql(f"CREATE TABLE {scene.name} (v BIGINT) PARTITIONED BY (k INT, ts DATE)")

    def load(key: int, day: int) -> None:
        rows = f"SELECT {key}L, DATE '2026-01-0{day}'"
        spark.sql(f"INSERT OVERWRITE {scene.name} PARTITION (k = {key}, ts) {rows}")

    load(1, 1)
    with pytest.raises(Exception, match="unlike Hive") as caught:
        load(1, 2)
    spark.sql(str(caught.value).rpartition(" run: ")[2])
    for key in (1, 2, 2):
        load(key, 2)
    scene.assert_days(1, 3)
    return str(caught.value)


def _unnamed_columns(scene: Scene) -> str:
    spark = _session(scene)
    spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
    scene.sql("DROP TABLE {}")
    spark.sql(f"CREATE TABLE {scene.name} (ts TIMESTAMP, v BIGINT) PARTITIONED BY (k INT)")

    def row(key: int, day: int) -> str:
        return f"SELECT TIMESTAMP '2026-01-0{day} 12:00:00Z' ts, {day}L v, {key} k"

    spark.sql(f"INSERT INTO {scene.name} {row(1, 1)} UNION ALL {row(2, 1)}")
    with pytest.raises(Exception, match=r"partition_columns=k, .* PARTITION \(`k`\)") as caught:
        spark.sql(f"INSERT OVERWRITE {scene.name} {row(1, 2)}")
    spark.sql(f"INSERT OVERWRITE {scene.name} PARTITION (`k`) {row(1, 2)}")
    scene.assert_days(1, 2)
    spark.sql(row(1, 3)).writeTo(scene.name).option("partition_columns", "k").overwritePartitions()
    scene.assert_days(1, 3)
    return str(caught.value)


def _invalid_input(scene: Scene) -> str:
    letters = scene.work / f"letters_{scene.table}"
    options = {"on_row_error": "dead_letter", "dead_letter_dir": str(letters)}
    rows = scene.rows(2, value=5)
    with pytest.raises(Exception, match="no row of its input is valid") as caught:
        scene.reload(rows.selectExpr("timestamp(NULL) ts", "id", "v"), **options)
    scene.assert_days(2, 2, 2, 2, 2, 2)
    assert dead_letters.find(letters), "no record has the reason"
    scene.reload(rows, **options)
    scene.assert_days(10)
    return str(caught.value)


def _append_by_date(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    rows = scene.rows(1, 2).selectExpr("to_date(ts) ts", "v")
    rows.write.mode("append").saveAsTable(scene.name)
    with pytest.raises(Exception, match="remove partitionBy") as caught:
        rows.write.partitionBy("ts").mode("append").saveAsTable(scene.name)
    for _ in range(2):
        rows.write.mode("append").saveAsTable(scene.name)
    scene.assert_days(6, 6)
    return str(caught.value)


def _other_schema(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    rows = scene.rows(1, 2)
    options = {"addr": scene.server.addr, "overwriteSchema": "true"}
    rows.selectExpr("*", "1 old").write.save(scene.table, "questdb-sf", "overwrite", **options)
    with pytest.raises(Exception, match="would drop column 'old'") as caught:
        rows.write.save(scene.table, "questdb-sf", "overwrite", **options)
    scene.assert_days(2, 2)
    for _ in range(2):
        rows.write.saveAsTable(scene.name, mode="overwrite", overwriteSchema="true")
    assert scene.spark.table(scene.name).columns == rows.columns
    scene.assert_days(2, 2)
    return str(caught.value)


ALL: dict[str, Callable[[Scene], str]] = {
    "Hive's daily overwrite": _daily_overwrite,
    "a dynamic overwrite by a guessed column": _guessed_column,
    "a dynamic overwrite of UTC days": _utc_days,
    "Hive's overwrite of one ticker": _one_ticker_at_a_time,
    "a dynamic overwrite that does not name its columns": _unnamed_columns,
    "an overwrite without a valid row": _invalid_input,
    "partitionBy in a second append": _append_by_date,
    "overwriteSchema without a column": _other_schema,
}
