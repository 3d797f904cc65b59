"""Writes the rows of :mod:`.events` at full rate, from sender threads or a Spark stream."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import pyarrow as pa
import pytest

from integration.proofs.conformance.events import DAY_MICROS, row
from integration.proofs.writer import Writer
from questdb_sf.sender import Sender
from questdb_sf.slots import list_slots
from tests.harness.sending import START, open_sender
from tests.harness.server import ServerProcess
from tests.harness.spark import assert_refused, finish, write_stream
from tests.harness.waiting import eventually

ARROW = pa.schema(
    {
        "n": pa.int64(),
        "v": pa.int32(),
        "s": pa.string(),
        "w": pa.string(),
        "ts": pa.timestamp("us", "UTC"),
    }
)
LANES = 3
WRITE_ROWS, FRAME_ROWS = 200, 50
BATCH_ROWS = 1_000
SPARK_ROW = (
    "value AS n",
    "CAST(value * 7 AS INT) AS v",
    "concat('s', value % 5) AS s",
    "concat('word ', value, ' ä') AS w",
    f"{START} + value % 2 * {DAY_MICROS} + value AS ts",
)
"""The columns of :func:`.events.row` as expressions of ``value``."""
SPARK_OPTIONS = {
    "timestamp": "ts",
    "timestamp_unit": "us",
    "symbols": "s",
    "create_table": "true",
    "on_missing_table": "create",
    "frame_rows": "100",
}
FIXES: dict[str, Callable[[Any], Any]] = {
    "drop column": lambda frame: frame.drop("v"),
    "drop and add column": lambda frame: frame,
    "rename column": lambda frame: frame.withColumnRenamed("v", "z"),
}
"""The events that stop a stream, and how its DataFrame changes before the restart."""


class Lanes:
    """Several lanes that write to one table."""

    def __init__(self, senders: list[Sender], table: str) -> None:
        sizes = range(WRITE_ROWS, WRITE_ROWS + 1)
        self.each = [
            Writer(sender, number, table, lambda numbers, _: arrow(numbers), sizes, "s")
            for number, sender in enumerate(senders)
        ]

    def await_writes(self, writes: int) -> None:
        """Waits until each lane has started ``writes`` more writes. Raises if one has failed."""
        until = {lane: lane.next + writes * WRITE_ROWS for lane in self.each}

        def written() -> bool:
            self._check()
            return all(lane.next >= row for lane, row in until.items())

        eventually("writes", written)

    def event_is_over(self) -> None:
        for lane in self.each:
            lane.event_is_over()

    def stop(self) -> None:
        """Stops all lanes, and waits until each has its acknowledgements or has failed."""
        for lane in self.each:
            lane.stop()
            lane.join()

    def finish(self) -> None:
        """Stops all lanes and raises if one has failed."""
        self.stop()
        self._check()
        assert not any(lane.sender.counters().frames_dropped for lane in self.each)

    def _check(self) -> None:
        assert [lane.problem for lane in self.each if lane.problem] == []

    @property
    def before(self) -> set[int]:
        """Rows that were written before the event was over."""
        return {n for lane in self.each for n in range(lane.first, lane.after)}

    @property
    def after(self) -> set[int]:
        """Rows that were written afterwards."""
        return {n for lane in self.each for n in range(lane.after, lane.next)}

    @property
    def first_frames(self) -> set[int]:
        """Rows that may be in a connection's first frame after the event."""
        return {n for lane in self.each for n in range(lane.after, lane.after + WRITE_ROWS)}


@contextmanager
def lanes(server: ServerProcess, table: str, store: Path | None, **keys: Any) -> Iterator[Lanes]:
    """Yields lanes that write until stopped. ``store`` is their ``sf_dir``, or None for memory rings."""
    with ExitStack() as stack:
        senders = []
        for number in range(LANES):
            named = {"sender_id": f"lane-{number}", "sf_min_free_bytes": "64m"} if store else {}
            sender = open_sender(server, store, frame_rows=FRAME_ROWS, **named, **keys)
            senders.append(stack.enter_context(sender))
        running = Lanes(senders, table)
        stack.callback(running.stop)
        yield running


def arrow(numbers: range) -> pa.Table:
    """Rows as an Arrow table."""
    return pa.Table.from_pylist([row(n) for n in numbers], ARROW)


def assert_stops(query: Any) -> None:
    """Asserts that a query fails because its table has lost the column ``v``."""
    with pytest.raises(Exception, match="TABLE_MISMATCH") as raised:
        finish(query)
    assert_refused(raised.value, "TABLE_MISMATCH", "'v'", "dropped or renamed")


class Stream:
    """A two-task streaming query that writes as fast as the sink allows."""

    def __init__(
        self, spark: Any, addr: str, table: str, work: Path, commit_on: str, **options: str
    ) -> None:
        self._slots = work / "slots"
        chosen = {**SPARK_OPTIONS, "addr": addr, "table": table, "commit_on": commit_on, **options}
        if commit_on == "store":
            chosen |= {"sf_dir": str(self._slots), "sf_min_free_bytes": "64m"}
        rows = (
            spark.readStream.format("rate-micro-batch")
            .option("rowsPerBatch", BATCH_ROWS)
            .option("numPartitions", 2)
            .load()
        )
        self._frame = rows.selectExpr(*SPARK_ROW)
        self._start = lambda frame: write_stream(frame, work / "checkpoint", chosen)
        self.query = self._start(self._frame)

    def restart(self, change: Callable[[Any], Any]) -> None:
        """Continues from the checkpoint with a changed DataFrame."""
        self.query = self._start(change(self._frame))

    @property
    def done(self) -> int:
        """The last completed micro-batch, or -1. Raises if the query failed."""
        if (error := self.query.exception()) is not None:
            raise error
        progress = self.query.lastProgress
        return progress["batchId"] if progress else -1

    def await_batch(self, number: int) -> None:
        """Waits until this micro-batch completes."""
        eventually(f"micro-batch {number}", lambda: self.done >= number)

    def finish(self) -> None:
        """Stops the query and waits until its slots are drained."""
        self.query.stop()
        if self._slots.exists():
            eventually("slots are drained", lambda: drained(self._slots))

    @staticmethod
    def rows(first: int, last: int) -> range:
        """Returns the row numbers of micro-batches ``first`` to ``last``, inclusive."""
        return range(first * BATCH_ROWS, (last + 1) * BATCH_ROWS)


def drained(sf_dir: Path) -> bool:
    """Whether every frame in every slot is acknowledged."""
    return all(slot.acked_fsn == slot.published_fsn for slot in list_slots(sf_dir))
