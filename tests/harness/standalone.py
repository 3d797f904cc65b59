"""A local standalone Spark cluster. The master and each worker run in separate processes."""

from __future__ import annotations

import os
import socket
import subprocess
import time
from collections.abc import Sequence
from pathlib import Path
from types import TracebackType

from tests.harness.ports import free_port
from tests.harness.waiting import PATIENCE_SECONDS


def await_port(port: int, seconds: float = 60, host: str = "127.0.0.1") -> None:
    """Waits until the port accepts connections."""
    deadline = time.monotonic() + seconds
    with socket.socket() as trial:
        while trial.connect_ex((host, port)) != 0:
            if time.monotonic() > deadline:
                raise TimeoutError(f"nothing listens on port {port} after {seconds:.0f} s")
            time.sleep(0.05)


class Standalone:
    """Runs a cluster from the installed pyspark. Use as a context manager and pass ``master`` to the session.

    Each worker has its own address, so Spark treats the workers as different hosts.
    """

    def __init__(
        self, work: Path, workers: int = 2, cores: int = 1, host: str = "127.0.0.1"
    ) -> None:
        self._host, self._port = host, free_port()
        self.master = f"spark://{host}:{self._port}"
        self._work = work
        self._workers = workers
        self._cores = cores
        self._processes: list[subprocess.Popen[bytes]] = []

    def __enter__(self) -> Standalone:
        self._work.mkdir(parents=True, exist_ok=True)
        address = ("--host", self._host, "--port", str(self._port))
        self._start((), "master.Master", *address, "--webui-port", "0")
        # A refused worker waits seconds before it retries.
        await_port(self._port, PATIENCE_SECONDS, self._host)
        for number in range(self._workers):
            self.start_worker(f"worker-{number}", f"127.0.0.{number + 1}")
        return self

    def start_worker(self, name: str, host: str, launcher: Sequence[str] = ()) -> None:
        """Adds a worker without waiting for it. ``launcher`` goes in front of its command."""
        self._start(
            launcher,
            "worker.Worker",
            *("--host", host, "--webui-port", "0", "--cores", str(self._cores)),
            *("--memory", "1g", "--work-dir", str(self._work / name)),
            self.master,
        )

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        for process in reversed(self._processes):
            process.terminate()
        for process in self._processes:
            try:
                process.wait(30)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()

    def _start(self, launcher: Sequence[str], name: str, *arguments: str) -> None:
        import pyspark

        home = Path(pyspark.__file__).parent
        environment = {**os.environ, "SPARK_HOME": str(home), "SPARK_DAEMON_MEMORY": "256m"}
        command = [str(home / "bin/spark-class"), f"org.apache.spark.deploy.{name}", *arguments]
        with (self._work / "cluster.log").open("ab") as log:
            self._processes.append(
                subprocess.Popen(
                    [*launcher, *command], cwd=self._work, env=environment, stdout=log, stderr=log
                )
            )
