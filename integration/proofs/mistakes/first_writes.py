"""Trials of the rules by which no guess changes what a write means: keys, versions, names, times and values.

Each follows the advice, runs the job twice and compares the whole table. Each returns the message that it has followed.
"""

from __future__ import annotations

import uuid
from collections.abc import Callable
from functools import partial
from typing import Any

from pyspark.sql.functions import lit

from integration.proofs.mistakes.stories import DAYS, Scene, error_of
from integration.proofs.mistakes.streams import LATEST, Readings, all_readings, each, find
from questdb_sf.spark import await_visible, counters
from tests.harness.gateway import Gateway
from tests.harness.spark import Feed, finish, write_stream
from tests.harness.waiting import PATIENCE_SECONDS, eventually

_NOON = "TIMESTAMP '2026-01-07 12:00:00Z'"
"""Of the day after the stored ones."""
_STORED = DAYS * [2]
_KEYS = "ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, id)"
_RECORDING = "INSERT INTO questdb_sf_types"
_ALTER = r"run (ALTER TABLE .*?<column>\)) in QuestDB"


def _rejected(write: Callable[[], object], code: str) -> str:
    message = error_of(write)
    assert code in message, message
    return message


def _exists(scene: Scene, table: str) -> bool:
    return bool(scene.server.sql(f"SELECT 1 FROM tables() WHERE table_name = '{table}'"))


def _setting(pattern: str, message: str) -> dict[str, str]:
    key, value = find(pattern, message)
    return {key: value}


def _folder(scene: Scene) -> str:
    return str(scene.work / uuid.uuid4().hex)


def _start_over(job: Readings) -> None:
    job.table, job.checkpoint = f"{job.table}2", job.folder("second")


def _keys_beside_a_time(way: str, scene: Scene) -> str:
    job = Readings(scene, way, dedup_keys="sensor")
    message = _rejected(job.run, "CONFIG_MISSING")
    assert not _exists(scene, job.table), "the rejected write has created its table"
    job.options |= _setting(r"one row for each key, set (\w+)=(\w+)", message)
    job.check(LATEST)
    _start_over(job)
    job.options |= _setting(r"as for events, set (\w+)=(\w+)", message)
    job.check(all_readings())
    return message


def _keys_in_a_creation(way: str, scene: Scene) -> str:
    def create(**properties: str) -> None:
        if way == "writeTo":
            scene.rows(1).writeTo(scene.name).options(**properties).create()
            return
        listed = ", ".join(f"{key} '{value}'" for key, value in properties.items())
        rows = f"SELECT {_NOON} ts, id, 1L v FROM range(2)"
        scene.spark.sql(f"CREATE TABLE {scene.name} TBLPROPERTIES ({listed}) AS {rows}")

    scene.sql("DROP TABLE {}")
    message = _rejected(lambda: create(dedup_keys="id"), "CONFIG_MISSING")
    create(dedup_keys="id", **_setting(r"one row for each key, set (\w+)=(\w+)", message))
    for _ in range(2):
        scene.rows(2, value=5).writeTo(scene.name).append()
        assert scene.sql("SELECT id, v FROM {} ORDER BY id") == [(0, 5), (1, 5)]
    return message


def _version_as_the_time(way: str, scene: Scene) -> str:
    job = Readings(scene, way, timestamp="ts", dedup_keys="sensor", version_column="ts")
    message = _rejected(job.run, "CONFIG_CONFLICT")
    job.paste_constant(message)
    job.check(LATEST)
    return message


def _version_among_the_keys(scene: Scene) -> str:
    job = Readings(scene, "batch", timestamp="none", dedup_keys="sensor,ts", version_column="ts")
    message = _rejected(job.run, "CONFIG_CONFLICT")
    del job.options[find(r"every version, remove (\w+)", message)[0]]
    job.check(all_readings())
    job.options["version_column"] = "ts"
    message += _rejected(job.run, "a new table with dedup_keys without that column")
    _start_over(job)
    job.options["dedup_keys"] = "sensor"
    job.check(LATEST)
    return message


def _two_values(scene: Scene) -> Any:
    """Two tasks have the same keys, with the values 5 and 3."""
    rows = scene.spark.range(0, 4, 1, 2)
    return rows.selectExpr(f"{_NOON} ts", "id % 2 id", "5 - id div 2 * 2 v")


def _delete_stored_part(scene: Scene, message: str) -> None:
    assert "remove the rows that this write has stored with DELETE" in message, message
    scene.spark.sql(f"DELETE FROM {scene.name} WHERE ts = {_NOON}")


def _events_with_equal_keys(scene: Scene) -> str:
    scene.sql(_KEYS)
    rows = _two_values(scene)
    message = _rejected(lambda: scene.save(rows, "append", dedup_keys="id"), "ROWS_MERGED")
    scene.sql(find(_ALTER, message)[0].replace("<column>", "v"))
    for _ in range(2):
        scene.save(rows, "append", dedup_keys="id,v")
        scene.assert_days(*_STORED, 16)
    return message


def _events_with_a_new_key(scene: Scene) -> str:
    scene.sql(_KEYS)
    rows = _two_values(scene)
    message = _rejected(lambda: scene.save(rows, "append"), "ROWS_MERGED")
    scene.sql("ALTER TABLE {} ADD COLUMN n LONG")
    _delete_stored_part(scene, message)
    scene.sql(find(_ALTER, message)[0].replace("<column>", "n"))
    for _ in range(2):
        scene.save(rows.selectExpr("*", "v n"), "append")
        scene.assert_days(*_STORED, 16)
    return message


def _equal_keys_for_a_new_table(scene: Scene) -> str:
    def save(keys: str) -> None:
        _two_values(scene).write.saveAsTable(
            scene.name, mode="append", timestamp="ts", dedup_keys=keys
        )

    scene.sql("DROP TABLE {}")
    message = _rejected(lambda: save("id"), "Add that column to dedup_keys")
    for _ in range(2):
        save("id,v")
        scene.assert_days(16)
    return message


def _stored_versions_with_equal_keys(scene: Scene) -> str:
    scene.sql(_KEYS)
    rows = _two_values(scene)
    options = {"commit_on": "store", "sf_dir": _folder(scene), "sf_min_free_bytes": "0"}
    options["sender_id"] = "job"
    message = _rejected(lambda: scene.save(rows, "append", **options), "ROWS_MERGED")
    eventually("the stored rows", lambda: scene.server.count(scene.table) == 2 * DAYS + 2)
    for option in find(r"undelivered_rows is 0, and remove ([\w, ]+)", message)[0].split(", "):
        del options[option]
    for _ in range(2):
        scene.save(rows, "append", version_column="v", **options)
        scene.assert_days(*_STORED, 10)
    return message


def _equal_versions(scene: Scene) -> str:
    scene.sql(_KEYS)
    rows = _two_values(scene).selectExpr("*", "1L day", "v sequence")
    message = _rejected(lambda: scene.save(rows, "append", version_column="day"), "ROWS_MERGED")
    scene.assert_days(*_STORED)
    (option,) = find(r"Set (\w+) to a column that orders them", message)
    for _ in range(2):
        scene.save(rows, "append", **{option: "sequence"})
        scene.assert_days(*_STORED, 10)
    return message


def _catch_up(way: str, scene: Scene) -> str:
    """One micro-batch has two files with the same keys. Spark reads the newer one first, since it is larger."""
    feed = Feed(scene.work / scene.table / "source", "id LONG, v LONG")
    for keys, value in ((2, 5), (3, 3)):
        feed.add({"id": key, "v": value} for key in range(keys))
    rows = scene.spark.readStream.json(str(feed.directory), feed.schema)
    options = {"addr": scene.server.addr, "table": scene.table}
    options |= {"timestamp": "none", "dedup_keys": "id"}

    def save(batch: Any, _: int) -> None:
        batch.write.save(None, "questdb-sf", "append", **options)

    def run() -> None:
        writer = rows.writeStream.trigger(availableNow=True)
        if way == "stream":
            writer.format("questdb-sf").options(**options)
        else:
            writer.foreachBatch(save)
        finish(writer.start(checkpointLocation=str(feed.directory.with_name("checkpoint"))))

    scene.sql("DROP TABLE {}")
    message = _rejected(run, "ROWS_MERGED")
    (call,) = find(r'add (\.selectExpr\(.*?"\)) where', message)
    rows = eval(f"rows{call}", {"rows": rows})
    options |= _setting(r"and set (version_column)=(\w+)", message)
    for _ in range(2):
        run()
        assert scene.sql("SELECT id, v FROM {} ORDER BY id") == [(0, 3), (1, 3), (2, 3)]
    return message


def _rows_of_one_kafka_message(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    keys = "topic,partition,offset"
    place = (f"{_NOON} ts", "'t' topic", "0 partition", "id offset")
    messages = scene.stream(scene.spark.range(2).selectExpr(*place, "array(5L, 3L) values"))
    rows = messages.selectExpr("*", "posexplode(values) AS (n, v)").drop("values")
    message = _rejected(lambda: scene.run(rows, dedup_keys=keys), "ROWS_MERGED")
    scene.sql(find(_ALTER, message)[0].replace("<column>", "n"))
    for _ in range(2):
        scene.run(rows, dedup_keys=f"{keys},n")
        scene.assert_days(16)
    return message


def _rows_with_one_id(scene: Scene) -> str:
    scene.give_ids()
    rows = _two_values(scene).withColumn("sf_row_id", lit(str(uuid.uuid4())))
    message = _rejected(lambda: scene.save(rows, "append"), "ROWS_MERGED")
    (filled,) = find(r"fill the column sf_row_id with (\S+) and set atomic=on", message)
    _delete_stored_part(scene, message)
    scene.save(rows.selectExpr("ts", "id", "v", f"{filled} sf_row_id"), "append", atomic="on")
    scene.assert_days(*_STORED, 16)
    return message


def _routed(scene: Scene, rows: Any, checkpoint: str, **options: str) -> None:
    options |= {"addr": scene.server.addr, "table_column": "target", "timestamp": "ts"}
    writer = rows.withColumn("target", lit(scene.table)).writeStream.trigger(availableNow=True)
    finish(writer.start(format="questdb-sf", checkpointLocation=checkpoint, **options))


def _after_an_outage(scene: Scene, rows: Any, checkpoint: str, **options: str) -> None:
    with Gateway(scene.server) as gateway:
        gateway.status = lambda request: 503
        options |= {"addr": gateway.addr, "table": scene.table, "timestamp": "ts"}
        options |= {"initial_connect": "wait", "reconnect_max_backoff_millis": "200"}
        query = write_stream(rows, scene.work / checkpoint, options, availableNow=True)
        eventually("the outage", lambda: counters(query).health.startswith("reconnecting"))
        gateway.status = lambda request: None
        await_visible(query, PATIENCE_SECONDS)


_LATE_WAYS = {"table_column": _routed, "outage": _after_an_outage}
"""The driver does not see the table when these streams start."""


def _second_day(way: str, scene: Scene) -> tuple[Any, Callable[..., None]]:
    """Returns a stream that replaces the values of the second day with 5, and what runs it."""
    scene.sql(_KEYS)
    checkpoint = _folder(scene)
    rows = scene.stream(scene.rows(2, value=5))
    return rows, lambda rows, **options: _LATE_WAYS[way](scene, rows, checkpoint, **options)


def _assert_second_day(scene: Scene, column: str, value: object) -> None:
    scene.assert_days(2, 10, 2, 2, 2, 2)
    found = scene.sql(f"SELECT {column} FROM {{}} WHERE v = 5")
    assert found == 2 * [(value,)], found


def _missing_flag(way: str, scene: Scene) -> str:
    scene.sql("ALTER TABLE {} ADD COLUMN paid BOOLEAN")
    rows, run = _second_day(way, scene)
    message = _rejected(lambda: run(rows), "write these columns too")
    scene.assert_days(*_STORED)
    run(rows.withColumn("paid", lit(True)))
    _assert_second_day(scene, "paid", True)
    return message


def _numbers_as_text(way: str, scene: Scene) -> str:
    scene.sql("ALTER TABLE {} ADD COLUMN price VARCHAR")
    rows, run = _second_day(way, scene)
    rows = rows.withColumn("price", lit(1.5))
    message = _rejected(lambda: run(rows), "TABLE_MISMATCH")
    scene.assert_days(*_STORED)
    scene.sql(find(r"run (ALTER .*? TYPE \w+)", message)[0])
    run(rows)
    _assert_second_day(scene, "price", 1.5)
    return message


def _erased_note(way: str, scene: Scene) -> str:
    scene.sql("ALTER TABLE {} ADD COLUMN note VARCHAR")
    scene.sql("UPDATE {} SET note = 'checked'")
    rows, run = _second_day(way, scene)
    message = _rejected(lambda: run(rows), "COLUMNS_OMITTED")
    assert scene.total("{} WHERE note = 'checked'") == 2 * DAYS
    assert "write all columns" in message, message
    run(rows.withColumn("note", lit("kept")))
    _assert_second_day(scene, "note", "kept")
    return message


def _note_from_later(way: str, scene: Scene) -> str:
    job = Readings(scene, way, timestamp="ts", dedup_keys="sensor")

    def fill_notes(query: Any) -> None:
        query.processAllAvailable()
        for statement in ("ALTER TABLE {} ADD COLUMN note VARCHAR", "UPDATE {} SET note = 'a'"):
            scene.server.sql(statement.format(job.table))
            scene.server.await_applied(job.table)
        job.feed.add([{"at": 10, "sensor": "c", "v": 71}])
        query.processAllAvailable()

    message = _rejected(lambda: job.keep_running(fill_notes), "COLUMNS_OMITTED")
    assert scene.total(f"{job.table} WHERE note = 'a'") == 240
    job.options |= _setting(r"set (allow)=(\w+)", message)
    job.check([*all_readings()[:-1], ["c", 71]])
    return message


def _own_time(value: str, scene: Scene, **unit: str) -> str:
    def save(**options: str) -> None:
        rows = scene.spark.sql(f"SELECT {value} seen, 0L id, 5L v")
        rows.write.save(scene.table, "questdb-sf", "append", addr=scene.server.addr, **options)

    message = _rejected(save, "CONFIG_MISSING")
    scene.assert_days(*_STORED)
    assert all(option in message for option in unit), message
    save(**_setting(r"Set (timestamp)=(\w+)", message), **unit)
    assert scene.total("{} WHERE ts = '2026-01-07T12:00:00Z'") == 5
    scene.assert_days(*_STORED, 5)
    return message


def _name_of_the_catalog(way: str, scene: Scene) -> str:
    def write(table: str) -> None:
        rows, options = scene.rows(2, value=5), {"addr": scene.server.addr, "timestamp": "ts"}
        if way == "batch":
            rows.write.save(table, "questdb-sf", "append", **options)
        else:
            checkpoint = scene.work / _folder(scene)
            options["table"] = table
            finish(write_stream(scene.stream(rows), checkpoint, options, availableNow=True))

    scene.sql(_KEYS)
    for name in (f"public.{scene.table}", f"default.{scene.table}", scene.name):
        message = _rejected(partial(write, name), "NAME_INVALID")
        assert not _exists(scene, name), f"the rejected write has created {name}"
        write(find(r"Write to '(\w+)' instead", message)[0])
        scene.assert_days(2, 10, 2, 2, 2, 2)
    return message


def _unrecorded_table(scene: Scene) -> str:
    scene.sql("DROP TABLE {}")
    rows = scene.rows(1).selectExpr("*", "DATE '2026-02-03' due")
    with Gateway(scene.server) as gateway:
        options = {"addr": gateway.addr, "timestamp": "ts", "reconnect_max_duration_millis": "500"}
        save = partial(rows.write.save, scene.table, "questdb-sf", "append", **options)
        gateway.status = lambda request: 503 if _RECORDING in request else None
        message = _rejected(save, "OUTAGE_BUDGET_EXHAUSTED")
        scene.assert_days()
        gateway.status = lambda request: None
        scene.sql("DROP TABLE {}")
        save()
    assert scene.read().collect() == rows.collect()
    return message


def _unrecorded_partitioning(scene: Scene) -> str:
    def save(*columns: str) -> None:
        options = {"addr": gateway.addr, "timestamp": "ts", "table_column": "target"}
        rows = scene.rows(1).withColumn("target", lit(scene.table))
        rows.write.save(None, "questdb-sf", "append", columns or None, **options)

    scene.sql("DROP TABLE {}")
    with Gateway(scene.server) as gateway:
        gateway.sql_error = "Access denied for writer [INSERT on questdb_sf_types]"
        gateway.status = lambda request: 403 if _RECORDING in request else None
        message = _rejected(lambda: save("id"), "TABLE_MISMATCH")
        save()
    scene.assert_days(2)
    return message


ALL: dict[str, Callable[[Scene], str]] = {
    **each("keys beside a time", _keys_beside_a_time, "batch saveAsTable stream toTable"),
    **each("keys in a creation", _keys_in_a_creation, "SQL writeTo"),
    **each("a version as the time", _version_as_the_time, "batch stream"),
    "a version among the keys": _version_among_the_keys,
    "events with equal keys": _events_with_equal_keys,
    "events that need a new column": _events_with_a_new_key,
    "equal keys for a new table": _equal_keys_for_a_new_table,
    "stored versions with equal keys": _stored_versions_with_equal_keys,
    "equal keys and versions": _equal_versions,
    **each("a catch-up with two files", _catch_up, "stream foreachBatch"),
    "the rows of one Kafka message": _rows_of_one_kafka_message,
    "an append of rows with one ID": _rows_with_one_id,
    **each("a late missing flag", _missing_flag, "table_column outage"),
    **each("late numbers as text", _numbers_as_text, "table_column outage"),
    **each("a late erasure", _erased_note, "table_column outage"),
    **each("a note that is filled in later", _note_from_later, "stream foreachBatch"),
    "an own time as text": partial(_own_time, "'2026-01-07T12:00:00Z'"),
    "an own time as a number": partial(_own_time, f"unix_millis({_NOON})", timestamp_unit="ms"),
    **each("a name of the catalog", _name_of_the_catalog, "batch stream"),
    "a table that cannot be recorded": _unrecorded_table,
    "a partitioning that cannot be recorded": _unrecorded_partitioning,
}
