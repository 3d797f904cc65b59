"""Builds a table by plain SQL, and keeps track of the rows that it must hold."""

from __future__ import annotations

import base64
from collections.abc import Iterable, Mapping
from typing import Any

from integration.proofs.reads.rows import DAY_ROWS, KEYS, ROWS, Columns, Row, missing
from tests.harness.database import QuestDb
from tests.harness.predicates import stored

EARLY = range(DAY_ROWS + DAY_ROWS // 2)
"""A column that is added after these rows is absent from one partition, and begins in the middle of the next."""
LATE = range(len(EARLY), ROWS)
_ROWS_PER_INSERT = 24
"""A statement must fit into a URL."""


class History:
    """The steps in a table's life. Each returns the history, so that they can be chained."""

    def __init__(self, server: QuestDb, table: str, columns: Columns, drawn: list[Row]) -> None:
        self._server = server
        self._table = table
        self._columns = columns
        self._drawn = drawn
        self._names: dict[str, str] = {}
        """The present name of each column that exists."""
        self._rows: dict[int, Row] = {}

    def finish(self) -> list[Row]:
        """Waits until the server has applied the steps. Returns what the table must hold, oldest first."""
        self._server.await_applied(self._table)
        return [self._rows[n] for n in sorted(self._rows)]

    def create(
        self,
        only: Iterable[str] | None = None,
        types: Mapping[str, str] | None = None,
        prefix: str = "",
        ending: str = "TIMESTAMP(ts) PARTITION BY DAY WAL",
    ) -> History:
        """Creates the table, perhaps with fewer columns, other types or other names than it will end with."""
        self._names = {c: c if c in KEYS else prefix + c for c in only or self._columns}
        listed = ", ".join(self._definition(column, types or {}) for column in self._names)
        return self._run(f"CREATE TABLE {self._table} ({listed}) {ending}")

    def insert(self, numbers: Iterable[int] = range(ROWS)) -> History:
        """Inserts the drawn rows with these numbers."""
        rows = [self._drawn[n] for n in numbers]
        names = ", ".join(f'"{name}"' for name in self._names.values())
        for first in range(0, len(rows), _ROWS_PER_INSERT):
            part = rows[first : first + _ROWS_PER_INSERT]
            values = "), (".join(", ".join(_literal(row[c]) for c in self._names) for row in part)
            self._run(f"INSERT INTO {self._table} ({names}) VALUES ({values})")
        # A server merges the transactions that wait, and then no row would be out of order.
        self._server.await_applied(self._table)
        absent = {c: missing(column) for c, column in self._columns.items() if c not in self._names}
        self._rows |= {row["n"]: row | absent for row in rows}
        return self

    def add_columns(self) -> History:
        """Adds all columns that the table lacks."""
        for column in self._columns:
            if column not in self._names:
                self._names[column] = column
                self.alter(f"ADD COLUMN {self._definition(column, {})}")
        return self

    def drop_columns(self, *columns: str) -> History:
        """Drops columns with their values."""
        for column in columns:
            self.alter(f'DROP COLUMN "{self._names.pop(column)}"')
            for row in self._rows.values():
                row[column] = missing(self._columns[column])
        return self

    def rename_columns(self) -> History:
        """Gives the columns their final names."""
        for column, name in self._names.items():
            if name != column:
                self.alter(f'RENAME COLUMN "{name}" TO "{column}"')
                self._names[column] = column
        return self

    def alter_types(self, columns: Iterable[str]) -> History:
        """Gives columns their final types."""
        for column in columns:
            self.alter(f'ALTER COLUMN "{self._names[column]}" TYPE {self._columns[column].type}')
        return self

    def index(self, definition: str) -> History:
        """Adds an index to the column ``indexed``."""
        return self.alter(f"ALTER COLUMN indexed ADD {definition}")

    def convert(self, to: str = "PARQUET", before: str = "2024-03-12", how: str = "") -> History:
        """Converts partitions, by default all but the last."""
        return self.alter(f"CONVERT PARTITION TO {to} WHERE ts < '{before}' {how}")

    def alter(self, change: str) -> History:
        """Makes a change that leaves the rows as they are."""
        return self._run(f"ALTER TABLE {self._table} {change}")

    def _definition(self, column: str, types: Mapping[str, str]) -> str:
        return f'"{self._names[column]}" {types.get(column, self._columns[column].type)}'

    def _run(self, statement: str) -> History:
        self._server.sql(statement)
        return self


def _literal(value: Any) -> str:
    if isinstance(value, bytes):
        return f"from_base64('{base64.b64encode(value).decode()}')"
    return f"ARRAY{value}" if isinstance(value, list) else stored(value)
