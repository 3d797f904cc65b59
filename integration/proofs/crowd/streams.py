"""Three streams into tables without keys, and what became of their rows."""

from __future__ import annotations

import statistics
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from integration.proofs import workload
from integration.proofs.crowd.bystander import Bystander
from questdb_sf.spark import counters
from tests.harness.server import ServerProcess
from tests.harness.servers import new_server
from tests.harness.waiting import eventually

ROWS, SECONDS = 600, 5
MODES = {"first": "ack", "second": "ack", "third": "store"}
_OPENING_BATCHES = 2
"""These create the tables and the lanes, and are not timed."""


@dataclass(frozen=True)
class Outcome:
    """One run of the streams against a server of its own."""

    batch_millis: float
    peak_connections: int
    others_answered: int
    others_refused: int
    rows: Counter[str]
    unhealthy_batches: int
    connection_wait_millis: int


def _start(spark: Any, server: ServerProcess, table: str, tasks: int) -> Any:
    work = server.root.parent
    options = {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "on"}
    if MODES[table] == "store":
        options |= {"commit_on": "store", "sf_dir": str(work / "slots")}
    if table == "second":  # The first has default options, so only its driver sends.
        options["atomic"] = "off"
    source = spark.readStream.format("rate-micro-batch")
    return (
        source.options(rowsPerBatch=ROWS, numPartitions=tasks)
        .load()
        .selectExpr("value AS id")
        .selectExpr(*workload.EXPRESSIONS)
        .writeStream.format("questdb-sf")
        .options(**options)
        .trigger(processingTime=f"{SECONDS} seconds")
        .start(checkpointLocation=str(work / table))
    )


def _batches(query: Any) -> list[Any]:
    if not query.isActive:
        raise RuntimeError(f"a stream has ended: {query.exception()}")
    return [progress for progress in query.recentProgress if progress["numInputRows"]]


def _await_batches(queries: list[Any], count: int) -> None:
    def reached(query: Any) -> bool:
        last = query.lastProgress
        return bool(last and last["batchId"] + 1 >= count) or not query.isActive

    eventually(f"{count} micro-batches", lambda: all(map(reached, queries)), pause=0.5)


def _compare(server: ServerProcess, table: str, batches: int) -> Counter[str]:
    committed = ROWS * batches
    with suppress(AssertionError):  # Executors still send what `store` has committed.
        eventually("all rows", lambda: not _compared(server, table, committed).lost, 60, 0.5)
    return _compared(server, table, committed).counts()


def _compared(server: ServerProcess, table: str, committed: int) -> workload.Comparison:
    """A stream may have begun further micro-batches before it stopped."""
    server.await_applied(table)
    return workload.Comparison.of(server, table, range(committed + 10 * ROWS), committed)


def run(spark: Any, work: Path, *, limit: int, tasks: int, batches: int, restart: bool) -> Outcome:
    """Runs the streams for so many timed micro-batches. ``restart`` kills the server in their middle."""
    setting = {"QDB_HTTP_NET_CONNECTION_LIMIT": str(limit)}
    with new_server(work / "server", environment=setting) as server:
        other = Bystander(server)
        other.start()
        queries = [_start(spark, server, table, tasks) for table in MODES]
        try:
            if restart:
                _await_batches(queries, _OPENING_BATCHES + batches // 2)
                eventually("tasks run", spark.sparkContext.statusTracker().getActiveJobsIds)
                with other.asking:
                    server.kill()
                    server.start()
            _await_batches(queries, _OPENING_BATCHES + batches)
            done = [_batches(query) for query in queries]
            waited = sum(counters(query).connection_wait_millis for query in queries)
        finally:
            for query in queries:
                query.stop()
        rows = Counter[str]()
        for table, progresses in zip(MODES, done, strict=True):
            rows += _compare(server, table, len(progresses))
        peak = other.end()
    timed = [progress for progresses in done for progress in progresses[_OPENING_BATCHES:]]
    return Outcome(
        statistics.median(progress["durationMs"]["addBatch"] for progress in timed),
        peak,
        other.answered,
        other.refused,
        rows,
        sum(progress["sink"]["metrics"]["health"] != "ok" for progress in timed),
        waited,
    )
