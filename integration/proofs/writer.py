"""A thread that writes through a sender while something happens to its table or its server."""

from __future__ import annotations

import random
import threading
from collections.abc import Callable
from enum import Enum
from typing import Any

from questdb_sf.sender import Sender
from tests.harness.sending import DRAIN_SECONDS

LONGEST_PAUSE = 0.03
LONGEST_WAIT = 0.25
LANE_IDS = 10_000_000
"""Lane n's row ids start at n times this value."""

Rows = Callable[[range, bool], Any]
"""Gives an Arrow table with these ids and a time ``ts``. It learns whether the event is over."""


class Rhythm(Enum):
    """The pattern of writes around the event."""

    STEADY = "frame after frame"
    BROKEN = "some frames, a short pause, and again"
    WAITING = "nothing on its way at the event, nor for a while after it"


class Writer:
    """Writes from its creation until it is stopped.

    :param sizes: the rows of a write are drawn from these
    :param symbol: the column that is a SYMBOL
    """

    def __init__(
        self,
        sender: Sender,
        lane: int,
        table: str,
        rows: Rows,
        sizes: range,
        symbol: str,
        rhythm: Rhythm = Rhythm.STEADY,
        seed: str = "",
    ) -> None:
        self.sender = sender
        self.first = self.next = self.after = lane * LANE_IDS
        """``next`` is the next row to write, and ``after`` the first that was published after the event."""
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
        self._is_after = False
        self._table, self._rows, self._sizes, self._symbol = table, rows, sizes, symbol
        self._rhythm = rhythm
        self._chance = random.Random(f"{seed}-{lane}")
        self._thread = threading.Thread(target=self._run, name=f"lane {lane}")
        self._thread.start()

    @property
    def written(self) -> range:
        """The ids of the written rows. Valid after :meth:`join`."""
        return range(self.first, self.next)

    @property
    def written_after(self) -> range:
        """The ids of the rows published after the event."""
        return range(self.after, self.next)

    def event_is_near(self) -> None:
        """Signals a WAITING lane to drain and pause until the event is over."""
        self._near.set()

    def event_is_over(self) -> None:
        """Marks all further rows as published after the event."""
        with self._lock:
            self.after, self._is_after = self.next, True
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
        except Exception as error:
            self.problem = f"{type(error).__name__}: {error}"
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
            numbers = range(self.next, self.next + self._chance.choice(self._sizes))
            self.next, is_after = numbers.stop, self._is_after
        rows = self._rows(numbers, is_after)
        self.sender.write(rows, table=self._table, timestamp="ts", symbols=[self._symbol])

    def _drain(self) -> None:
        if not self.sender.drain(DRAIN_SECONDS):
            raise TimeoutError(f"not acknowledged within {DRAIN_SECONDS} s")
