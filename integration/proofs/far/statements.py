"""Spark's statements through a gateway, and the HTTP requests that each makes, upgrades included."""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from integration.proofs.ledger import Ledger
from integration.proofs.workload import EXPRESSIONS
from tests.harness.gateway import Gateway

MOST_FOR_SMALL, MOST_FOR_BATCH = 5, 25
"""The requests that a statement on one table may make with ``atomic=off``, and a batch to any number of tables."""

MOST_FOR_EXACT = MOST_FOR_SMALL + 3
"""An exactly-once append adds the driver's connection, its lookup, and the table's statement count."""

_RUNS = 4


def _select(ids: range, tasks: int, *more: str) -> str:
    return (
        f"SELECT {', '.join((*EXPRESSIONS, *more))} FROM range({ids.start}, {ids.stop}, 1, {tasks})"
    )


class Statements:
    """Each small statement runs on four new tables, ``pause`` seconds apart. The first run warms the session up.

    Its method returns the requests of the other three runs, the fewest first.
    """

    def __init__(self, spark: Any, gateway: Gateway, ledger: Ledger, pause: float = 0) -> None:
        self._spark = spark
        self._gateway = gateway
        self._ledger = ledger
        self._pause = pause

    def write(self, tables: Sequence[str], each: int, tasks: int = 1, **options: str) -> range:
        """Appends ``each`` rows to each table, from the tasks. Returns their ids."""
        return self._write(tables, each, tasks, atomic="off", **options)

    def _write(self, tables: Sequence[str], each: int, tasks: int, **options: str) -> range:
        ids = self._ledger.take(tables, each)
        if len(tables) == 1:
            query, where = _select(ids, tasks), {"table": tables[0]}
        else:
            target = f"array{tuple(tables)}[int(id % {len(tables)})] AS target"
            query, where = _select(ids, tasks, target), {"table_column": "target"}
        writer = self._spark.sql(query).write.format("questdb-sf").mode("append")
        writer.options(addr=self._gateway.addr, timestamp="ts", **where).save(**options)
        return ids

    def small_write(self) -> list[list[str]]:
        tables = self._ledger.create("small_write", _RUNS)
        return self._repeated(lambda table: self.write([table], 100), tables)

    def small_exact_write(self) -> list[list[str]]:
        tables = self._ledger.create("small_exact_write", _RUNS)
        return self._repeated(lambda table: self._write([table], 100, 1), tables)

    def small_read(self) -> list[list[str]]:
        server, tables = self._ledger.server, self._ledger.create("small_read", _RUNS)
        written = self._spark.sql(_select(self.write(tables, 3, addr=server.addr), 1)).collect()
        for table in tables:
            server.await_applied(table)

        def read(table: str) -> None:
            frame = self._spark.read.format("questdb-sf").load(table, addr=self._gateway.addr)
            found = sorted(frame.collect())
            assert found == [row for row in written if tables[row.id % _RUNS] == table], found

        return self._repeated(read, tables)

    def insert(self) -> list[list[str]]:
        # Spark keeps a catalog's first address for the whole session.
        catalog = f"port_{self._gateway.addr.rpartition(':')[2]}"
        self._spark.conf.set(f"spark.sql.catalog.{catalog}", "org.questdbsf.spark.QuestDbCatalog")
        self._spark.conf.set(f"spark.sql.catalog.{catalog}.addr", self._gateway.addr)
        self._spark.conf.set(f"spark.sql.catalog.{catalog}.atomic", "off")

        def run(table: str) -> None:
            rows = _select(self._ledger.take([table], 3), 1)
            self._spark.sql(f"INSERT INTO {catalog}.{table} {rows}")

        return self._repeated(run, self._ledger.create("inserted", _RUNS))

    def batch(self, tables: Sequence[str]) -> list[str]:
        """Returns the requests of one write in which each of two tasks has rows for all tables."""
        return self._requests(lambda: self.write(tables, 10, tasks=2))

    def _repeated(
        self, statement: Callable[[str], object], tables: Sequence[str]
    ) -> list[list[str]]:
        statement(tables[0])
        return sorted((self._requests(partial(statement, one)) for one in tables[1:]), key=len)

    def _requests(self, statement: Callable[[], object]) -> list[str]:
        time.sleep(self._pause)
        before = len(self._gateway.requests)
        statement()
        return self._gateway.requests[before:]
