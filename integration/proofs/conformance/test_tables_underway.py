"""Tables change while senders or a stream write at full rate. Rows written afterwards must arrive."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from integration.proofs.conformance.events import DDL, EVENTS, contents, happen, row, wrong
from integration.proofs.conformance.writers import FIXES, Stream, assert_stops, lanes
from tests.harness.server import ServerProcess
from tests.harness.ways import table_name

BEFORE_WRITES, AFTER_WRITES = 5, 10
UNDER_A_STREAM = (
    *("drop", "drop and create", "rename", "truncate", "add column"),
    *("type of a number", "enable dedup", "suspend", "drop partition", "ttl"),
)


@pytest.mark.parametrize("mode", ["memory", "store"])
@pytest.mark.parametrize("name", [name for name in EVENTS if name != "rename and back"])
def test_table_changes_under_lanes(
    server: ServerProcess, tmp_path: Path, name: str, mode: str
) -> None:
    event, table = EVENTS[name], table_name("lanes", mode, name)
    happen(server, [DDL], table)
    with lanes(server, table, tmp_path if mode == "store" else None) as running:
        running.await_writes(BEFORE_WRITES)
        happen(server, event.statements, table)
        running.event_is_over()
        running.await_writes(AFTER_WRITES)
        happen(server, event.later, table)
        running.finish()
    found = contents(server, event, table)
    assert (
        wrong(found, event, running.before, running.after, running.first_frames, under_way=True)
        == []
    )


@pytest.mark.spark
@pytest.mark.parametrize("commit_on", ["ack", "store"])
@pytest.mark.parametrize("name", UNDER_A_STREAM)
def test_table_changes_under_a_stream(
    spark: Any, server: ServerProcess, tmp_path: Path, name: str, commit_on: str
) -> None:
    event, table = EVENTS[name], table_name("under_stream", commit_on, name)
    happen(server, [DDL], table)
    stream = Stream(spark, server.addr, table, tmp_path, commit_on)
    stream.await_batch(1)
    happen(server, event.statements, table)
    # The current micro-batch may have sent rows before the event finished.
    after = stream.done + 2
    stream.await_batch(after + 2)
    happen(server, event.later, table)
    stream.finish()
    before, later = stream.rows(0, after - 1), stream.rows(after, stream.done)
    assert wrong(contents(server, event, table), event, before, later, (), under_way=True) == []


@pytest.mark.spark
@pytest.mark.parametrize("commit_on", ["ack", "store"])
@pytest.mark.parametrize("name", ["drop column", "rename column"])
def test_a_column_lost_under_a_stream_stops_it(
    spark: Any, server: ServerProcess, tmp_path: Path, name: str, commit_on: str
) -> None:
    event, table = EVENTS[name], table_name("under_stream", commit_on, name)
    happen(server, [DDL], table)
    stream = Stream(spark, server.addr, table, tmp_path, commit_on)
    stream.await_batch(1)
    happen(server, event.statements, table)
    assert_stops(stream.query)
    failed = stream.query.lastProgress["batchId"] + 1

    stream.restart(FIXES[name])
    stream.await_batch(failed + 1)
    stream.finish()
    found = contents(server, event, table)
    # Rows in flight may have added `v` again. After a rename, each value is then in one of the two columns.
    assert wrong(found, event, stream.rows(0, stream.done), (), (), under_way=True) == []
    assert [n for n, copies in found.items() if len(copies) > 1] == []
    for n in stream.rows(failed, stream.done):
        (cells,) = found[n]
        assert (cells.get("v"), cells.get("z")) == (None, row(n)["v"] if event.moves else None)
