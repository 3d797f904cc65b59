"""Carries tables from the server of a release to today's, with their recorded types."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from tests.compat.recorded_types import HOUR_MICROS, RECORD
from tests.harness.database import QuestDb


def names(server: QuestDb, prefix: str) -> list[str]:
    """The tables and views whose names begin so, in the order of their creation."""
    query = f"SELECT table_name FROM tables() WHERE starts_with(table_name, '{prefix}') ORDER BY id"
    return [name for (name,) in server.sql(query)]


def save(server: QuestDb, prefix: str, file: Path) -> None:
    """Saves the tables whose names begin so, and their rows of the record."""
    views = dict(server.sql("SELECT view_name, view_sql FROM materialized_views()"))
    tables: dict[str, dict[str, Any]] = {}
    for name in names(server, prefix):
        server.await_applied(name)
        kind = "MATERIALIZED VIEW" if name in views else "TABLE"
        number, directory = place(server, name)
        tables[name] = {
            "ddl": server.sql(f'SHOW CREATE {kind} "{name}"')[0][0],
            "id": number,
            "directory": directory,
            "rows": [] if name in views else server.sql(f'SELECT * FROM "{name}"'),
        }
    server.await_applied(RECORD)
    ids = {table["id"] for table in tables.values()}
    record = {
        "ddl": server.sql(f"SHOW CREATE TABLE {RECORD}")[0][0],
        "rows": [row for row in server.sql(f"SELECT * FROM {RECORD}") if row[1] in ids],
    }
    file.parent.mkdir(exist_ok=True)
    file.write_text(json.dumps({"tables": tables, "record": record}, indent=1) + "\n", "utf-8")


def restore(server: QuestDb, file: Path) -> None:
    """Creates the tables. Rows change only where they have an id or a directory, which the server chooses."""
    saved = json.loads(file.read_text("utf-8"))
    places, identities = {}, {}
    for name, table in saved["tables"].items():
        server.sql(table["ddl"])
        number, directory = places[table["id"]] = place(server, name)
        identities[f"/{table['directory']}{table['id']}/"] = f"/{directory}{number}/"
    for name, table in saved["tables"].items():
        rows = json.dumps(table["rows"])
        for old, new in identities.items():  # a claim has that of its table
            rows = rows.replace(old, new)
        for row in json.loads(rows):
            insert(server, name, [row])
    entries = []
    for _, old_id, _, *rest in saved["record"]["rows"]:
        number, directory = places[old_id]
        entries.append([number * HOUR_MICROS, number, directory, *rest])
    server.sql(saved["record"]["ddl"].replace("TABLE", "TABLE IF NOT EXISTS", 1))
    insert(server, RECORD, entries)


def place(server: QuestDb, table: str) -> list[Any]:
    """The table's id and directory."""
    return server.sql(f"SELECT id, directoryName FROM tables() WHERE table_name = '{table}'")[0]


def insert(server: QuestDb, table: str, rows: list[list[Any]]) -> None:
    """Stores the rows in one transaction."""
    texts = (", ".join("NULL" if value is None else repr(value) for value in row) for row in rows)
    if values := ", ".join(f"({text})" for text in texts):
        server.sql(f'INSERT INTO "{table}" VALUES {values}')
    server.await_applied(table)
