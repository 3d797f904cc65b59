"""The Python sender when a table is dropped and recreated between two frames of one connection."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.harness.sending import DRAIN_SECONDS, START, open_sender
from tests.harness.server import ServerProcess

pytest.importorskip("jpype")
pa = pytest.importorskip("pyarrow")

WITH_KEYS = (
    "CREATE TABLE '{0}' (x LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
    " DEDUP UPSERT KEYS(ts, x)"
)
ROWS_OF_A_FRAME = 10


def write(sender: Any, table: str, first: int, frames: int) -> list[int]:
    """Writes ``frames`` frames at once and waits for the acks. Returns the row numbers."""
    numbers = list(range(first, first + frames * ROWS_OF_A_FRAME))
    data = pa.table(
        {"x": numbers, "ts": pa.array([START + n for n in numbers], pa.timestamp("us"))}
    )
    sender.write(data, table=table, timestamp="ts")
    assert sender.drain(DRAIN_SECONDS)
    return numbers


def numbers_in(server: ServerProcess, table: str) -> list[int]:
    """Returns the distinct row numbers in a table."""
    return [x for (x,) in server.sql(f"SELECT DISTINCT x FROM '{table}' ORDER BY x")]


@pytest.mark.parametrize("storage", ["memory", "disk"])
@pytest.mark.parametrize(
    ("event", "frames"),
    [("drop", 4), ("drop_create", 4), ("drop_create_write", 1), ("drop_create_write", 4)],
)
def test_rows_after_a_drop_are_in_the_new_table(
    server: ServerProcess, tmp_path: Path, event: str, frames: int, storage: str
) -> None:
    """After a drop, QuestDB 10.0 acknowledges a connection's first frame but discards it.

    The sender must either detect the new table first or reject that ack. If others have already written to the new
    table, its transaction numbers can look like those of the old one.
    """
    table = f"{event}_{frames}_{storage}"
    create = WITH_KEYS.format(table)
    server.sql(create)
    with open_sender(
        server, tmp_path if storage == "disk" else None, frame_rows=ROWS_OF_A_FRAME
    ) as sender:
        write(sender, table, 0, 2)
        server.sql(f"DROP TABLE '{table}'")
        if event != "drop":
            server.sql(create)
        expected = []
        if event == "drop_create_write":
            for number in range(20):
                server.sql(f"INSERT INTO '{table}' VALUES ({number + 1000}, {START + number})")
                expected.append(number + 1000)
        expected += write(sender, table, 100, frames)
        expected += write(sender, table, 200, 1)
    server.await_applied(table)
    assert numbers_in(server, table) == sorted(expected)
