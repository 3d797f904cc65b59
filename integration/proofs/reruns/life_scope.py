"""The names that a life's program finds: its session, its folder, and the accidents that no API offers."""

from __future__ import annotations

import atexit
import re
import tempfile
import threading
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from integration.proofs.reruns.life_sql import SCHEMA
from tests.harness import servers
from tests.harness.gateway import Gateway
from tests.harness.server import ServerProcess
from tests.harness.spark import Feed, session

AT_ONCE = 16
_DROP = 'ALTER TABLE "{}" DROP PARTITION'


class Rejection(NamedTuple):
    error: str
    allowed: str
    """The code with which the statement has then run."""


class Restarts:
    """Restarts a shared server once every life waits for that, so that none gets a restart unasked.

    A life that waits gives its turn to another. The cores thus stay busy, and one restart serves many lives.
    """

    def __init__(self, server: ServerProcess) -> None:
        self.count = 0
        self._server = server
        self._changed = threading.Condition()
        self._running = self._waiting = 0
        self._turns = threading.Semaphore(AT_ONCE)

    @contextmanager
    def life(self) -> Iterator[Callable[[], None]]:
        """Gives a life the function with which it asks for a restart."""
        with self._changed:
            self._running += 1
        try:
            with self._turns:
                yield self._wait
        finally:
            with self._changed:
                self._running -= 1
                self._restart_if_due()

    def _wait(self) -> None:
        self._turns.release()
        try:
            with self._changed:
                seen = self.count
                self._waiting += 1
                self._restart_if_due()
                self._changed.wait_for(lambda: self.count > seen)
        finally:
            self._turns.acquire()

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
        restart = self.enter_context(restarts.life())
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
        self.rejections: list[Rejection] = []
        self.names: dict[str, Any] = {
            **{"spark": self._spark, "addr": server.addr, "home": home},
            "feed": Feed(home / "feed", SCHEMA),
            "restart_server": restart,
            **{"cut_off": self._cut_off, "cancelled": self._cancelled},
            **{"answer_lost": self._answer_lost, "failing": _failing},
            "impatient": {"addr": relayed, "reconnect_max_duration_millis": "2000"},
            "drop_staging_tables": self._drop_staging,
            "guarded": self._guarded,
        }

    def _guarded(self, statement: Callable[[], object], choice: str) -> None:
        log = f"SELECT sequencerTxn FROM wal_tables() WHERE name = '{self._table}'"
        # A statement first restores the rows of a dead write, even if it is then rejected.
        before = None if self.staging_tables() else self._server.sql(log)
        try:
            statement()
        except Exception as error:
            offered = re.findall(r"allow=(VIEW_\w+)", str(error))
            if not offered:
                raise
            rejection = Rejection(str(error), choice if choice in offered else offered[0])
        else:
            return
        assert before in (None, self._server.sql(log)), f"the table has changed: {rejection.error}"
        self.rejections.append(rejection)
        self._allow(rejection.allowed)
        try:
            statement()
        finally:
            self._allow("")

    def _allow(self, code: str) -> None:
        self.names["options"]["allow"] = code
        for catalog in ("questdb", "relayed", "impatient"):
            self._spark.conf.set(f"spark.sql.catalog.{catalog}.allow", code)

    @contextmanager
    def _after(self, statement: str, status: Callable[[], int | None]) -> Iterator[None]:
        words, was_sent = statement.format(self._table), False

        def see(request: str) -> int | None:
            nonlocal was_sent
            if was_sent:
                return status()
            was_sent = words in request
            return None

        self._gateway.status = see
        try:
            yield
        finally:
            self._gateway.status = lambda request: None

    @contextmanager
    def _cut_off(self) -> Iterator[None]:
        """Rejects every request after the drop, which leaves the tables of a killed driver."""
        with self._after(_DROP, lambda: 400):
            yield

    @contextmanager
    def _answer_lost(self) -> Iterator[None]:
        """Rejects every request after the insert, so that a write cannot confirm it."""
        with self._after('INSERT ATOMIC INTO "{}"', lambda: 400):
            yield

    @contextmanager
    def _cancelled(self) -> Iterator[None]:
        context = self._spark.sparkContext
        context.setJobGroup(self._table, "a DELETE that is cancelled")
        try:
            with self._after(_DROP, cache(lambda: context.cancelJobGroup(self._table))):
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


@contextmanager
def _failing(words: str) -> Iterator[None]:
    try:
        yield
    except Exception as error:
        if words not in str(error):
            raise
    else:
        raise AssertionError(f"the write has succeeded, and must fail with: {words}")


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
