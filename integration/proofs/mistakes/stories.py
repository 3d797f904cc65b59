"""Trials of advice that takes more than an edit of one job. Each returns the messages that it has followed."""

from __future__ import annotations

import re
import uuid
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
from pyspark.sql.functions import lit

from integration.proofs.mistakes import partitioning, plain_sender, replays
from questdb_sf.spark import execute
from tests.harness.database import QuestDb

DAYS = 6
"""Of January 2026, each with the value 1 at noon for the tickers 0 and 1."""


@dataclass
class Scene:
    spark: Any
    server: QuestDb
    table: str
    log: Callable[[], str]
    work: Path

    @property
    def name(self) -> str:
        return f"cures_{self.server.port}.{self.table}"

    def sql(self, statement: str, **options: str) -> list[Any]:
        """Runs a statement in QuestDB, with ``{}`` for the table."""
        text = statement.replace("{}", self.table)
        return list(execute(self.spark, text, addr=self.server.addr, **options).collect())

    def rows(self, *days: int, value: int = 1) -> Any:
        stamps = ", ".join(f"TIMESTAMP '2026-01-{day:02} 12:00:00Z'" for day in days)
        return self.spark.range(2).selectExpr(f"explode(array({stamps})) ts", "id", f"{value}L v")

    def save(self, rows: Any, mode: str, **options: str) -> None:
        writer = rows.write.format("questdb-sf").mode(mode)
        writer.save(self.table, addr=self.server.addr, timestamp="ts", **options)

    def reload(self, rows: Any, **options: str) -> None:
        self.save(rows, "overwrite", allow_truncate="on", **options)

    def read(self) -> Any:
        return self.spark.read.load(self.table, "questdb-sf", addr=self.server.addr)

    def stream(self, rows: Any) -> Any:
        """Returns the rows as a stream of one micro-batch."""
        folder = str(self.work / uuid.uuid4().hex)
        rows.write.parquet(folder)
        return self.spark.readStream.schema(rows.schema).parquet(folder)

    def run(self, stream: Any, **options: str) -> None:
        writer = stream.writeStream.format("questdb-sf").trigger(availableNow=True)
        writer.options(addr=self.server.addr, table=self.table, timestamp="ts", **options)
        writer.start(checkpointLocation=str(self.work / uuid.uuid4().hex)).awaitTermination()

    def give_ids(self) -> None:
        """Lets a stream with ``exactly_once`` write the table instead, with a TTL and a view."""
        self.sql("DROP TABLE {}")
        days = self.stream(self.rows(*range(1, DAYS + 1)))
        self.run(days, create_table="on", exactly_once="on", ttl="90 DAYS")
        self.view("1d")

    def view(self, bucket: str) -> None:
        query = f"SELECT ts, sum(v) v FROM {self.table} SAMPLE BY {bucket}"
        self.sql(f"CREATE MATERIALIZED VIEW {self.table}_v AS ({query})")
        assert self.total("{}_v") == 2 * DAYS

    def total(self, source: str) -> int:
        return int(self.sql(f"SELECT sum(v) FROM {source}")[0][0])

    def assert_days(self, *totals: int) -> None:
        found = [row[1] for row in self.sql("SELECT ts, sum(v) FROM {} SAMPLE BY 1d")]
        assert found == list(totals), f"the days have {found}"

    def warning(self, words: str) -> str:
        lines = [line for line in self.log().splitlines() if self.table in line and words in line]
        assert lines, f"nothing says {words}"
        return lines[-1]

    def paste(self, message: str) -> None:
        for statement in message.rpartition(" run: ")[2].split("; "):
            self.sql(statement)


def error_of(action: Callable[[], object]) -> str:
    try:
        action()
    except Exception as error:
        return str(error)
    raise AssertionError("it has succeeded")


SECOND_DAY = "ts >= '2026-01-02 00:00:00Z' AND ts < '2026-01-03 00:00:00Z'"


def _replaces_second_day(option: str, value: str, mode: str) -> Callable[[Scene], str]:
    def story(scene: Scene) -> str:
        rows = scene.rows(2, value=5)
        message = error_of(lambda: scene.save(rows, mode, **{option: value}))
        assert "set replaceWhere" in message and 'mode("overwrite").option' not in message, message
        scene.reload(rows, replaceWhere=SECOND_DAY)
        scene.assert_days(2, 10, 2, 2, 2, 2)
        return message

    return story


def _condition_in_append(scene: Scene) -> str:
    rows, options = scene.rows(2, value=5), {"replaceWhere": SECOND_DAY}
    message = error_of(lambda: scene.save(rows, "append", **options))
    for _ in range(2):
        scene.save(rows, "overwrite", **options)
    scene.assert_days(2, 10, 2, 2, 2, 2)
    return message


def _condition_and_dynamic_mode(scene: Scene) -> str:
    rows = scene.rows(2, value=5).where("id = 0")
    options = {"replaceWhere": SECOND_DAY + " AND id = 0"}
    message = error_of(lambda: scene.reload(rows, partitionOverwriteMode="dynamic", **options))
    scene.reload(rows, **options)
    scene.assert_days(2, 6, 2, 2, 2, 2)
    return message


def _replace_without_catalog(scene: Scene) -> str:
    rows = scene.rows(1, value=5)
    message = error_of(rows.writeTo(scene.table).using("questdb-sf").createOrReplace)
    assert "append" not in message, message
    rows.writeTo(scene.name).using("questdb-sf").createOrReplace()
    scene.assert_days(10)
    return message


def _custom_schema(scene: Scene) -> str:
    def read(**options: str) -> Any:
        return scene.spark.read.load(scene.table, "questdb-sf", addr=scene.server.addr, **options)

    message = error_of(lambda: read(customSchema="v INT"))
    frame = read(**{re.findall(r"another type in (\w+)", message)[0]: "v INT"})
    assert frame.dtypes == [("ts", "timestamp"), ("id", "bigint"), ("v", "int")], frame.dtypes
    return message


def _retention(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    message = error_of(lambda: scene.save(scene.rows(1), "append", expireAfterSeconds="7776000"))
    scene.save(scene.rows(1, 31), "append", create_table="on", ttl="90 DAYS")
    assert scene.total("{}") == 4
    return message


def _kept_days(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    scene.save(scene.rows(1, 2, 3, 4, 5), "append", create_table="on", partition_by="MONTH")
    rows = scene.rows(2, 4, value=5)
    message = error_of(lambda: scene.reload(rows, partitionOverwriteMode="dynamic"))
    scene.reload(rows, partitionOverwriteMode="dynamic", allow="DYNAMIC_OVERWRITE_KEEPS_DAYS")
    scene.assert_days(2, 10, 2, 10, 2)
    scene.reload(rows, replaceWhere="to_date(ts) BETWEEN '2026-01-02' AND '2026-01-04'")
    scene.assert_days(2, 10, 10, 2)
    return message


def _stopped_view(scene: Scene) -> str:
    scene.view("1d")
    scene.sql("ALTER TABLE {} DROP PARTITION LIST '2026-01-01'", allow="VIEW_LEFT_STALE")
    message = scene.warning("takes no new rows")
    scene.paste(message)
    scene.save(scene.rows(7, value=5), "append")
    assert scene.total("{}_v") == 20
    assert scene.total(re.findall(r"CREATE TABLE (\S+)", message)[0]) == 2 * DAYS
    return message


def _view_of_other_types(scene: Scene) -> str:
    scene.view("1d")
    scene.sql("ALTER TABLE {} ALTER COLUMN v TYPE DOUBLE", allow="VIEW_LEFT_STALE")
    message = scene.warning("takes no new rows")
    scene.paste(message)
    definition = scene.sql("SHOW CREATE MATERIALIZED VIEW {}_v")[0][0]
    scene.sql("DROP MATERIALIZED VIEW {}_v")
    scene.sql(definition)
    scene.save(scene.rows(7, value=5), "append")
    assert scene.total("{}_v") == 2 * DAYS + 10
    assert scene.total(re.findall(r"CREATE TABLE (\S+)", message)[0]) == 2 * DAYS
    return message


def _short_ttl(scene: Scene) -> str:
    scene.view("1M")
    message = error_of(lambda: scene.sql("ALTER TABLE {} SET TTL 7 DAYS"))
    scene.paste(message)
    scene.save(scene.rows(20), "append")
    scene.sql("INSERT INTO {} VALUES ('2026-01-31', 0, 1), ('2026-02-10', 0, 1)")
    assert scene.total("{}_v") == 2 * DAYS + 4
    return message


def _backlog(scene: Scene) -> str:
    scene.view("1d")
    scene.sql("ALTER TABLE {} SET TTL 7 DAYS")
    scene.save(scene.rows(7, 20).coalesce(1).sortWithinPartitions("ts"), "append")
    message = scene.warning("load it in full")
    for statement in ("DROP MATERIALIZED VIEW {}_v", "DROP TABLE {}"):
        scene.sql(statement)
    scene.save(scene.rows(*range(1, DAYS + 1)), "append", create_table="on")
    scene.view("1d")
    scene.save(scene.rows(7, 20), "append")
    scene.sql("ALTER TABLE {} SET TTL 7 DAYS")
    assert (scene.total("{}"), scene.total("{}_v")) == (2, 2 * DAYS + 4)
    return message


def _backfill_without_ids(scene: Scene) -> str:
    scene.give_ids()
    rows = scene.rows(2, value=5)
    message = error_of(lambda: scene.save(rows, "append"))
    for _ in range(2):
        scene.reload(rows, replaceWhere=SECOND_DAY)
    scene.save(scene.rows(3).selectExpr("*", "uuid() sf_row_id"), "append", atomic="on")
    scene.run(scene.stream(scene.rows(4)), exactly_once="on")
    scene.assert_days(2, 10, 4, 4, 2, 2)
    assert scene.total("{}_v") == 24
    return message


def _derived_overwrite(scene: Scene) -> str:
    scene.give_ids()
    derived = scene.read().select("*", "sf_row_id").where("id = 0").withColumn("id", lit(2))
    message = error_of(lambda: scene.reload(derived, replaceWhere="id = 2"))
    for _ in range(2):
        scene.reload(derived.drop("sf_row_id"), replaceWhere="id = 2")
    scene.assert_days(*DAYS * [3])
    assert scene.total("{}_v") == 3 * DAYS
    return message


def _merge_with_schema_evolution(scene: Scene) -> str:
    scene.sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, id)")
    source = "(SELECT TIMESTAMP '2026-01-02 12:00:00Z' ts, 0L id, 5L v, 'new' note)"
    rest = f"INTO {scene.name} t USING {source} s ON t.ts = s.ts AND t.id = s.id WHEN MATCHED THEN UPDATE SET *"
    with pytest.raises(Exception, match="ADD COLUMN") as caught:
        scene.spark.sql(f"MERGE WITH SCHEMA EVOLUTION {rest}")
    scene.spark.sql(f"ALTER TABLE {scene.name} ADD COLUMN note STRING")
    for _ in range(2):
        scene.spark.sql(f"MERGE {rest}")
    scene.assert_days(2, 6, 2, 2, 2, 2)
    assert [row.v for row in scene.sql("SELECT v FROM {} WHERE note = 'new'")] == [5]
    return str(caught.value)


def _version_in_update(scene: Scene) -> str:
    scene.sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, id)")
    change = f"SET v = v + 4 WHERE {SECOND_DAY} AND id = 0 AND v < 5"
    with pytest.raises(Exception, match="remove the two options") as of_options:
        scene.spark.sql(f"UPDATE {scene.name} WITH (txnAppId = 'a', txnVersion = 1) {change}")
    settings = [f"spark.databricks.delta.write.{key}" for key in ("txnAppId", "txnVersion")]
    try:
        for setting in settings:
            scene.spark.conf.set(setting, "1")
        with pytest.raises(Exception, match=f"unset {settings[1]}") as of_session:
            scene.spark.sql(f"UPDATE {scene.name} {change}")
        scene.spark.conf.unset(settings[1])
        for _ in range(2):
            scene.spark.sql(f"UPDATE {scene.name} {change}")
    finally:
        for setting in settings:
            scene.spark.conf.unset(setting)
    scene.assert_days(2, 6, 2, 2, 2, 2)
    return f"{of_options.value} {of_session.value}"


ALL: dict[str, Callable[[Scene], str]] = {
    "preactions": _replaces_second_day("preactions", f"DELETE FROM t WHERE {SECOND_DAY}", "append"),
    "datePartition": _replaces_second_day("datePartition", "20260102", "overwrite"),
    "replaceUsing": _replaces_second_day("replaceUsing", "ts", "overwrite"),
    "an unknown option of an overwrite": _replaces_second_day("onlyThatDay", "2", "overwrite"),
    "replaceWhere in an append": _condition_in_append,
    "replaceWhere with the dynamic mode": _condition_and_dynamic_mode,
    "createOrReplace without the catalog": _replace_without_catalog,
    "customSchema": _custom_schema,
    "MongoDB's retention": _retention,
    "days that a dynamic overwrite keeps": _kept_days,
    "a merge with schema evolution": _merge_with_schema_evolution,
    "a version in an update": _version_in_update,
    **partitioning.ALL,
    "a stopped view": _stopped_view,
    "a view whose types have changed": _view_of_other_types,
    "a TTL below a view's bucket": _short_ttl,
    "a backlog that outlasts a TTL": _backlog,
    "a backfill without row IDs": _backfill_without_ids,
    "derived rows in a selective overwrite": _derived_overwrite,
    **plain_sender.ALL,
    **replays.ALL,
}


def tell(
    story: Callable[[Scene], str], spark: Any, server: QuestDb, work: Path, log: Callable[[], str]
) -> str:
    """Runs a story on a new table with :data:`DAYS`."""
    scene = Scene(spark, server, f"story_{uuid.uuid4().hex[:8]}", log, work)
    catalog = "spark.sql.catalog." + scene.name.partition(".")[0]
    spark.conf.set(f"{catalog}.addr", server.addr)
    spark.conf.set(catalog, "org.questdbsf.spark.QuestDbCatalog")
    scene.save(scene.rows(*range(1, DAYS + 1)), "append", create_table="on")
    return story(scene)
