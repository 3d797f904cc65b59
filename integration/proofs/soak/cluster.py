"""The processes of a soak run on their hosts, and the waits for what they do."""

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from integration.proofs.soak import footprint
from integration.proofs.soak.footprint import Footprint
from integration.proofs.soak.network import ADDRESSES, DRIVER, SERVER, STEADY, WORKERS, Network, on
from integration.proofs.soak.streams import TABLES, Streams
from questdb_sf import slots
from tests.harness import class_archives, servers
from tests.harness.standalone import Standalone

PATIENCE = 600
"""Seconds that only a hang should reach, even on a busy machine."""
SAMPLES = 4


class Cluster:
    """Starts the server, the master, the workers and the driver. They end with the run's namespaces.

    Each worker has its own disk: a directory that only its host sees at ``sf_dir``.
    """

    def __init__(self, work: Path, trigger_seconds: int) -> None:
        self._work = work
        self._sf_dir = work / "slots"
        for folder in (self._sf_dir, work / "tmp", *map(self._disk, WORKERS)):
            folder.mkdir()
        self.network = Network(work)
        options = " ".join([*footprint.JVM_OPTIONS, f'"-Djava.io.tmpdir={work / "tmp"}"'])
        class_archives.use_in_children()
        os.environ["JDK_JAVA_OPTIONS"] += f" {options}"
        os.environ["SPARK_LOCAL_IP"] = ADDRESSES[DRIVER]
        os.environ["SPARK_DAEMON_JAVA_OPTS"] = (
            f"-Dspark.worker.timeout={PATIENCE} -Dspark.deploy.maxExecutorRetries=-1"
        )
        light = {"JDK_JAVA_OPTIONS": f"-XX:TieredStopAtLevel=1 -XX:+UseSerialGC {options}"}
        self.server = servers.new_server(work / "server", environment=light)
        self.server.host, self.server.launcher = ADDRESSES[SERVER], on(SERVER)
        self.server.ready_seconds = PATIENCE
        self.server.start()
        # A core for each stream, so that tasks that wait for the server do not hold up those of `store`.
        self._spark = Standalone(work / "cluster", 0, len(TABLES), ADDRESSES[DRIVER]).__enter__()
        for worker in WORKERS:
            self.start_worker(worker)
        self.streams = Streams(
            work, self._spark.master, self.server.addr, self._sf_dir, trigger_seconds
        )

    def start_worker(self, host: str) -> None:
        """Starts a worker on its host, with the disk that it had."""
        mounted = 'mount --bind "$1" "$2" && shift 2 && exec "$@"'
        launcher = [
            *on(host),
            *("sh", "-c", mounted, "sh", str(self._disk(host)), str(self._sf_dir)),
            *("env", f"SPARK_LOCAL_IP={ADDRESSES[host]}"),
        ]
        self._spark.start_worker(host, ADDRESSES[host], launcher)

    def waiting(self, *hosts: str) -> int:
        """Counts the unacknowledged frames in the slots of workers; by default, of all."""
        found = self._slots(*hosts).values()
        return sum(max(slot.waiting, 0) for slot in found if slot.countable)

    def wait(self, seconds: float, until: Callable[[], Any] = lambda: False) -> bool:
        """Waits for that long, or until something is true. Returns whether it is."""
        deadline = time.monotonic() + seconds
        while not until():
            if time.monotonic() >= deadline:
                return False
            time.sleep(0.5)
        return True

    def _recover(self, until: Callable[[], Any]) -> bool:
        """Waits, and restarts failed queries. Not for use in a fault: a start that blocks would keep it from ending."""

        def look() -> Any:
            self.streams.tend()
            return until()

        return self.wait(PATIENCE, look)

    def await_batches(self, count: int) -> None:
        """Waits until each stream has committed ``count`` more micro-batches."""
        wanted = {table: self.streams.batches(table) + count for table in TABLES}

        def behind() -> list[str]:
            return [table for table in TABLES if self.streams.batches(table) < wanted[table]]

        if not self._recover(lambda: not behind()):
            raise TimeoutError(f"no {count} micro-batches in {PATIENCE} s: {behind()}")

    def await_slots(self) -> None:
        """Waits until the frames that are now in slots are acknowledged.

        Nothing is drained from here: the executor that replaces a killed one must send its slots.
        """
        left = self._slots()

        def sent(path: Path, now: slots.SlotReport | None) -> bool:
            if now is None or not now.countable:
                return now is None
            then = left[path]
            return now.waiting <= 0 or (then.countable and now.acked_fsn >= then.published_fsn)

        def all_sent() -> bool:
            found = self._slots()
            for path in [path for path in left if sent(path, found.get(path))]:
                del left[path]
            return not left

        if not self._recover(all_sent):
            raise TimeoutError(f"slots not sent in {PATIENCE} s: {', '.join(map(str, left))}")

    def measure(self) -> dict[str, Footprint]:
        """Measures the driver and the executor that is never killed, while the streams run.

        Spark frees broadcasts, on executors too, only after a collection in the driver. So one sample is not enough.
        """
        pids = {"driver": self.streams.driver_pid, "executor": self._executor(STEADY)}
        samples: dict[str, list[Footprint]] = {name: [] for name in pids}
        for _ in range(SAMPLES):
            self.await_batches(1)
            for name, pid in pids.items():
                samples[name].append(Footprint.of(pid))
        return {name: Footprint.least(taken) for name, taken in samples.items()}

    def _executor(self, host: str) -> int:
        for pid in self.network.processes(host):
            with contextlib.suppress(OSError):  # it has ended
                if b"CoarseGrainedExecutorBackend" in Path(f"/proc/{pid}/cmdline").read_bytes():
                    return pid
        raise RuntimeError(f"{host} has no executor")

    def _slots(self, *hosts: str) -> dict[Path, slots.SlotReport]:
        disks = map(self._disk, hosts or WORKERS)
        return {disk / slot.slot: slot for disk in disks for slot in slots.list_slots(disk)}

    def _disk(self, host: str) -> Path:
        return self._work / f"disk-{host}"
