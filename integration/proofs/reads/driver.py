"""Spark's JVM, which is killed and replaced if a query hangs. Nothing else stops a query that is being planned."""

from __future__ import annotations

import logging
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from pyspark import SparkContext
from pyspark.sql import SparkSession

from integration.proofs.reads.trial import new_session
from tests.harness.database import QuestDb
from tests.harness.spark import fast_settings, session

_SETTINGS = {
    "spark.ui.enabled": "false",
    "spark.driver.memory": "2g",
    # This JVM lives for minutes, unlike those of the tests.
    "spark.driver.defaultJavaOptions": "-XX:+Inline -XX:CompileThresholdScaling=1 -Xmn128m",
    "spark.shuffle.compress": "false",
    "spark.shuffle.checksum.enabled": "false",
    "spark.broadcast.compress": "false",
    "spark.sql.artifact.isolation.enabled": "false",
    "spark.sql.ui.retainedExecutions": "5",
    # Otherwise each task clears many megabytes for a few rows.
    "spark.buffer.pageSize": "256k",
}


class HungError(Exception):
    """The time ran out, and all sessions are gone."""


class Driver:
    """Gives out sessions for one server, and limits the time of what runs in them."""

    def __init__(self, server: QuestDb, work: Path, patience: float) -> None:
        self.server = server
        self.work = work
        self.hung = 0
        self._patience = patience
        self._spark: Any = None
        # PySpark logs every failed query with its stack, and many are meant to fail.
        logging.disable(logging.ERROR)

    @property
    def spark(self) -> Any:
        """The first session of the JVM, which starts at the first use."""
        if self._spark is None:
            settings = fast_settings() | _SETTINGS | {"spark.local.dir": str(self.work)}
            self._spark = session("reads", self.work, settings=settings)
        return self._spark

    def session(self, *, adaptive: bool = False) -> Any:
        """Returns a :func:`new_session` with one shuffle partition. Adaptive execution plans each stage anew."""
        made = new_session(self.spark, self.server)
        made.conf.set("spark.sql.adaptive.enabled", adaptive)
        made.conf.set("spark.sql.shuffle.partitions", "1")
        return made

    @contextmanager
    def bounded(self, spark: Any) -> Iterator[None]:
        """Runs a block with ``spark`` as the active session. Raises :class:`HungError` if it takes too long."""
        spark._jvm.SparkSession.setActiveSession(spark._jsparkSession)
        process, late = SparkContext._gateway.proc, threading.Event()

        def kill() -> None:
            late.set()
            process.kill()

        timer = threading.Timer(self._patience, kill)
        timer.start()
        try:
            yield
        finally:
            timer.cancel()
            timer.join()
            if late.is_set():
                self.hung += 1
                self.close()
                raise HungError(f"no answer within {self._patience:g} s")

    def close(self) -> None:
        """Ends the JVM, and makes PySpark forget it."""
        if self._spark is not None:
            SparkContext._gateway.proc.kill()
            SparkContext._gateway.proc.wait()
            SparkContext._gateway.shutdown()
            SparkContext._gateway = SparkContext._jvm = SparkContext._active_spark_context = None
            SparkSession._instantiatedSession = SparkSession._activeSession = self._spark = None
