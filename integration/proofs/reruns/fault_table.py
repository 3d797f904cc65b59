"""The table of one fault point, with its view and its temporary tables, by the server's own SQL."""

from __future__ import annotations

import json
import re
import threading
from collections import Counter
from collections.abc import Sequence
from http.client import HTTPConnection
from typing import Any
from urllib.parse import quote_plus

from integration.proofs.reruns.fault_scenarios import OLD, Row, Scenario, at
from tests.harness.database import QuestDb
from tests.harness.waiting import eventually

VIEW_SECONDS = 20
"""A view follows other writers' rows in the background. Only a wrong view takes this long."""
_HAS_NO_ROWS = re.compile(r"_(ready|taken\w*|kept)$|^questdb_sf_read_")
"""A claim, or the mark of a job that reads."""


class FaultTable(QuestDb):
    """Creates the table, and drops all that has its name at the end of a ``with`` block."""

    def __init__(self, port: int, name: str, scenario: Scenario) -> None:
        self.port, self.name, self.view = port, name, f"{name}_view"
        self.columns = ["k", "v"]
        """What a job writes, beside the designated timestamp."""
        self._scenario = scenario
        self._prefixes = [name]
        self._connection = HTTPConnection(self.host, port, timeout=60)
        self._turn = threading.Lock()

    def __enter__(self) -> FaultTable:
        if self._scenario.old:
            self.add(self._scenario.old)
        if self._scenario.reads:
            [[number]] = self.sql(f"SELECT id FROM tables() WHERE table_name = '{self.name}'")
            self._prefixes.append(f"questdb_sf_read_{number}_")
        if self._scenario.view:
            self.sql(
                f"CREATE MATERIALIZED VIEW {self.view} AS"
                f" (SELECT ts, sum(v) v FROM {self.name} SAMPLE BY 1h) PARTITION BY YEAR"
            )
            assert self.has_right_view(self._scenario.old), "the new view is not filled"
        return self

    def __exit__(self, *_: object) -> None:
        if self._scenario.view:
            self.sql(f"DROP MATERIALIZED VIEW IF EXISTS {self.view}")
        for name in self._names():
            self.sql(f"DROP TABLE IF EXISTS {name}")
        self._connection.close()

    def sql(self, query: str) -> list[list[Any]]:
        """Keeps its connection, because a new session costs more than these statements."""
        with self._turn:
            self._connection.request("GET", f"/exec?query={quote_plus(query)}")
            body = json.load(self._connection.getresponse())
        if "error" in body:
            raise RuntimeError(f"{body['error']} in: {query}")
        return list(body.get("dataset", []))

    def _names(self) -> list[str]:
        is_own = " OR ".join(f"starts_with(table_name, '{prefix}')" for prefix in self._prefixes)
        query = f"SELECT table_name FROM tables() WHERE {is_own}"
        return [name for [name] in self.sql(query) if name != self.view]

    def exists(self) -> bool:
        return self.name in self._names()

    def insert(self, table: str, rows: Sequence[tuple[Any, ...]]) -> None:
        self.sql(f"INSERT INTO {table} VALUES {','.join(map(repr, rows))}")

    def add(self, rows: list[Row]) -> None:
        """Writes as a sender does, for which the server creates a missing table."""
        self.sql(f"CREATE TABLE IF NOT EXISTS {self._scenario.definition(self.name)}")
        self.insert(self.name, rows)
        self.await_applied(self.name)

    def repeat_last_row(self) -> None:
        """Writes as a feed does after a lost acknowledgement."""
        self.add([OLD[-1]])

    def rows(self, table: str) -> list[Row]:
        return sorted(row[:3] for row in self._stored(table) if len(row) >= 3)

    def _stored(self, table: str) -> list[tuple[Any, ...]]:
        self.await_applied(table)
        rows = self.sql(f"SELECT ts::long micros, * FROM {table}")
        return [(micros, *values) for micros, _, *values in rows]

    def contents(self) -> tuple[list[Row], dict[str, list[Row]]]:
        """Returns the rows of the table, and of each temporary table."""
        found = {
            name: [] if _HAS_NO_ROWS.search(name) else self.rows(name) for name in self._names()
        }
        return found.pop(self.name, []), found

    def lose_newest_rows(self) -> list[Row]:
        """Takes the newer half of the rows from each table that the write has filled, and returns them."""
        lost = []
        for name in self._names():
            if name == self.name or name.endswith("_old") or _HAS_NO_ROWS.search(name):
                continue
            if rows := self._stored(name):
                self.sql(f"TRUNCATE TABLE {name}")
                if older := rows[: len(rows) // 2]:
                    self.insert(name, older)
                self.await_applied(name)
                lost += [row[:3] for row in rows[len(older) :]]
        return lost

    def has_right_view(self, rows: list[Row]) -> bool:
        hour, sums = at(0, 1) - at(0), Counter[int]()
        for time, _, value in rows:
            sums[time - time % hour] += value
        query = f"SELECT ts::long, v FROM {self.view}"
        try:
            eventually(
                "the view", lambda: self.sql(query) == sorted(map(list, sums.items())), VIEW_SECONDS
            )
        except AssertionError:
            return False
        return True
