"""The demo's Spark: local, on loopback, with its log and all its files in one directory."""

from __future__ import annotations

import contextlib
import logging
import os
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from questdb_sf import _platform
from questdb_sf._trial import signals
from questdb_sf._trial.server import LOOPBACK
from questdb_sf._trial.spark import file_settings
from questdb_sf.errors import ErrorCode, SetupError
from questdb_sf.spark import configure, failure
from questdb_sf.spark._session import check_spark


def builder() -> Any:
    """Raises if PySpark, Java or the jar is missing. Starts nothing."""
    check_spark()
    from pyspark.sql import SparkSession

    os.environ.pop("SPARK_REMOTE", None)
    return configure(SparkSession.Builder().master("local[2]").appName("questdb-sf demo"))


@contextlib.contextmanager
def running(configured: Any, work: Path) -> Iterator[Any]:
    """A session whose JVM has ended when the block has. There can be no other in this process afterwards."""
    from pyspark import SparkContext

    temporary = work / "spark"
    temporary.mkdir()
    os.environ.update(SPARK_LOCAL_IP=LOOPBACK, SPARK_LOCAL_DIRS=str(temporary))
    java = [f'"-D{name}.tmpdir={temporary.as_posix()}"' for name in ("java.io", "jna")]
    # The run is too short for the optimizing compiler to pay off.
    java += ["-XX:TieredStopAtLevel=1", "-XX:ReservedCodeCacheSize=256m", "-XX:-UsePerfData"]
    for name, value in (
        ("spark.driver.extraJavaOptions", " ".join(java)),
        ("spark.ui.killEnabled", "false"),
        ("spark.ui.showConsoleProgress", "false"),
        ("spark.sql.session.timeZone", "UTC"),
        *file_settings().items(),
    ):
        configured.config(name, value)
    logging.getLogger("py4j").setLevel(logging.CRITICAL)
    try:
        yield _start(configured, temporary, work / "spark.log")
    finally:
        if (gateway := SparkContext._gateway) is not None:
            try:
                gateway.shutdown()
            finally:
                _platform.kill(gateway.proc)


def _start(configured: Any, directory: Path, log: Path) -> Any:
    """PySpark gives its JVM the working directory and the output of this process, so both are changed meanwhile."""
    sys.stdout.flush()
    sys.stderr.flush()
    with contextlib.ExitStack() as restore, log.open("wb") as file:
        restore.callback(os.chdir, Path.cwd())
        os.chdir(directory)
        for descriptor in (1, 2):
            saved = os.dup(descriptor)
            restore.callback(os.close, saved)
            restore.callback(os.dup2, saved, descriptor)
            os.dup2(file.fileno(), descriptor)
        restore.callback(signals.listen)  # SparkContext installs a handler of its own
        try:
            return configured.getOrCreate()
        except KeyboardInterrupt:
            raise signals.Interrupted from None
        except Exception as error:
            said = log.read_text(encoding="utf-8", errors="replace").splitlines()
            cause = next((line for line in said if "Exception" in line or "Error" in line), error)
            raise SetupError(
                ErrorCode.JAVA_MISSING,
                f"Spark did not start: {cause}; `questdb-sf doctor` checks Java and PySpark",
            ) from error


class Sql:
    """SQL through the engine's own client in Spark's JVM, which knows the TLS and secrets of a connect string."""

    def __init__(self, spark: Any, connect_string: str) -> None:
        engine = spark._jvm.org.questdbsf
        settings = engine.config.SenderConfig.parse(connect_string).connectSettings()
        self._server = engine.metadata.ServerTables(settings)

    def rows(self, statement: str) -> list[list[Any]]:
        """Runs a statement on the first server that answers, and returns its few rows."""
        from py4j.protocol import Py4JJavaError

        try:
            return [list(row) for row in self._server.query(statement).rows()]
        except Py4JJavaError as error:
            raise failure(error) or error from error
