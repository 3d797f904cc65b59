"""The lanes of ``make drops``: senders that write predictable rows, each on its own thread."""

from __future__ import annotations

import contextlib
import random
import threading
from collections import Counter
from enum import Enum
from pathlib import Path

import pyarrow as pa
import pyarrow.compute as pc

from questdb_sf.errors import QuestDBSfError
from questdb_sf.sender import Sender

START = 1_704_067_200_000_000
LANE_IDS = 1_000_000_000
"""Lane n's row ids start at n times this value."""
LARGEST_WRITE, FRAME_ROWS = 40, 10
"""A write becomes up to four frames that go out together."""
LONGEST_PAUSE = 0.03
LONGEST_WAIT = 0.25
DRAIN_SECONDS = 60


class Rhythm(Enum):
    """A lane's write pattern around the round's event."""

    STEADY = "frame after frame"
    BROKEN = "some frames, a short pause, and again"
    WAITING = "nothing on its way at the event, nor for a while after it"


def rows(first: int, count: int, add_column: bool) -> pa.Table:
    """Returns rows ``first`` to ``first + count - 1``. Every value is derived from the row id."""
    numbers = range(first, first + count)
    ids = pa.array(numbers, pa.int64())
    columns = {
        "id": ids,
        "sym": pa.array([f"s{number % 23}" for number in numbers]),
        "name": pa.array([f"row {number}" for number in numbers]),
        "value": pc.divide(pc.cast(ids, pa.float64()), 8.0),
        "extra": pc.multiply(ids, 3),
        "ts": pc.cast(pc.add(ids, START - first // LANE_IDS * LANE_IDS), pa.timestamp("us")),
    }
    if add_column:
        columns["added"] = pc.multiply(ids, 7)
    return pa.table(columns)


class Lane:
    """A sender that is reused across rounds, just as the sink reuses a lane across tasks.

    :param sf_dir: the slot directory for ``store`` mode, or None for ``ack`` mode
    """

    def __init__(self, number: int, addr: str, sf_dir: Path | None) -> None:
        self.number = number
        self.mode = "ack" if sf_dir is None else "store"
        self.next = number * LANE_IDS
        """The id of the next row."""
        self.counts: Counter[str] = Counter()
        """Counter totals of this lane's closed senders."""
        self._keys = f"ws::addr={addr};frame_rows={FRAME_ROWS};"
        if sf_dir is not None:
            self._keys += f"sf_dir={sf_dir};sender_id=lane-{number};sf_durability=flush;sf_min_free_bytes=64m;"
        self.sender = Sender(self._keys)

    def work(self, table: str, rhythm: Rhythm, seed: str) -> Part:
        """Starts writing to a table."""
        return Part(self, table, rhythm, random.Random(seed))

    def renew(self) -> None:
        """Replaces a failed sender. In store mode, the new one sends the frames left in the slot."""
        self.close()
        self.sender = Sender(self._keys)

    def close(self) -> None:
        """Closes the sender and keeps its counters."""
        counters = self.sender.counters()
        self.counts["acks_rejected"] += counters.acks_rejected
        self.counts["frames_dropped"] += counters.frames_dropped
        with contextlib.suppress(QuestDBSfError):  # already recorded in Part.problem
            self.sender.close()


class Part:
    """One lane's writes in one round. Runs on its own thread."""

    def __init__(self, lane: Lane, table: str, rhythm: Rhythm, chance: random.Random) -> None:
        self.lane = lane
        self.first = lane.next
        self.after = lane.next
        """The first row that was published after the event."""
        self.problem: str | None = None
        """The sender's terminal error or drain timeout. None if all rows were acknowledged."""
        self.begun = threading.Event()
        """Set once the first rows are acknowledged."""
        self.ready = threading.Event()
        """Set once the event may happen. A WAITING lane drains first."""
        self._near = threading.Event()
        self._over = threading.Event()
        self._stop = threading.Event()
        self._lock = threading.Lock()
        self._add_column = False
        self._table = table
        self._rhythm = rhythm
        self._chance = chance
        self._thread = threading.Thread(target=self._run, name=f"lane {lane.number}")
        self._thread.start()

    @property
    def written(self) -> range:
        """The ids of the written rows. Valid after :meth:`join`."""
        return range(self.first, self.lane.next)

    @property
    def written_after(self) -> range:
        """The ids of the rows published after the event."""
        return range(self.after, self.lane.next)

    def event_is_near(self) -> None:
        """Signals a WAITING lane to drain and pause until the event is over."""
        self._near.set()

    def event_is_over(self, add_column: bool) -> None:
        """Marks all further rows as published after the event. With ``add_column`` they include the new column."""
        with self._lock:
            self.after = self.lane.next
            self._add_column = add_column
        self._over.set()

    def stop(self) -> None:
        """Stops writing."""
        self._stop.set()
        self._over.set()

    def join(self) -> None:
        """Waits until all rows are acknowledged or the lane fails."""
        self._thread.join()

    def _run(self) -> None:
        try:
            self._write()
            self._drain()
            self.begun.set()
            if self._rhythm is not Rhythm.WAITING:
                self.ready.set()
            while not self._stop.is_set():
                self._pause()
                self._write()
            self._drain()
        except (QuestDBSfError, TimeoutError) as error:
            self.problem = str(error)
        finally:
            self.begun.set()
            self.ready.set()

    def _pause(self) -> None:
        if self._rhythm is Rhythm.BROKEN and self._chance.random() < 0.3:
            self._stop.wait(self._chance.uniform(0, LONGEST_PAUSE))
        elif self._near.is_set() and not self.ready.is_set():
            self._drain()
            self.ready.set()
            self._over.wait()
            self._stop.wait(self._chance.uniform(0, LONGEST_WAIT))

    def _write(self) -> None:
        with self._lock:
            first, count = self.lane.next, self._chance.randint(1, LARGEST_WRITE)
            self.lane.next += count
            add_column = self._add_column
        self.lane.sender.write(
            rows(first, count, add_column),
            table=self._table,
            timestamp="ts",
            symbols=["sym"],
        )

    def _drain(self) -> None:
        if not self.lane.sender.drain(DRAIN_SECONDS):
            raise TimeoutError(f"not acknowledged within {DRAIN_SECONDS} s")
