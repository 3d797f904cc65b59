"""A cluster that the driver starts, with each executor in a process of its own."""

from __future__ import annotations

import os
import signal
from collections.abc import Callable

from integration.proofs.clusters import software
from integration.proofs.clusters.hadoop import local_files
from integration.proofs.clusters.machine import Machine
from integration.proofs.clusters.scenarios import Platform
from integration.proofs.clusters.stream import Stream, command
from tests.harness.waiting import eventually

_EXECUTOR = "CoarseGrainedExecutorBackend"


class TwoExecutors(Platform):
    """Runs the ``spark-submit`` command of a page of the manual."""

    def __init__(self, machine: Machine, page: str, timing: Callable[[int], int]) -> None:
        super().__init__(machine)
        self._state = machine.work / "from-kafka"
        self.stream = Stream(
            machine, lambda part: local_files(self._state / part), password=False, timing=timing
        )
        # The workers keep their files in Spark's home, so the run gets a home of its own.
        home = machine.folder("spark-home")
        for part in ("bin", "jars", "python"):
            (home / part).symlink_to(software.SPARK_HOME / part)
        self.stream.variables["SPARK_HOME"] = str(home)
        cluster = {"spark.master": "local-cluster[2,1,1024]", "spark.executor.instances": 2}
        self.stream.configure_spark(cluster | self.stream.repository())
        self._command = command(page, "spark-submit")

    def _executors(self) -> list[int]:
        executors = self.machine.processes(_EXECUTOR)
        if len(executors) != 2:
            raise AssertionError(f"the job has {len(executors)} executors")
        return executors

    def _kill_executor(self) -> None:
        """Kills one executor with frames in flight, and waits until Spark has replaced it."""
        with self.stream.frames_in_flight():
            victim = self._executors()[0]
            os.kill(victim, signal.SIGKILL)
        self.stream.await_job(
            "the executor is replaced",
            lambda: len(set(self.machine.processes(_EXECUTOR)) - {victim}) == 2,
        )

    def _kill(self) -> None:
        self._executors()
        self.machine.kill("org.apache.spark.deploy.SparkSubmit")
        eventually("the executors end", lambda: not self.machine.processes(_EXECUTOR))
