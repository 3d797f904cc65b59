"""Tables change between micro-batches and between batch writes, while the connections stay open."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from integration.proofs.conformance.events import (
    COLUMNS,
    DDL,
    EVENTS,
    contents,
    happen,
    row,
    wrong,
)
from integration.proofs.conformance.writers import FIXES, assert_stops
from tests.harness.server import ServerProcess
from tests.harness.spark import Feed, batches_done, metric, write_stream
from tests.harness.waiting import eventually
from tests.harness.ways import save, table_name

pytestmark = pytest.mark.spark

BEFORE, AFTER = range(0, 10), range(10, 20)
FIRST_BATCH = range(10, 14)
OPTIONS = {
    "timestamp": "ts",
    "timestamp_unit": "us",
    "symbols": "s",
    "create_table": "true",
    "on_missing_table": "create",
}


class FedStream:
    """A stream that runs a micro-batch whenever it is given rows."""

    def __init__(self, spark: Any, addr: str, table: str, work: Path, commit_on: str) -> None:
        self.source = Feed(work / "source", COLUMNS)
        self.frame = self.source.stream(spark)
        self._checkpoint = work / "checkpoint"
        self._options = {**OPTIONS, "addr": addr, "table": table, "commit_on": commit_on}
        if commit_on == "store":
            self._options |= {"sf_dir": str(work / "slots"), "sf_min_free_bytes": "64m"}
        self.start(self.frame)

    def start(self, frame: Any) -> None:
        self.query = write_stream(frame, self._checkpoint, self._options)

    def batch(self, number: int, rows: range) -> None:
        """Adds rows, and waits until this run has delivered so many micro-batches."""
        self.source.add(row(n) for n in rows)
        eventually("the micro-batch", lambda: batches_done(self.query) == number)
        eventually("it is delivered", lambda: metric(self.query, "undelivered_rows") == 0)


@pytest.mark.parametrize("commit_on", ["ack", "store"])
@pytest.mark.parametrize("name", [name for name in EVENTS if name not in FIXES])
def test_table_changes_between_micro_batches(
    spark: Any, server: ServerProcess, tmp_path: Path, name: str, commit_on: str
) -> None:
    event, table = EVENTS[name], table_name("stream", commit_on, name)
    happen(server, [DDL], table)
    stream = FedStream(spark, server.addr, table, tmp_path, commit_on)
    stream.batch(1, BEFORE)
    server.await_applied(table)
    happen(server, event.statements, table)
    stream.batch(2, FIRST_BATCH)
    stream.batch(3, range(FIRST_BATCH.stop, AFTER.stop))
    happen(server, event.later, table)
    stream.query.stop()
    assert wrong(contents(server, event, table), event, BEFORE, AFTER, ()) == []


@pytest.mark.parametrize("commit_on", ["ack", "store"])
@pytest.mark.parametrize("name", FIXES)
def test_a_column_lost_between_micro_batches_stops_the_stream(
    spark: Any, server: ServerProcess, tmp_path: Path, name: str, commit_on: str
) -> None:
    event, table = EVENTS[name], table_name("stream", commit_on, name)
    happen(server, [DDL], table)
    stream = FedStream(spark, server.addr, table, tmp_path, commit_on)
    stream.batch(1, BEFORE)
    happen(server, event.statements, table)
    server.await_applied(table)
    altered = contents(server, event, table)
    assert wrong(altered, event, BEFORE, (), ()) == []

    stream.source.add(row(n) for n in FIRST_BATCH)
    assert_stops(stream.query)
    assert contents(server, event, table) == altered

    stream.start(FIXES[name](stream.frame))
    stream.batch(2, range(FIRST_BATCH.stop, AFTER.stop))
    stream.query.stop()
    columns = altered[0][0].keys()
    later = {n: [{key: (row(n) | {"z": row(n)["v"]})[key] for key in columns}] for n in AFTER}
    assert contents(server, event, table) == altered | later


@pytest.mark.parametrize("name", EVENTS)
def test_table_changes_between_batch_writes(spark: Any, server: ServerProcess, name: str) -> None:
    event, table = EVENTS[name], table_name("batch", name)
    happen(server, [DDL], table)

    def write(rows: range) -> None:
        frame = spark.createDataFrame([tuple(row(n).values()) for n in rows], COLUMNS).coalesce(1)
        save(frame, server, table, **OPTIONS)

    write(BEFORE)
    server.await_applied(table)
    happen(server, event.statements, table)
    write(FIRST_BATCH)
    write(range(FIRST_BATCH.stop, AFTER.stop))
    happen(server, event.later, table)
    assert wrong(contents(server, event, table), event, BEFORE, AFTER, FIRST_BATCH) == []
