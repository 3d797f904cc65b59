"""The names that a life's program finds: its session, its folder, and the accidents that no API offers."""

from __future__ import annotations

import atexit
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import cache
from pathlib import Path
from typing import Any

from integration.proofs.reruns.life_sql import SCHEMA
from tests.harness import servers
from tests.harness.gateway import Gateway
from tests.harness.server import ServerProcess
from tests.harness.spark import Feed, session


class Restarts:
    """Restarts a shared server once every running life waits for that, so that none gets a restart unasked."""

    def __init__(self, server: ServerProcess) -> None:
        self.count = 0
        self._server = server
        self._changed = threading.Condition()
        self._running = self._waiting = 0

    @contextmanager
    def life(self) -> Iterator[Callable[[], None]]:
        """Gives a life the function with which it asks for a restart."""
        with self._changed:
            self._running += 1
        try:
            yield self._wait
        finally:
            with self._changed:
                self._running -= 1
                self._restart_if_due()

    def _wait(self) -> None:
        with self._changed:
            seen = self.count
            self._waiting += 1
            self._restart_if_due()
            self._changed.wait_for(lambda: self.count > seen)

    def _restart_if_due(self) -> None:
        if 0 < self._waiting == self._running:
            self.count, self._waiting = self.count + 1, 0
            self._changed.notify_all()  # The others wake when the lock is free, even after a failure.
            self._server.kill()
            self._server.start()


class Scope(ExitStack):
    """Use it on one thread. The catalogs ``relayed`` and ``impatient`` reach the server through a gateway."""

    def __init__(
        self, spark: Any, server: ServerProcess, restarts: Restarts, home: Path, table: str
    ) -> None:
        super().__init__()
        self._server, self._table = server, table
        self._gateway = self.enter_context(Gateway(server))
        self._gateway.sql_error = "cut off"
        self._spark = spark.newSession()
        spark._jvm.SparkSession.setActiveSession(self._spark._jsparkSession)
        relayed = self._gateway.addr
        for name, addr in {
            "questdb": server.addr,
            "relayed": relayed,
            "impatient": relayed,
        }.items():
            self._spark.conf.set(f"spark.sql.catalog.{name}", "org.questdbsf.spark.QuestDbCatalog")
            self._spark.conf.set(f"spark.sql.catalog.{name}.addr", addr)
        # This limit also shortens the grace period, so a cancelled DELETE must not have it.
        self._spark.conf.set("spark.sql.catalog.impatient.reconnect_max_duration_millis", "2000")
        self.names = {
            **{"spark": self._spark, "addr": server.addr, "home": home},
            "feed": Feed(home / "feed", SCHEMA),
            "restart_server": self.enter_context(restarts.life()),
            **{"cut_off": self._cut_off, "cancelled": self._cancelled},
            "drop_staging_tables": self._drop_staging,
        }

    @contextmanager
    def _after_drop(self, status: Callable[[], int | None]) -> Iterator[None]:
        drop, has_dropped = f'ALTER TABLE "{self._table}" DROP PARTITION', False

        def see(request: str) -> int | None:
            nonlocal has_dropped
            if has_dropped:
                return status()
            has_dropped = drop in request
            return None

        self._gateway.status = see
        try:
            yield
        finally:
            self._gateway.status = lambda request: None

    @contextmanager
    def _cut_off(self) -> Iterator[None]:
        """Rejects every request after the drop, which leaves the tables of a killed driver."""
        with self._after_drop(lambda: 400):
            yield

    @contextmanager
    def _cancelled(self) -> Iterator[None]:
        context = self._spark.sparkContext
        context.setJobGroup(self._table, "a DELETE that is cancelled")
        try:
            with self._after_drop(cache(lambda: context.cancelJobGroup(self._table))):
                yield
        finally:
            context.setLocalProperty("spark.jobGroup.id", None)

    def staging_tables(self) -> list[str]:
        prefix = f"{self._table}_staging_"
        query = f"SELECT table_name FROM tables() WHERE starts_with(table_name, '{prefix}')"
        return sorted(name for [name] in self._server.sql(query))

    def _drop_staging(self) -> None:
        for name in self.staging_tables():
            self._server.sql(f"DROP TABLE {name}")


def standalone(table: str) -> dict[str, Any]:
    """Starts Spark and the server that ``SERVER`` selects, for a program that a failing life has printed."""
    stack = ExitStack()
    atexit.register(stack.close)
    home = Path(tempfile.mkdtemp(prefix=table))
    print(f"Spark's log is in {home}.")
    server = stack.enter_context(servers.new_server(home / "root"))
    return stack.enter_context(
        Scope(session(table, home), server, Restarts(server), home, table)
    ).names
