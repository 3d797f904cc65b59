"""Grows a database by SQL, and keeps the ledger of tables that retention drops."""

from __future__ import annotations

import time
from collections import Counter
from datetime import date

from integration.proofs.ledger import Ledger
from tests.harness.database import QuestDb
from tests.harness.reports import say

_HOUR = 3_600_000_000
NOW = int(time.time() // 3600) * _HOUR
"""The start of this hour, in microseconds."""

_RECORD = (
    "CREATE TABLE IF NOT EXISTS questdb_sf_types (table_key TIMESTAMP, table_id INT,"
    " table_directory VARCHAR, table_name SYMBOL, column_name SYMBOL, column_type SYMBOL,"
    " spark_type SYMBOL, ntz_zone SYMBOL)"
    " TIMESTAMP(table_key) PARTITION BY HOUR WAL DEDUP UPSERT KEYS(table_key, column_name)"
)
_PARTITIONS_AT_ONCE = 500
"""The server holds the files of all partitions of a transaction open."""


def add_recorded_tables(server: QuestDb, count: int) -> None:
    """Creates empty tables, each with a recorded DATE column."""
    for first in range(0, count, _PARTITIONS_AT_ONCE):
        for n in range(first, min(count, first + _PARTITIONS_AT_ONCE)):
            server.sql(
                f"CREATE TABLE other_{first}_{n} (ts TIMESTAMP, day TIMESTAMP)"
                " TIMESTAMP(ts) PARTITION BY DAY WAL"
            )
        _record_day(server, f"table_name ~ '^other_{first}_'")
    server.assert_count("questdb_sf_types", count)


def _record_day(server: QuestDb, tables: str) -> None:
    server.sql(_RECORD)
    server.sql(
        f"INSERT INTO questdb_sf_types SELECT (id * {_HOUR}L)::timestamp, id, directoryName,"
        f" table_name, 'day', 'TIMESTAMP', 'DATE', 'UTC' FROM tables() WHERE {tables}"
    )
    server.await_applied("questdb_sf_types")


def add_history(server: QuestDb, table: str, hours: int) -> None:
    """Creates a table with a row in each of so many hourly partitions. ``age`` counts the hours up to ``NOW``."""
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, age LONG) TIMESTAMP(ts) PARTITION BY HOUR WAL")
    for left in range(hours, 0, -_PARTITIONS_AT_ONCE):
        server.sql(
            f"INSERT INTO {table} SELECT ({NOW}L - ({left} - x) * {_HOUR}L)::timestamp, {left} - x"
            f" FROM long_sequence({min(left, _PARTITIONS_AT_ONCE)})"
        )
        server.await_applied(table)


class RetentionLedger(Ledger):
    """Also compares a column ``day``, and remembers what tables held when it dropped them."""

    def __init__(self, server: QuestDb) -> None:
        super().__init__(server)
        self.days: dict[str, date] = {}
        """The value that all rows of a table must have in the column ``day``."""
        self._dropped: set[str] = set()
        self._found_in_dropped: Counter[str] = Counter()

    def create_recorded(self, table: str) -> None:
        """Creates a table whose column ``day`` is recorded as a DATE."""
        self.create_table(table, "day TIMESTAMP")
        _record_day(self.server, f"table_name = '{table}'")

    def drop(self, table: str) -> None:
        self._found_in_dropped += self._compare(table)
        del self._fed[table]
        self.server.sql(f"DROP TABLE IF EXISTS {table}")
        self._dropped.add(table)

    def compare(self) -> Counter[str]:
        """A dropped table that exists again counts as ``altered``, and its rows as there ``twice``."""
        tables = self.server.sql("SELECT table_name FROM tables()")
        back = sorted(name for [name] in tables if name in self._dropped)
        if back:
            say(f"{len(back)} dropped tables exist again, first {back[:3]}")
        returned = Counter(altered=len(back), twice=sum(map(self.server.settled_count, back)))
        return super().compare() + self._found_in_dropped + returned

    def _compare(self, table: str) -> Counter[str]:
        found = super()._compare(table)
        if table in self.days and self.server.count(table):
            right = f"{self.days[table]}T00:00:00.000000Z"
            wrong = [day for [day] in self.server.sql(f"SELECT day FROM {table}") if day != right]
            if wrong:
                say(f"{table}: altered: {len(wrong)} days, first {wrong[0]} for {right}")
            found["altered"] += len(wrong)
        return found
