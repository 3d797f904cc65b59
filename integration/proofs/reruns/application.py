"""An application in a remote driver, which runs jobs side by side and one stream into many tables."""

from __future__ import annotations

import tempfile
import threading
from collections.abc import Callable
from contextlib import AbstractContextManager
from functools import cache, partial
from pathlib import Path
from typing import Any

from integration.proofs.reruns.jobs import BY_SESSION, NAMES, SCHEMA, SPELLINGS, Job
from integration.proofs.reruns.model import Row, Statement
from tests.harness.remote import CallFailed, DriverEnded, RemoteDriver
from tests.harness.spark import Feed, fast_settings, session, write_stream
from tests.harness.waiting import PATIENCE_SECONDS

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
        self._adding = threading.Lock()
        self.start()

    def start(self) -> None:
        """Starts a driver without waiting for it."""
        self._home = Path(tempfile.mkdtemp(prefix="driver-", dir=self._work))
        self._feed = Feed(self._home / "feed", SCHEMA)
        self._driver = RemoteDriver(
            self._home,
            partial(_Jobs, self._home, self._master, self._addr),
            environment={"SPARK_LOCAL_DIRS": str(self._home)},
            concurrent=True,
            patience=3 * PATIENCE_SECONDS,
        )

    def kill(self) -> None:
        """Sends SIGKILL to Python and the JVM. A cluster's executors end when they notice."""
        self._driver.kill()

    def frozen(self) -> AbstractContextManager[None]:
        return self._driver.frozen()

    def log(self) -> str:
        return (self._home / "spark.log").read_text(encoding="utf-8")

    def run(self, zone: str, addr: str, table: str, statement: Statement) -> str:
        """Returns the job's error, which is empty if it succeeded."""
        return self._error_of(_Jobs.run, zone, addr, table, statement)

    def stream(self, table: str, row: Row) -> None:
        """Gives the stream a row."""
        with self._adding:
            self._feed.add([dict(zip(NAMES, row, strict=False), target=table)])

    def await_stream(self) -> None:
        """Waits until the stream's rows are acknowledged."""
        error = self._error_of(_Jobs.await_stream)
        assert not error, f"the stream failed: {error}"

    def _error_of(self, method: Callable[..., None], *arguments: object) -> str:
        """Returns a call's error on one line, without Java's stack."""
        driver = self._driver  # Another thread may start the next driver during the call.
        try:
            driver.call(method, *arguments)
        except CallFailed as error:
            return " ".join(line for line in str(error).splitlines() if not line.startswith("\t"))
        except DriverEnded:
            if driver.killed:
                return "the driver has died"
            raise
        return ""


class _Jobs:
    """Runs in the driver."""

    def __init__(self, home: Path, master: str, addr: str) -> None:
        settings = SETTINGS | fast_settings() | {"spark.master": master}
        self._spark = session("reruns", home, settings=settings)
        rows = self._spark.readStream.schema(f"{SCHEMA}, target STRING").json(str(home / "feed"))
        # Spark speculates no lone task, whose copy would double the stream's rows.
        rows = rows.selectExpr("timestamp_micros(ts) ts", "k", "n", "x", "note", "target").coalesce(
            1
        )
        options = {"addr": addr, "table_column": "target", "timestamp": "ts", "commit_on": "ack"}
        self._stream = write_stream(rows, home / "checkpoint", options)

    def run(self, zone: str, addr: str, table: str, statement: Statement) -> None:
        dynamic = statement.kind == "dynamic" and statement.spelling in BY_SESSION
        own = _session_in(self._spark, zone, dynamic)
        self._spark._jvm.SparkSession.setActiveSession(own._jsparkSession)
        SPELLINGS[statement.kind][statement.spelling](Job(own, addr, table, statement))

    def await_stream(self) -> None:
        self._stream.processAllAvailable()


@cache
def _session_in(spark: Any, zone: str, dynamic: bool) -> Any:
    own = spark.newSession()
    own.conf.set("spark.sql.session.timeZone", zone)
    own.conf.set("spark.sql.sources.partitionOverwriteMode", "dynamic" if dynamic else "static")
    return own
