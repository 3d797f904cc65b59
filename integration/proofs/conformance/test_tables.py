"""Tables change between the frames of a connected sender. Later rows must arrive intact."""

from __future__ import annotations

from pathlib import Path

import pytest

from integration.proofs.conformance.events import DDL, EVENTS, contents, happen, wrong
from integration.proofs.conformance.writers import arrow
from questdb_sf.sender import Sender
from tests.harness.sending import DRAIN_SECONDS, open_sender
from tests.harness.server import ServerProcess
from tests.harness.ways import table_name

BEFORE, AFTER = range(0, 10), range(10, 16)
FIRST_FRAME = range(10, 12)


def write(sender: Sender, table: str, numbers: range, frame: int = 2) -> None:
    """Writes small frames and waits for the ack of each."""
    for first in numbers[::frame]:
        rows = arrow(range(first, first + frame))
        sender.write(rows, table=table, timestamp="ts", symbols=["s"])
        assert sender.drain(DRAIN_SECONDS), sender.state


@pytest.mark.parametrize("mode", ["memory", "store"])
@pytest.mark.parametrize("made_by", ["sql", "server"])
@pytest.mark.parametrize("name", EVENTS)
def test_table_changes_between_frames(
    server: ServerProcess, tmp_path: Path, name: str, made_by: str, mode: str
) -> None:
    event, table = EVENTS[name], table_name("between", made_by, mode, name)
    if made_by == "sql":
        happen(server, [DDL], table)
    with open_sender(server, tmp_path if mode == "store" else None) as sender:
        write(sender, table, BEFORE)
        server.await_applied(table)
        happen(server, event.statements, table)
        write(sender, table, AFTER)
        happen(server, event.later, table)
        assert sender.counters().frames_dropped == 0
    assert wrong(contents(server, event, table), event, BEFORE, AFTER, FIRST_FRAME) == []
