"""The table of one run of the operator, and a relay that knows how far its rewrite has come."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence

from integration.proofs.reruns.fault_table import FaultTable
from integration.proofs.reruns.operator_plan import (
    AFTER_INSERT,
    BEFORE_DROP,
    Act,
    Rewrite,
    Row,
)
from tests.harness.gateway import Gateway


class OperatorTable(FaultTable):
    """Its last column may be widened, renamed or dropped, and jobs follow that."""

    def __init__(self, port: int, name: str, rewrite: Rewrite) -> None:
        super().__init__(port, name, rewrite)
        self._rewrite = rewrite
        self.columns = ["k", "v", "loaded"]

    def undergo(self, act: Act) -> None:
        if rows := act.loads(self._rewrite):
            self.add(rows)
        if act.statement:
            self.sql(act.statement.format(self.name))
            self.await_applied(self.name)
        self.columns[2:] = [act.column] if act.column else []

    def insert(self, table: str, rows: Sequence[Row]) -> None:
        names = ["ts", *self.columns]
        values = (repr((*row[: len(names)], *row[4:])) for row in rows)
        listed = ", ".join(names if table == self.name else [*names, "_staged_row"])
        self.sql(f"INSERT INTO {table} ({listed}) VALUES {','.join(values)}")

    def rows(self, table: str) -> list[Row]:
        """The rows of a temporary table lack the last column, whose name depends on that table's age."""
        self.await_applied(table)
        columns = [*self.columns, "NULL"][:3] if table == self.name else self.columns[:2]
        return list(map(tuple, self.sql(f"SELECT ts::long, {', '.join(columns)} FROM {table}")))


class Watch(Gateway):
    """From a moment of one batch on, lets ``then`` decide each request's fate, as ``Gateway.status`` does."""

    def __init__(
        self, table: OperatorTable, batch: int, moment: str, then: Callable[[], int | None]
    ) -> None:
        super().__init__(table)
        self.sql_error = "cut off"
        self.status = self._see
        self.drops = 0
        self.has_struck = False
        self._has_passed = False
        self._name, self._batch, self._moment, self._then = table.name, batch, moment, then

    def _see(self, request: str) -> int | None:
        is_drop = f'ALTER TABLE "{self._name}" DROP PARTITION' in request
        is_insert = bool(re.search(rf'INSERT (ATOMIC )?INTO "{self._name}"', request))
        self.drops += is_drop
        is_due = self.drops == self._batch and (
            is_insert if self._moment == AFTER_INSERT else is_drop
        )
        self.has_struck |= self._has_passed or (is_due and self._moment == BEFORE_DROP)
        self._has_passed |= is_due
        return self._then() if self.has_struck else None
