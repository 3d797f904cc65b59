"""Trials of the rules that a job's keys, checkpoint and columns are what it declares.

Each pastes the advice, runs the job twice and compares the whole table. Each returns the message that it has followed.
"""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

from pyspark.sql.functions import current_timestamp, expr

from integration.proofs.mistakes.stories import Scene, error_of
from integration.proofs.mistakes.streams import (
    HIGH,
    Readings,
    all_readings,
    each,
    find,
    high_means,
    means,
)

MEANS = [["a", 45], *HIGH]
ONCE = {"timestamp": "ts", "exactly_once": "on"}
STREAMS = "stream toTable foreachBatch"


def _rejected(job: Readings, code: str) -> str:
    message = error_of(job.run)
    assert code in message, message
    return message


def _start_over_if_told(job: Readings, message: str) -> None:
    """The catalog creates a table before the stream's checks, and the format after them."""
    assert ("a new table" in message) == (job.way == "toTable"), message
    if job.way == "toTable":
        job.use_new_table(message)
        job.checkpoint = job.folder("new")


def _forget_last_commit(job: Readings) -> None:
    for name in ("1", ".1.crc"):
        Path(job.folder("checkpoint"), "commits", name).unlink(missing_ok=True)


def _further_key(way: str, scene: Scene) -> str:
    job = Readings(scene, way, timestamp="ts", dedup_keys="sensor")
    scene.server.sql(
        f"CREATE TABLE {job.table} (ts TIMESTAMP, v LONG) TIMESTAMP(ts) PARTITION BY DAY WAL"
        " DEDUP UPSERT KEYS(ts)"
    )
    message = _rejected(job, "TABLE_MISMATCH")
    for statement in find(r"run (ALTER .*?), and then (ALTER .*?\))", message):
        scene.server.sql(statement)
    scene.server.await_applied(job.table)
    job.check(all_readings())
    return message


def _fewer_keys(scene: Scene) -> str:
    job = Readings(scene, "batch", timestamp="ts", dedup_keys="sensor")
    job.check(all_readings())
    job.options["dedup_keys"] = "ts"
    message = _rejected(job, "TABLE_MISMATCH")
    assert "ALTER" not in message
    del job.options[find(r"remove (dedup_keys)", message)[0]]
    job.check(all_readings())
    return message


def _key_misses_a_group(way: str, scene: Scene) -> str:
    job = Readings(scene, way, "update", timestamp="window.start", dedup_keys="window.start")
    job.shape = means
    message = _rejected(job, "KEYS_DIFFER_FROM_GROUPING")
    (job.options["dedup_keys"],) = find(r"differ only in \[(\w+)]", message)
    _start_over_if_told(job, message)
    job.check(MEANS)
    return message


def _key_misses_a_final_group(way: str, scene: Scene) -> str:
    job = Readings(scene, way, timestamp="window.start", dedup_keys="window.start")
    job.shape = lambda rows: means(rows.withWatermark("ts", "0 seconds"))
    job.feed.add([{"at": 7200, "sensor": "closes the window", "v": 0}])
    job.spark.conf.set("spark.sql.streaming.noDataMicroBatches.enabled", "true")
    message = _rejected(job, "KEYS_DIFFER_FROM_GROUPING")
    (job.options["dedup_keys"],) = find(r"differ only in \[(\w+)]", message)
    job.check(MEANS)
    return message


def _totals_at_current_time(way: str, scene: Scene) -> str:
    job = Readings(scene, way, "update", timestamp="seen", dedup_keys="sensor")
    job.shape = lambda rows: rows.groupBy("sensor").agg(expr("sum(v) v"), expr("now() seen"))
    message = _rejected(job, "KEYS_DIFFER_FROM_GROUPING")
    job.paste_constant(message)
    job.check([["a", 90], *HIGH])
    return message


def _filtered_aggregate(way: str, scene: Scene) -> str:
    job = Readings(scene, way, "update", timestamp="window.start", dedup_keys="sensor")
    job.shape = high_means
    message = _rejected(job, "FILTERED_RESULTS_KEPT")
    job.shape = means
    _start_over_if_told(job, message)
    job.check(MEANS)
    return message


def _alerts(scene: Scene) -> str:
    job = Readings(scene, "stream", "update", timestamp="window.start", dedup_keys="sensor")
    job.shape = high_means
    message = _rejected(job, "FILTERED_RESULTS_KEPT")
    (job.options["allow"],) = find(r"set allow=(\w+)", message)
    job.check([["a", 90], *HIGH])
    return message


def _stored_updates(scene: Scene) -> str:
    job = Readings(scene, "foreachBatch", "update", timestamp="window.start", dedup_keys="sensor")
    job.options |= {"commit_on": "store", "sf_dir": job.folder("sf"), "sf_min_free_bytes": "0"}
    job.shape = means
    message = _rejected(job, "UPDATES_OUT_OF_ORDER")
    for option in find(r"and remove ([\w, ]+)", message)[0].split(", "):
        del job.options[option]
    job.check(MEANS)
    return message


def _unnamed_checkpoint(way: str, scene: Scene) -> str:
    job = Readings(scene, way, **ONCE)
    if way != "foreachBatch":  # which gets a temporary one
        job.spark.conf.set("spark.sql.streaming.checkpointLocation", job.folder("all"))
    job.checkpoint = None
    message = _rejected(job, "CONFIG_MISSING")
    assert 'option("checkpointLocation", "DIRECTORY")' in message
    job.checkpoint = job.folder("durable")
    job.check(all_readings())
    return message


def _clock_in_function(scene: Scene) -> str:
    job = Readings(scene, "foreachBatch", **ONCE)
    job.write = lambda batch: job.append(batch.withColumn("ts", current_timestamp()))
    message = _rejected(job, "ROW_ID_NONDETERMINISTIC")
    (call,) = find(r"as in (withColumn.*?\)\))", message)
    names = {"current_timestamp": current_timestamp}
    job.shape, job.write = lambda rows: eval(f"rows.{call}", names | {"rows": rows}), job.append
    job.run()
    _forget_last_commit(job)
    job.check(all_readings())
    return message


def _random_timestamp(way: str, scene: Scene) -> str:
    job = Readings(scene, way, **ONCE)
    job.shape = lambda rows: rows.withColumn("ts", expr("timestamp_seconds(int(rand() * 60))"))
    message = _rejected(job, "ROW_ID_NONDETERMINISTIC")
    (function,) = find(r"for example with (\w+)", message)
    time = expr(f"timestamp_seconds(pmod({function}(sensor, v), 60))")
    job.shape = lambda rows: rows.withColumn("ts", time)
    job.run()
    _forget_last_commit(job)
    job.check(all_readings())
    return message


def _copied_checkpoint(way: str, scene: Scene) -> str:
    job = Readings(scene, way, **ONCE)
    job.check(all_readings())
    table, job.checkpoint = job.table, shutil.copytree(job.folder("checkpoint"), job.folder("copy"))
    job.feed.add([{"at": 20, "sensor": "d", "v": 1}])
    _rejected(job, "CHECKPOINT_COPIED")
    message = _rejected(job, "CHECKPOINT_COPIED")
    job.use_new_table(message)
    job.check([["d", 1]])
    job.table = table
    (job.options["allow"],) = find(r"set allow=(\w+)", message)
    job.feed.add([{"at": 30, "sensor": "e", "v": 2}])
    job.check([*all_readings(), ["e", 2]])
    return message


def _renamed_column(way: str, scene: Scene) -> str:
    job = Readings(scene, way, timestamp="ts")
    job.shape = lambda rows: rows.withColumnRenamed("v", "old")

    def rename(query: Any) -> None:
        query.processAllAvailable()
        scene.server.sql(f"ALTER TABLE {job.table} RENAME COLUMN old TO v")
        scene.server.await_applied(job.table)
        job.feed.add([{"at": 20, "sensor": "d", "v": 1}])
        query.processAllAvailable()

    message = error_of(lambda: job.keep_running(rename))
    assert "TABLE_MISMATCH" in message and "rename the column in the DataFrame" in message, message
    job.shape = lambda rows: rows
    job.check([*all_readings(), ["d", 1]])
    return message


ALL: dict[str, Callable[[Scene], str]] = {
    **each("a further key", _further_key, "batch stream foreachBatch"),
    "fewer keys than the table's": _fewer_keys,
    **each("a key misses a group", _key_misses_a_group, STREAMS),
    **each("a key misses a final group", _key_misses_a_final_group, "stream foreachBatch"),
    **each("totals at the current time", _totals_at_current_time, "stream foreachBatch"),
    **each("a filtered aggregate", _filtered_aggregate, "stream toTable"),
    "a table of alerts": _alerts,
    "updates through slots": _stored_updates,
    **each("an unnamed checkpoint", _unnamed_checkpoint, STREAMS),
    "the clock in foreachBatch": _clock_in_function,
    **each("a random timestamp", _random_timestamp, "stream foreachBatch"),
    **each("a copied checkpoint", _copied_checkpoint, "stream foreachBatch"),
    **each("a renamed column", _renamed_column, "stream foreachBatch"),
}
