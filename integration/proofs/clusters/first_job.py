"""The example with one stream and a materialized view, on two executors."""

from __future__ import annotations

import json
import subprocess
from collections import Counter
from pathlib import Path
from typing import Any

from integration.proofs.clusters import messages
from integration.proofs.clusters.hadoop import local_files
from integration.proofs.clusters.kafka import across_a_week
from integration.proofs.clusters.machine import Machine
from integration.proofs.clusters.messages import Mismatches
from integration.proofs.clusters.two_executors import TwoExecutors
from tests.harness.waiting import PATIENCE_SECONDS

_BACKLOG = 50_000
_QUERIES = {
    "rides": f"SELECT {messages.COLUMNS} FROM rides",
    "minutes": 'SELECT "at"::LONG, city, open, high, low, close, rides FROM ride_minutes',
}
"""For each result of ``batch_result.py``, the query that must return the same rows."""


class FirstJob(TwoExecutors):
    """The messages have random timestamps within a week, so nearly all of them are late."""

    scenarios = ("faults",)
    _batch: subprocess.Popen[bytes]

    def __init__(self, machine: Machine) -> None:
        super().__init__(machine, "job.md", across_a_week)

    def faults(self) -> None:
        """QuestDB, an executor and the driver are killed, and `--once` finishes the job."""
        stream = self.stream
        self.run(self._command)
        with stream.frames_in_flight():
            stream.server.kill()
            stream.topic.send(_BACKLOG)
            stream.server.start()
        stream.await_rows()
        self._kill_executor()
        stream.await_rows()
        with stream.frames_in_flight():
            self.kill_job()
        stream.topic.send(_BACKLOG)
        submit = self._command.partition("first_job.py")[0]
        program = Path(__file__).with_name("batch_result.py")
        self._batch = stream.shell("batch", f"{submit} --master 'local[2]' '{program}'")
        self._await_success(stream.shell("once", f"{self._command.rstrip()} --once"))

    def judge(self) -> Mismatches:
        """Compares with the messages and with Spark's batch result. It does not wait, because `--once` has."""
        topic, server = self.stream.topic, self.stream.server
        stored = {name: server.sql(_QUERIES[name]) for name in ("minutes", "rides")}
        letters = local_files(self._state / "letters").values()
        found = messages.judge(topic.rides, topic.malformed, stored["rides"], letters)
        self._await_success(self._batch)
        for name, rows in stored.items():
            actual, due = Counter(map(tuple, rows)), self._batch_result(name)
            self.figures[f"batch_{name}"] = due.total()
            lost, altered = (
                frozenset(
                    (row[0], row[1]) if name == "rides" else (row[0], str(row[1])) for row in side
                )
                for side in (due - actual, actual - due)
            )
            found |= Mismatches(lost, altered)
        return found

    def _await_success(self, job: subprocess.Popen[bytes]) -> None:
        if status := job.wait(PATIENCE_SECONDS):
            raise AssertionError(f"a job ended with status {status}; see {self.machine.logs}")

    def _batch_result(self, name: str) -> Counter[tuple[Any, ...]]:
        files = (self.machine.work / "batch" / name).glob("*.json")
        lines = (line for file in files for line in file.read_bytes().splitlines())
        return Counter(tuple(json.loads(line).values()) for line in lines)
