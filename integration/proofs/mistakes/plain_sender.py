"""Trials of the advice that ``Sender`` gives. They are told like :mod:`.stories`."""

from __future__ import annotations

import re
import uuid
from collections.abc import Callable
from datetime import datetime, timezone
from typing import TYPE_CHECKING, Any

import pandas as pd
import pytest

from questdb_sf import QuestDBSfError, Sender
from tests.harness.zones import process_zone

if TYPE_CHECKING:
    from integration.proofs.mistakes.stories import Scene

NOON = datetime(2026, 1, 5, 12, tzinfo=timezone.utc)
AT = "2026-01-05T12:00:00.000000Z"
KEYED = " DEDUP UPSERT KEYS(ts, id)"
Job = Callable[[Sender], object]


def _table(scene: Scene, columns: str, keys: str, *rows: str) -> None:
    create = (
        f"CREATE TABLE {scene.table} (ts TIMESTAMP, {columns}) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    inserts = [f"INSERT INTO {scene.table} VALUES ('{AT}', {row})" for row in rows]
    for statement in (f"DROP TABLE {scene.table}", create + keys, *inserts):
        scene.server.sql(statement)


def _run(scene: Scene, job: Job, settings: str = "") -> None:
    with Sender(f"ws::addr={scene.server.addr};{settings}") as sender:
        job(sender)
        sender.drain()


def _stored(scene: Scene) -> list[list[Any]]:
    scene.server.await_applied(scene.table)
    return scene.server.sql(f"SELECT * FROM {scene.table} ORDER BY 1, 2, 3")


def _rejection(scene: Scene, job: Job, code: str) -> str:
    before = _stored(scene)
    with pytest.raises(QuestDBSfError, match=code) as caught:
        _run(scene, job)
    assert _stored(scene) == before, "the rejected job has changed the table"
    return str(caught.value)


def _twice(scene: Scene, job: Job, settings: str, *rows: list[Any]) -> None:
    for _ in range(2):
        _run(scene, job, settings)
    assert (found := _stored(scene)) == list(rows), f"the table has {found}"


def _setting(message: str) -> str:
    return str(re.findall(r"(?:set|with) (\w+='?\w+)", message)[-1]).replace("'", "") + ";"


def _paste_sql(scene: Scene, message: str) -> None:
    scene.server.sql(re.findall(r"run (ALTER TABLE [^.]+)", message)[0])
    scene.server.await_applied(scene.table)


def _row(scene: Scene, at: Any = NOON, **columns: Any) -> Job:
    return lambda sender: sender.row(scene.table, columns=columns, at=at)


def _other_keys(scene: Scene) -> str:
    _table(scene, "id LONG, venue LONG", KEYED, "1, 1")
    rows = pd.DataFrame({"ts": NOON, "id": 1, "venue": [2, 3]})

    def job(sender: Sender) -> None:
        keys = ["id", "venue"]
        sender.write(rows, table=scene.table, timestamp="ts", create_table=True, dedup_keys=keys)

    message = _rejection(scene, job, "TABLE_MISMATCH")
    _paste_sql(scene, message)
    _twice(scene, job, "", [AT, 1, 1], [AT, 1, 2], [AT, 1, 3])
    return message


def _omitted_column(scene: Scene) -> str:
    _table(scene, "id LONG, price LONG, note VARCHAR", KEYED, "1, 1, 'a'", "2, 1, 'b'")
    message = _rejection(scene, _row(scene, id=1, price=5), "COLUMNS_OMITTED")
    _twice(scene, _row(scene, id=1, price=5, note="a"), "", [AT, 1, 5, "a"], [AT, 2, 1, "b"])
    _twice(scene, _row(scene, id=1, price=6), _setting(message), [AT, 1, 6, None], [AT, 2, 1, "b"])
    return message


def _missing_boolean(scene: Scene) -> str:
    _table(scene, "id LONG, paid BOOLEAN", KEYED, "1, true")
    job = _row(scene, id=2, paid=None)
    message = _rejection(scene, job, "TABLE_MISMATCH")
    _twice(scene, job, _setting(message), [AT, 1, True], [AT, 2, False])
    return message


def _added_boolean(scene: Scene) -> str:
    _table(scene, "id LONG, price LONG", KEYED, "1, 1")
    message = _rejection(scene, _row(scene, id=2, price=1, paid=True), "TABLE_MISMATCH")
    assert "as integers" in message, message
    _twice(scene, _row(scene, id=2, price=1, paid=1), "", [AT, 1, 1, None], [AT, 2, 1, 1])
    job = _row(scene, id=2, price=1, paid=1, sent=True)
    _twice(scene, job, _setting(message), [AT, 1, 1, None, False], [AT, 2, 1, 1, True])
    return message


def _null_row_id(scene: Scene) -> str:
    _table(scene, "v LONG, sf_row_id UUID", " DEDUP UPSERT KEYS(ts, sf_row_id)")
    message = _rejection(scene, _row(scene, v=1, sf_row_id=None), "NULL_DEDUP_KEY")
    own = uuid.uuid4()
    _twice(scene, _row(scene, v=1, sf_row_id=own), "", [AT, 1, str(own)])
    job = _row(scene, v=2, sf_row_id=None)
    _twice(scene, job, _setting(message), [AT, 1, str(own)], [AT, 2, None])
    return message


def _numbers_for_text(scene: Scene) -> str:
    _table(scene, "id LONG, v VARCHAR", KEYED, "1, '9.5'")
    job = _row(scene, id=2, v=10.25)
    message = _rejection(scene, job, "TABLE_MISMATCH")
    _paste_sql(scene, message)
    _twice(scene, job, "", [AT, 1, 9.5], [AT, 2, 10.25])
    return message


@process_zone("America/New_York")
def _local_time(scene: Scene) -> str:
    _table(scene, "id LONG, v LONG", KEYED)
    local = NOON.astimezone().replace(tzinfo=None)
    message = _rejection(scene, _row(scene, local, id=1, v=1), "CONFIG_MISSING")
    assert ".astimezone()" in message, message
    _twice(scene, _row(scene, local.astimezone(), id=1, v=1), "", [AT, 1, 1])
    job = _row(scene, NOON.replace(tzinfo=None), id=2, v=1)
    _twice(scene, job, _setting(message), [AT, 1, 1], [AT, 2, 1])
    return message


@process_zone("America/New_York")
def _local_column(scene: Scene) -> str:
    _table(scene, "id LONG, v LONG", KEYED)

    def job(times: Any, key: int) -> Job:
        rows = pd.DataFrame({"ts": times, "id": key, "v": 1})
        return lambda sender: sender.write(rows, table=scene.table, timestamp="ts")

    local = pd.Series([NOON.astimezone().replace(tzinfo=None)])
    message = _rejection(scene, job(local, 1), "CONFIG_MISSING")
    assert "['ts'].dt.tz_localize(ZONE)" in message, message
    _twice(scene, job(local.dt.tz_localize("America/New_York"), 1), "", [AT, 1, 1])
    _twice(scene, job([NOON.replace(tzinfo=None)], 2), _setting(message), [AT, 1, 1], [AT, 2, 1])
    return message


def _date_as_number(scene: Scene) -> str:
    _table(scene, "id LONG, v LONG", KEYED)
    rows = pd.DataFrame({"ts": [20260105], "id": 1, "v": 1})

    def job(frame: Any) -> Job:
        return lambda sender: sender.write(frame, table=scene.table, timestamp="ts")

    message = _rejection(scene, job(rows), "VALUE_INVALID")
    converted = rows.assign(ts=pd.to_datetime(rows.ts, format="%Y%m%d", utc=True))
    _twice(scene, job(converted), "", ["2026-01-05T00:00:00.000000Z", 1, 1])
    return message


ALL: dict[str, Callable[[Scene], str]] = {
    "Sender with other keys": _other_keys,
    "Sender omits a column": _omitted_column,
    "Sender lacks a boolean": _missing_boolean,
    "Sender adds a boolean": _added_boolean,
    "Sender with a null row ID": _null_row_id,
    "Sender with numbers for text": _numbers_for_text,
    "Sender with a date as a number": _date_as_number,
}
ALONE: dict[str, Callable[[Scene], str]] = {
    "Sender with a local time": _local_time,
    "Sender with a column of local times": _local_column,
}
"""They change the time zone of the process."""
