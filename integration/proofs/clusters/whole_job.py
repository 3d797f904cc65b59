"""The example with two tables, on two executors."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterable
from typing import Any

from integration.proofs.clusters import software
from integration.proofs.clusters.hadoop import local_files
from integration.proofs.clusters.kafka import Ride
from integration.proofs.clusters.machine import Machine
from integration.proofs.clusters.messages import Mismatches
from integration.proofs.clusters.scenarios import Platform
from integration.proofs.clusters.stream import Stream, command
from tests.harness.waiting import eventually

_MINUTE_MICROS = 60_000_000
_EXECUTOR = "CoarseGrainedExecutorBackend"


def bars_of(rides: Iterable[Ride]) -> list[tuple[Any, ...]]:
    """The minute, city, open, high, low, close and count of the rides that have a fare."""
    groups = defaultdict(list)
    for micros, city, fare in sorted(rides, key=lambda ride: ride[0]):
        if fare is not None:
            groups[micros - micros % _MINUTE_MICROS, city].append(fare)
    return [(*key, f[0], max(f), min(f), f[-1], len(f)) for key, f in groups.items()]


class WholeJob(Platform):
    """A cluster that the driver starts, with each executor in a process of its own."""

    scenarios = ("kills",)

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine)
        state = machine.work / "from-kafka"
        self.stream = Stream(machine, lambda part: local_files(state / part), password=False)
        self.stream.checkpoints = ("checkpoints/rides", "checkpoints/ride_bars")
        # The workers keep their files in Spark's home, so the run gets a home of its own.
        home = machine.folder("spark-home")
        for part in ("bin", "jars", "python"):
            (home / part).symlink_to(software.SPARK_HOME / part)
        self.stream.variables["SPARK_HOME"] = str(home)
        cluster = {"spark.master": "local-cluster[2,1,1024]", "spark.executor.instances": 2}
        self.stream.configure_spark(cluster | self.stream.repository())
        self._command = command("job.md", "spark-submit")

    def _kill(self) -> None:
        if (count := len(self.machine.processes(_EXECUTOR))) != 2:
            raise AssertionError(f"the job has {count} executors")
        self.machine.kill("org.apache.spark.deploy.SparkSubmit")
        eventually("the executors end", lambda: not self.machine.processes(_EXECUTOR))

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
