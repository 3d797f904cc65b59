"""Creates tables, hands out the rows for them, and compares what they hold in the end."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Sequence

from integration.proofs.workload import DEFINITIONS, Comparison
from tests.harness.database import QuestDb


class Ledger:
    """Its tables have no keys, which would hide rows that arrive twice."""

    def __init__(self, server: QuestDb) -> None:
        self.server = server
        self._fed: dict[str, list[int]] = defaultdict(list)
        self._next = 0

    def create(self, prefix: str, count: int = 1) -> list[str]:
        """Creates tables for the rows of :mod:`integration.proofs.workload`, and returns their names."""
        names = [f"{prefix}_{n}" for n in range(count)]
        for name in names:
            self.create_table(name)
        return names

    def create_table(self, name: str, *more_columns: str) -> None:
        columns = ", ".join((DEFINITIONS, *more_columns))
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
        return Comparison.of(self.server, table, self._fed[table]).counts()

    def assert_exact(self) -> None:
        found = self.compare()
        assert found == Counter(rows=self._next), found
