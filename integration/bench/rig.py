"""What the cases share: one Spark application, the servers and the sources. Each starts when it is first needed."""

from __future__ import annotations

import itertools
from contextlib import ExitStack
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

from integration.bench import source
from integration.bench.ack_server import AckServer, ack_server
from integration.bench.rounds import tree_cpu_seconds
from integration.bench.source import Source
from tests.harness.ports import free_port
from tests.harness.server import REPOSITORY, ServerProcess
from tests.harness.servers import new_server, scriptable
from tests.harness.spark import fast_settings, session

OUT = REPOSITORY / "build/bench"


@dataclass(frozen=True)
class Effort:
    """How much is measured."""

    rows: int
    """Of a bulk write with 8 columns. Other cases take a share."""
    warm_up: int
    rounds: int
    samples: int
    """Of a latency."""


QUICK = Effort(rows=600_000, warm_up=2, rounds=3, samples=10)
USUAL = Effort(rows=4_000_000, warm_up=3, rounds=5, samples=40)
LONG = Effort(rows=4_000_000, warm_up=4, rounds=21, samples=200)


class Rig(ExitStack):
    """Stops all that it started when it is closed."""

    def __init__(self, work: Path, effort: Effort, profile: bool) -> None:
        super().__init__()
        self.work = work
        self.effort = effort
        self.profile = profile
        self.pg_port = free_port()
        self.database_version: str | None = None
        self._numbers = itertools.count()
        self._trades: dict[tuple[int, int], Source] = {}

    def unique(self, name: str) -> str:
        """Returns a name for a table or directory that was not used before."""
        return f"{name}_{next(self._numbers)}"

    def trades(self, rows: int, symbols: int = source.FEW_SYMBOLS) -> Source:
        """Returns :func:`source.trades` as files."""
        if (rows, symbols) not in self._trades:
            directory = self.work / self.unique("trades")
            self._trades[rows, symbols] = Source.of(source.trades(rows, symbols), directory)
        return self._trades[rows, symbols]

    @cached_property
    def spark(self) -> Any:
        """The Spark session."""
        settings = {key: value for key, value in fast_settings().items() if "checkpoint" in key} | {
            "spark.jars": ",".join(map(str, (OUT / "jars").glob("*.jar"))),
            "spark.driver.memory": "2g",
            # One task for each file.
            "spark.sql.files.maxPartitionBytes": "1g",
            "spark.sql.files.openCostInBytes": "1g",
            # An idle stream must not take the cores with jobs that list its folders.
            "spark.sql.sources.parallelPartitionDiscovery.threshold": "10000",
            "spark.sql.streaming.pollingDelay": "100ms",
            # The size of the released client's messages.
            "spark.sql.execution.arrow.maxRecordsPerBatch": "16384",
        }
        spark = session("bench", self.work / "spark", source.TASKS, settings)
        self.callback(spark.stop)
        return spark

    def spark_cpu(self) -> float:
        """Returns the CPU time of Spark's JVM and its Python workers."""
        return tree_cpu_seconds(self.spark.sparkContext._gateway.proc.pid)

    @cached_property
    def ack_server(self) -> AckServer:
        """The server that only acknowledges."""
        return self.enter_context(ack_server())

    @cached_property
    def database(self) -> ServerProcess:
        """The server that ``SERVER`` selects, with its PostgreSQL port open."""
        settings = {"QDB_PG_ENABLED": "true", "QDB_PG_NET_BIND_TO": f"127.0.0.1:{self.pg_port}"}
        if scriptable():
            settings = {"JDK_JAVA_OPTIONS": f"-Dquestdbsf.testserver.pgPort={self.pg_port}"}
        server = new_server(self.work / "database", environment=settings)
        server.frugal = False
        self.enter_context(server)
        self.database_version = server.version()
        return server

    @property
    def jdbc(self) -> dict[str, str]:
        """Spark's JDBC options for the database."""
        return {
            "url": f"jdbc:postgresql://127.0.0.1:{self.pg_port}/qdb?reWriteBatchedInserts=true",
            "driver": "org.postgresql.Driver",
            "user": "admin",
            "password": "quest",
        }

    def new_table(self, name: str, keys: str = "", columns: str = source.COLUMNS) -> str:
        """Creates a table for :func:`source.trades` in the database, and returns its name."""
        table = self.unique(name)
        self.database.sql(
            f"CREATE TABLE {table} ({columns}) TIMESTAMP(ts) PARTITION BY DAY WAL {keys}"
        )
        return table
