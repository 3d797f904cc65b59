"""Creates tables, hands out the rows for them, and compares what they hold in the end."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence

from integration.rows import Verdict
from tests.harness.database import QuestDb

_COLUMNS = "id LONG, sym SYMBOL, name VARCHAR, value DOUBLE, number INT, flag BOOLEAN, ts TIMESTAMP"


class Ledger:
    """Its tables have no keys, which would hide rows that arrive twice."""

    def __init__(self, server: QuestDb) -> None:
        self.server = server
        self._fed: dict[str, list[int]] = defaultdict(list)
        self._next = 0

    def create(self, prefix: str, count: int = 1) -> list[str]:
        """Creates tables for the rows of :mod:`integration.rows`, and returns their names."""
        names = [f"{prefix}_{n}" for n in range(count)]
        for name in names:
            self.create_table(name)
        return names

    def create_table(self, name: str, *more_columns: str) -> None:
        columns = ", ".join((_COLUMNS, *more_columns))
        self.server.sql(f"CREATE TABLE {name} ({columns}) TIMESTAMP(ts) PARTITION BY DAY WAL")
        self._fed[name] = []

    def take(self, tables: Sequence[str], each: int) -> range:
        """Returns the ids of new rows. The caller must write row n to ``tables[n % len(tables)]``."""
        ids = range(self._next, self._next + each * len(tables))
        self._next = ids.stop
        for n in ids:
            self._fed[tables[n % len(tables)]].append(n)
        return ids

    def compare(self) -> Counter[str]:
        """Counts the ``rows``, and those that are ``lost``, ``altered`` or there ``twice``. Prints examples."""
        return sum(map(self._compare, self._fed), Counter())

    def _compare(self, table: str) -> Counter[str]:
        self.server.await_applied(table)
        verdict = Verdict.of(self.server, table, self._fed[table])
        for line in verdict.examples():
            print(line, flush=True)
        lost, altered = len(verdict.lost), len(verdict.altered)
        return Counter(rows=verdict.fed, lost=lost, altered=altered, twice=verdict.surplus)

    def assert_exact(self) -> None:
        found = self.compare()
        assert found == Counter(rows=self._next), found
