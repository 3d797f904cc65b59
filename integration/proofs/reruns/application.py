"""A Spark driver in a process of its own, which runs jobs side by side and one stream into many tables."""

from __future__ import annotations

import os
import signal
import sys
import tempfile
import threading
from contextlib import AbstractContextManager
from functools import cache
from multiprocessing.connection import Client, Connection, Listener
from pathlib import Path
from typing import Any

from integration.proofs.reruns.jobs import BY_SESSION, NAMES, SCHEMA, SPELLINGS, Job
from integration.proofs.reruns.model import Row, Statement
from tests.harness.ports import free_port
from tests.harness.processes import Group
from tests.harness.relay import in_background
from tests.harness.spark import Feed, fast_settings, session, write_stream
from tests.harness.waiting import PATIENCE_SECONDS, eventually

SETTINGS = {
    "spark.ui.enabled": "false",
    "spark.executor.memory": "768m",
    "spark.speculation": "true",
    "spark.speculation.quantile": "0.5",
    "spark.speculation.multiplier": "1.5",
    "spark.speculation.minTaskRuntime": "3s",
    "spark.speculation.efficiency.enabled": "false",
    # Sessions then share their generated code.
    "spark.sql.artifact.isolation.enabled": "false",
}


class Application:
    """The proof's side of the driver. Any thread may run jobs."""

    def __init__(self, work: Path, master: str, addr: str) -> None:
        self._work, self._master, self._addr = work, master, addr
        self._key = os.urandom(16)
        self._adding = threading.Lock()
        self.start()

    def start(self) -> None:
        """Starts a driver without waiting for it."""
        self._home = Path(tempfile.mkdtemp(prefix="driver-", dir=self._work))
        self._feed = Feed(self._home / "feed", SCHEMA)
        self._port = free_port()
        arguments = map(str, (self._home, self._master, self._addr, self._port))
        with (self._home / "driver.log").open("wb") as log:
            self._group = Group(
                [sys.executable, "-m", __name__, *arguments],
                log,
                {"RERUNS_KEY": self._key.hex(), "SPARK_LOCAL_DIRS": str(self._home)},
            )

    def kill(self) -> None:
        """Sends SIGKILL to Python and the JVM. A cluster's executors end when they notice."""
        self._group.kill()

    def frozen(self) -> AbstractContextManager[None]:
        return self._group.frozen()

    def log(self) -> str:
        return (self._home / "spark.log").read_text(encoding="utf-8")

    def run(self, zone: str, addr: str, table: str, statement: Statement) -> str:
        """Returns the job's error, which is empty if it succeeded."""
        return self._ask(zone, addr, table, statement)

    def stream(self, table: str, row: Row) -> None:
        """Gives the stream a row."""
        with self._adding:
            self._feed.add([dict(zip(NAMES, row, strict=False), target=table)])

    def await_stream(self) -> None:
        """Waits until the stream's rows are acknowledged."""
        error = self._ask()
        assert not error, f"the stream failed: {error}"

    def _ask(self, *request: object) -> str:
        eventually("a driver", lambda: (self._home / "ready").exists() or self._group.leader.poll())
        with Client(("127.0.0.1", self._port), authkey=self._key) as connection:
            connection.send(request)
            assert connection.poll(3 * PATIENCE_SECONDS), "the job hangs"
            try:
                return str(connection.recv())
            except (EOFError, ConnectionError):
                return "the driver has died"


def _end_with_parent() -> None:
    sys.stdin.read()
    os.killpg(0, signal.SIGKILL)


def main(home: Path, master: str, server: str, port: int) -> None:
    """The driver's side."""
    in_background(_end_with_parent)
    spark = session("reruns", home, settings=SETTINGS | fast_settings() | {"spark.master": master})
    rows = spark.readStream.schema(f"{SCHEMA}, target STRING").json(str(home / "feed"))
    # Spark speculates no lone task, whose copy would double the stream's rows.
    rows = rows.selectExpr("timestamp_micros(ts) ts", "k", "n", "x", "note", "target").coalesce(1)
    options = {"addr": server, "table_column": "target", "timestamp": "ts", "commit_on": "ack"}
    stream = write_stream(rows, home / "checkpoint", options)

    @cache
    def session_in(zone: str, dynamic: bool) -> Any:
        own = spark.newSession()
        own.conf.set("spark.sql.session.timeZone", zone)
        own.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic" if dynamic else "static")
        return own

    def run(zone: str, addr: str, table: str, statement: Statement) -> None:
        own = session_in(zone, statement.kind == "dynamic" and statement.spelling in BY_SESSION)
        spark._jvm.SparkSession.setActiveSession(own._jsparkSession)
        SPELLINGS[statement.kind][statement.spelling](Job(own, addr, table, statement))

    def serve(connection: Connection) -> None:
        with connection:
            try:
                if request := connection.recv():
                    run(*request)
                else:
                    stream.processAllAvailable()
                connection.send("")
            except Exception as error:
                lines = f"{type(error).__name__}: {error}".splitlines()
                connection.send(" ".join(line for line in lines if not line.startswith("\t")))

    key = bytes.fromhex(os.environ["RERUNS_KEY"])
    with Listener(("127.0.0.1", port), backlog=64, authkey=key) as listener:
        (home / "ready").touch()
        while True:
            in_background(serve, listener.accept())


if __name__ == "__main__":
    main(Path(sys.argv[1]), sys.argv[2], sys.argv[3], int(sys.argv[4]))
