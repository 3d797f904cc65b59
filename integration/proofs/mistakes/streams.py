"""Trials of the advice on complete mode and on keys without a time.

Each pastes the advice, runs the job twice and compares the whole table. Each returns the message that it has followed.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from pyspark.sql.functions import expr

from integration.proofs.mistakes.stories import Scene, error_of
from tests.harness.spark import Feed, finish

READINGS = [(0, "a", 90), (0, "b", 80), (10, "a", 0), (10, "c", 70)]
"""Seconds, sensor and value, in micro-batches of two. The mean of ``a`` falls to 45."""
HIGH = [["b", 80], ["c", 70]]
LATEST = [["a", 0], ["b", 80], ["c", 70]]
_TIME_AND_ID = "timestamp 'ts', dedup_keys 'id'"


class Readings:
    """A job that writes :data:`READINGS` to a new table, in a session of its own."""

    def __init__(self, scene: Scene, way: str, mode: str = "append", **options: str) -> None:
        self.scene, self.way, self.mode, self.options = scene, way, mode, options
        self.table = f"{scene.table}_s"
        self.spark = scene.spark.newSession()
        self.spark.conf.set("spark.sql.shuffle.partitions", 2)
        self.catalog = scene.name.partition(".")[0]
        for key in (f"spark.sql.catalog.{self.catalog}{end}" for end in (".addr", "")):
            self.spark.conf.set(key, scene.spark.conf.get(key))
        self.feed = Feed(scene.work / self.table / "source", "at LONG, sensor STRING, v LONG")
        for batch in (READINGS[:2], READINGS[2:]):
            self.feed.add(dict(zip(("at", "sensor", "v"), row, strict=True)) for row in batch)
        self.checkpoint: str | None = self.folder("checkpoint")
        self.shape: Callable[[Any], Any] = lambda rows: rows
        self.write: Callable[[Any], Any] = self.append

    def folder(self, name: str) -> str:
        return str(self.feed.directory.with_name(name))

    def append(self, rows: Any) -> None:
        writer = rows.write.format("questdb-sf").mode("append").options(**self.options)
        if self.way == "saveAsTable":
            writer.saveAsTable(f"{self.catalog}.{self.table}")
        else:
            writer.save(self.table, addr=self.scene.server.addr, create_table="on")

    def run(self) -> None:
        session = self.spark._jvm.SparkSession
        session.setActiveSession(self.spark._jsparkSession)
        try:
            if self.way in ("batch", "saveAsTable"):
                for file in sorted(self.feed.directory.iterdir()):
                    self.append(self._rows(self.spark.read.json(str(file), self.feed.schema)))
            else:
                finish(self._start(self._rows(self.feed.stream(self.spark))))
        finally:
            session.setActiveSession(self.scene.spark._jsparkSession)

    def keep_running(self, action: Callable[[Any], None]) -> None:
        """Passes ``action`` a stream that waits for more input."""
        query = self._start(self._rows(self.feed.stream(self.spark)), processingTime="0 seconds")
        try:
            action(query)
        finally:
            query.stop()

    def _rows(self, source: Any) -> Any:
        return self.shape(source.selectExpr("timestamp_seconds(at) ts", "sensor", "v"))

    def _start(self, rows: Any, **trigger: Any) -> Any:
        writer = rows.writeStream.outputMode(self.mode).trigger(**trigger or {"availableNow": True})
        if self.checkpoint:
            writer.option("checkpointLocation", self.checkpoint)
        if self.way == "foreachBatch":
            return writer.foreachBatch(lambda batch, _: self.write(batch)).start()
        writer.options(**self.options)
        if self.way == "toTable":
            return writer.toTable(f"{self.catalog}.{self.table}")
        place = {"addr": self.scene.server.addr, "table": self.table}
        return writer.format("questdb-sf").start(create_table="on", **place)

    def use_new_table(self, message: str) -> None:
        assert "a new table" in message
        self.table += "2"

    def paste_constant(self, message: str) -> None:
        (self.options["timestamp"],) = find(r"(?:set|with) timestamp=(none)", message)

    def paste_overwrite(self, message: str) -> None:
        statement, self.table = find(r'(df\.write.*\.save\("(\w+)"\))', message)
        self.way, self.write = "foreachBatch", lambda batch: eval(statement, {"df": batch})

    def check(self, expected: list[list[Any]]) -> None:
        for _ in range(2):
            self.run()
            self.scene.server.await_applied(self.table)
            found = self.scene.server.sql(f"SELECT sensor, v FROM {self.table} ORDER BY sensor, v")
            assert found == expected, f"the table has {found}, not {expected}"


def find(pattern: str, message: str) -> tuple[str, ...]:
    found = re.search(pattern, message)
    assert found, f"/{pattern}/ is not in: {message}"
    return found.groups()


def means(rows: Any) -> Any:
    return rows.groupBy(expr("window(ts, '1 hour') AS window"), "sensor").agg(expr("avg(v) v"))


def high_means(rows: Any) -> Any:
    return means(rows).where("v > 50")


def all_readings() -> list[list[Any]]:
    return sorted([sensor, value] for _, sensor, value in READINGS)


def _complete_mode(way: str, scene: Scene) -> str:
    job = Readings(scene, way, "complete", timestamp="window.start")
    job.spark.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
    job.shape = high_means
    message = error_of(job.run)
    job.paste_overwrite(message)
    job.check(HIGH)
    job.feed.add({"at": 20, "sensor": sensor, "v": 0} for sensor in "bc")
    job.check([])
    return message


def _keys_without_time(way: str, scene: Scene) -> str:
    job = Readings(scene, way, dedup_keys="sensor")
    job.shape = lambda rows: rows.drop("ts")
    message = error_of(job.run)
    job.paste_constant(message)
    job.check(LATEST)

    option, column = find(r'a history.*?option\("(\w+)", "(\w+)"\)', message)
    job.shape = lambda rows: rows.withColumnRenamed("ts", column)
    job.options[option] = column
    job.table, job.checkpoint = f"{job.table}2", job.folder("history")
    job.check(all_readings())
    return message


def _keyed_table_without_time(way: str, scene: Scene) -> str:
    job = Readings(scene, way)
    scene.server.sql(
        f"CREATE TABLE {job.table} (seen TIMESTAMP, sensor VARCHAR, v LONG) TIMESTAMP(seen)"
        " PARTITION BY DAY WAL DEDUP UPSERT KEYS(seen, sensor)"
    )
    job.shape = lambda rows: rows.drop("ts")
    message = error_of(job.run)
    job.use_new_table(message)
    job.paste_constant(message)
    job.options["dedup_keys"] = "sensor"
    job.check(LATEST)
    return message


def _running_totals(way: str, scene: Scene) -> str:
    job = Readings(scene, way, "update", update_keys="sensor")
    job.shape = lambda rows: rows.groupBy("sensor").agg(expr("sum(v) v"))
    message = error_of(job.run)
    job.paste_constant(message)
    job.check([["a", 90], *HIGH])
    return message


def _option_against_the_constant(option: str, value: str, scene: Scene) -> str:
    job = Readings(scene, "stream", **{option: value})
    scene.spark.sql(
        f"CREATE TABLE {job.catalog}.{job.table} (ts TIMESTAMP, sensor STRING, v BIGINT)"
        " TBLPROPERTIES (timestamp 'none', dedup_keys 'sensor')"
    )
    message = error_of(job.run)
    del job.options[find(r"[Rr]emove (?:the option )?(\w+)", message)[0]]
    job.check(LATEST)
    return message


def _constant_in_the_rows(scene: Scene) -> str:
    job = Readings(scene, "batch", timestamp="none", dedup_keys="sensor")
    job.shape = lambda rows: rows.withColumnRenamed("ts", "_constant_timestamp")
    message = error_of(job.run)
    (column,) = find(r"name '(\w+)' is reserved.*drop the column", message)
    job.shape = lambda rows: rows.withColumnRenamed("ts", "_constant_timestamp").drop(column)
    job.check(LATEST)
    return message


def _primary_key_without_its_days(scene: Scene) -> str:
    job = Readings(scene, "saveAsTable")
    create = f"CREATE TABLE {job.catalog}.{job.table} (ts TIMESTAMP, sensor STRING, v BIGINT"
    create += ", PRIMARY KEY (sensor))"
    message = error_of(lambda: scene.spark.sql(f"{create} PARTITIONED BY (days(ts))"))
    assert "remove the partitioning by time" in message
    scene.spark.sql(create)
    job.check(LATEST)
    return message


def _keys_for_the_servers_time(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    scene.spark.sql(f"CREATE TABLE {scene.name} AS SELECT 'a' AS sensor, 1 AS v")
    message = error_of(lambda: scene.spark.sql(f"UPDATE {scene.name} SET v = 2"))
    scene.spark.sql(message.rpartition(" run: ")[2].replace("'KEY'", "'sensor'"))
    for _ in range(2):
        scene.spark.sql(f"INSERT INTO {scene.name}_keyed SELECT 'a', 2")
    assert [row[:2] for row in scene.spark.table(f"{scene.name}_keyed").collect()] == [("a", 2)]
    return message


def _merge_that_moves_the_time(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    rows = "SELECT timestamp_seconds(v) AS ts, id, v, v AS a FROM VALUES {} AS t(id, v)"
    history = rows.format("('a', 2), ('a', 1), ('b', 4), (NULL, 2), (NULL, 1)")
    scene.spark.sql(f"CREATE TABLE {scene.name} TBLPROPERTIES ({_TIME_AND_ID}) AS {history}")
    merge = (
        "MERGE INTO {} t USING ({}) s ON t.id = s.id"
        " WHEN MATCHED AND s.ts > t.ts THEN UPDATE SET * WHEN NOT MATCHED THEN INSERT *"
    )
    newer, late = rows.format("('b', 9), ('c', 1)"), rows.format("('b', 6)")
    message = error_of(lambda: scene.spark.sql(merge.format(scene.name, newer)))
    scene.spark.sql(message.rpartition(" run: ")[2])
    for source in (newer, late) * 2:
        scene.spark.sql(merge.format(f"{scene.name}_keyed", source))
    stored = scene.spark.sql(f"SELECT id, v FROM {scene.name}_keyed ORDER BY id").collect()
    assert [tuple(row) for row in stored] == [(None, 2), ("a", 2), ("b", 9), ("c", 1)]
    return message


def _update_of_a_key(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    rows = "SELECT timestamp_seconds(v) ts, id, v FROM VALUES ('a', 1), ('b', 1), ('c', 2) t(id, v)"
    scene.spark.sql(f"CREATE TABLE {scene.name} TBLPROPERTIES ({_TIME_AND_ID}) AS {rows}")
    message = error_of(lambda: scene.spark.sql(f"UPDATE {scene.name} SET id = 'c' WHERE id = 'a'"))
    (clause,) = find(r"old and new value with INSERT INTO \.\.\. (.*?)\.", message)
    for _ in range(2):
        scene.spark.sql(
            f"INSERT INTO {scene.name} {clause} id IN ('a', 'c')"
            f" SELECT ts, 'c', v FROM {scene.name} WHERE id IN ('a', 'c')"
        )
    stored = scene.spark.sql(f"SELECT id, v FROM {scene.name} ORDER BY id, v").collect()
    assert [tuple(row) for row in stored] == [("b", 1), ("c", 1), ("c", 2)]
    return message


def _partly_stored_batch(way: str, scene: Scene) -> str:
    """The last micro-batch is repeated after one of its two rows was changed."""
    job = Readings(scene, way, timestamp="ts")
    job.run()
    scene.server.sql(f"UPDATE {job.table} SET v = 71 WHERE sensor = 'c'")
    for name in ("1", ".1.crc"):
        Path(job.folder("checkpoint"), "commits", name).unlink(missing_ok=True)
    message = error_of(job.run)
    assert ".skip" not in message, "it offers to skip a micro-batch that is partly stored"
    (alert,) = find(r"delete the file (?:file:)?(\S+) and restart", message)
    Path(alert).unlink()
    job.check([["a", 0], ["a", 0], ["a", 90], *HIGH, ["c", 71]])
    return message


def each(
    name: str, trial: Callable[[str, Scene], str], ways: str
) -> dict[str, Callable[[Scene], str]]:
    return {f"{name} ({way})": partial(trial, way) for way in ways.split()}


ALL: dict[str, Callable[[Scene], str]] = {
    "keys for a table with the server's time": _keys_for_the_servers_time,
    "a merge that moves the timestamp": _merge_that_moves_the_time,
    "an update of a key": _update_of_a_key,
    **each("a partly stored micro-batch", _partly_stored_batch, "stream foreachBatch"),
    **each("complete: overwrite", _complete_mode, "stream toTable"),
    **each("keys without a time", _keys_without_time, "batch saveAsTable stream toTable"),
    "timestamp=none with ttl": partial(_option_against_the_constant, "ttl", "1 DAY"),
    "timestamp=none with row IDs": partial(_option_against_the_constant, "exactly_once", "on"),
    "timestamp=none with a column": partial(_option_against_the_constant, "timestamp", "ts"),
    "timestamp=none with its hidden column": _constant_in_the_rows,
    "a primary key without its days": _primary_key_without_its_days,
    **each("running totals", _running_totals, "stream"),
    **each("a keyed table without a time", _keyed_table_without_time, "batch saveAsTable"),
}
