"""Prepares a job's tables, and reads what the job has left."""

from __future__ import annotations

import json
from collections.abc import Sequence
from datetime import datetime, timezone
from pathlib import Path

from integration.proofs.combinations import model
from integration.proofs.combinations.jobs import Choice, Job
from integration.proofs.combinations.model import Row
from questdb_sf.frames import DESIGNATED, decode
from tests.harness.database import QuestDb

_COLUMNS = {
    "price": "DOUBLE",
    "version": "LONG",
    "ts": "TIMESTAMP",
    "amount": "LONG",
    "id": "LONG",
    "pair": "SYMBOL",
}
"""In another order than the DataFrame's."""


def expected_columns(job: Job) -> list[Row]:
    types = _COLUMNS | ({"sf_row_id": "UUID"} if Choice.EXACTLY_ONCE in job else {})
    keys = ("ts", *model.keys(job))
    return [{"name": name, "type": kind, "key": name in keys} for name, kind in types.items()]


def prepare(server: QuestDb, job: Job, tables: Sequence[str]) -> None:
    """Creates the tables anew with their history, if the job is one for existing tables."""
    declared = ", ".join(f"{one['name']} {one['type']}" for one in expected_columns(job))
    for row in model.history(job, tables):
        table, values = row["target"], row | {"ts": f"{row['ts']:%Y-%m-%dT%H:%M:%SZ}"}
        server.sql(f"DROP TABLE IF EXISTS {table}")
        server.sql(
            f"CREATE TABLE {table} ({declared}) TIMESTAMP(ts) PARTITION BY DAY WAL"
            f" DEDUP UPSERT KEYS(ts, {', '.join(model.keys(job))})"
        )
        literals = ", ".join(repr(values[name]) for name in _COLUMNS)
        server.sql(f"INSERT INTO {table} ({', '.join(_COLUMNS)}) VALUES ({literals})")


def columns(server: QuestDb, table: str) -> list[Row]:
    found = server.sql(f"""SELECT "column", type, upsertKey FROM table_columns('{table}')""")
    return [{"name": name, "type": kind, "key": key} for name, kind, key in found]


def rows(server: QuestDb, tables: Sequence[str]) -> list[Row]:
    return [
        _with_time(dict(zip(_COLUMNS, values, strict=True), target=table))
        for table in tables
        for values in server.sql(f"SELECT {', '.join(_COLUMNS)} FROM {table}")
    ]


def letter_lines(folder: Path) -> list[Row]:
    found = []
    for file in folder.glob("*.jsonl"):
        for letter in map(json.loads, file.read_bytes().splitlines()):
            row = {"target": letter["table"]} | _with_time(letter["row"])
            row = {name: row[name] for name in row if not name.startswith("sf_row_id")}
            positions = letter.get("json", {}).get("positions")
            found.append(row | {"column": letter["column"], "positions": positions})
    return found


def framed_letters(folder: Path) -> list[Row]:
    """The decoder shows the lowest LONG as null, and the input has no other null."""
    return [
        {
            name: model.NULL_LONG if row[name] is None else row[name]
            for name in row
            if name in _COLUMNS
        }
        | {"ts": datetime.fromtimestamp(row[DESIGNATED] / 1e6, timezone.utc), "target": table.name}
        for file in folder.glob("*.qwp")
        for table in decode(file.read_bytes()).tables
        for row in table.data
    ]


def _with_time(row: Row) -> Row:
    if "ts" not in row:
        return row
    return row | {"ts": datetime.fromisoformat(row["ts"].replace("Z", "+00:00"))}
