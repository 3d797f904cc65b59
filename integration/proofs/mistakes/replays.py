"""Trials of the advice for dead-letter records that would replace stored rows. They are told like :mod:`.stories`."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import TYPE_CHECKING, Any

from questdb_sf import dead_letters

if TYPE_CHECKING:
    from integration.proofs.mistakes.stories import Scene

_INVALID = "5.5"


def _queue(scene: Scene, rows: Any, **options: str) -> Path:
    """Writes rows with an invalid value to the table, and corrects that value to 5 in their records."""
    scene.sql("ALTER TABLE {} DEDUP ENABLE UPSERT KEYS(ts, id)")
    folder = scene.work / scene.table
    options |= {"on_row_error": "dead_letter", "dead_letter_dir": str(folder)}
    scene.save(rows.coalesce(1), "append", **options)
    (file,) = folder.glob("*.jsonl")
    records = [json.loads(line) for line in file.read_text().splitlines()]
    for record in records:
        record["row"] = json.loads(json.dumps(record["row"]).replace(_INVALID, "5"))
    _save(file, records)
    return file


def _save(file: Path, records: list[dict[str, Any]]) -> None:
    file.write_text("".join(json.dumps(record) + "\n" for record in records))


def _left(scene: Scene, file: Path, replace: bool = False) -> list[str]:
    outcomes = dead_letters.replay(file.parent, scene.server.addr, replace=replace)
    return [why for outcome in outcomes for why in outcome.left]


def _record(scene: Scene) -> str:
    file = _queue(scene, scene.rows(2).selectExpr("ts", "id", f"{_INVALID}D v"))
    outdated, correction = _left(scene, file)
    scene.assert_days(2, 2, 2, 2, 2, 2)
    assert "--replace" in correction, correction
    file.write_text(file.read_text().splitlines(keepends=True)[1])
    assert not _left(scene, file, replace=True)
    scene.assert_days(2, 6, 2, 2, 2, 2)
    return outdated


def _row_of_a_message(scene: Scene) -> str:
    text = f'[{{"id": 1, "v": {_INVALID}}}, {{"id": 2, "v": {_INVALID}}}]'
    rows = scene.rows(2).where("id = 0").selectExpr("ts", f"'{text}' m")
    file = _queue(scene, rows, json_column="m", json_rows="$", json_schema="id LONG, v LONG")
    (message,) = _left(scene, file)
    scene.assert_days(2, 2, 2, 2, 2, 2)
    record = json.loads(file.read_text())
    record["json"]["positions"].remove(0)
    _save(file, [record])
    assert not _left(scene, file)
    scene.assert_days(2, 7, 2, 2, 2, 2)
    return message


ALL: dict[str, Callable[[Scene], str]] = {
    "a replay over a stored row": _record,
    "a replay of a message over a stored row": _row_of_a_message,
}
