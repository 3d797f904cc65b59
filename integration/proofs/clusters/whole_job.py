"""The example with two tables, on two executors."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable
from typing import Any

from integration.proofs.clusters.kafka import Ride, in_order
from integration.proofs.clusters.machine import Machine
from integration.proofs.clusters.messages import Mismatches
from integration.proofs.clusters.two_executors import TwoExecutors

_MINUTE_MICROS = 60_000_000


def bars_of(rides: Iterable[Ride]) -> list[tuple[Any, ...]]:
    """The minute, city, open, high, low, close and count of the rides that have a fare."""
    groups = defaultdict(list)
    for micros, city, fare in sorted(rides, key=lambda ride: ride[0]):
        if fare is not None:
            groups[micros - micros % _MINUTE_MICROS, city].append(fare)
    return [(*key, f[0], max(f), min(f), f[-1], len(f)) for key, f in groups.items()]


class WholeJob(TwoExecutors):
    """The job that aggregates in Spark."""

    scenarios = ("kills",)

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine, "views.md", in_order)
        self.stream.checkpoints = ("checkpoints/rides", "checkpoints/ride_bars")

    def kills(self) -> None:
        """QuestDB and then the driver are killed under both streams."""
        self.run(self._command)
        self.stream.await_commit()  # so that the bars have a state to recover
        self.stream.kill_server()
        self._restart(self._command)

    def judge(self) -> Mismatches:
        """Also compares the bars, which go by their minute and city."""
        found, server = super().judge(), self.stream.server
        server.await_applied("ride_bars")
        rows = server.sql("SELECT ts::LONG, city, open, high, low, close, rides FROM ride_bars")
        stored, due = Counter(map(tuple, rows)), Counter(bars_of(self.stream.topic.rides.values()))
        self.figures["bars"] = len(due)
        lost, altered = (
            frozenset((bar[0], str(bar[1])) for bar in bars)
            for bars in (due - stored, stored - due)
        )
        return found | Mismatches(lost, altered)
