"""The scenario ``order``: after any failure, each table is what it would have been without that failure.

Four streams run on a standalone cluster of two hosts. Two correct their earlier rows under ``store``, and one of these
has so many tasks that the sink shuffles their rows. Two write equal rows under ``exactly_once``, with ``ack`` and with
``store``. Most faults strike while a relay withholds the acknowledgements, so that rows are stored and yet sent again.
"""

from __future__ import annotations

import os
import signal
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from integration.proofs.kills.application import Application
from integration.proofs.kills.order_streams import Corrections, EqualRows
from integration.proofs.kills.scene import Scene
from integration.proofs.runner import NEW_YORK, Run
from tests.harness.relay import Relay
from tests.harness.reports import say
from tests.harness.standalone import Standalone
from tests.harness.waiting import eventually

FIGURES = ("stale_keys", "once_lost", "once_twice")
SETTINGS = {
    "spark.executor.memory": "512m",
    # Three tasks that wait for acknowledgements, and their copies, must leave cores to the other streams.
    "spark.executor.cores": "4",
    "spark.locality.wait": "0",
    "spark.task.maxFailures": "10",
    "spark.speculation": "true",
    "spark.speculation.interval": "200ms",
    # Tasks that wait for an acknowledgement get a copy, although none of their stage has finished.
    "spark.speculation.task.duration.threshold": "3s",
    "spark.default.parallelism": "3",
}
SMALLER = {"spark.cores.max": "4", "spark.default.parallelism": "2"}


class Faults:
    """Has a method for each fault. Each leaves the streams running, with all their files committed."""

    def __init__(self, scene: Scene, relay: Relay, cluster: Path, features: bool) -> None:
        self._scene, self._application, self._relay = scene, scene.application, relay
        self._cluster = cluster
        where = (scene.server, "store", relay.addr)
        self._waiting = EqualRows(
            scene.work / "once_ack", scene.server, "ack", relay.addr, features
        )
        many = Corrections(scene.work / "many_tasks", *where)
        many.tasks = 20
        self._storing = (
            many,
            Corrections(scene.work / "corrections", *where),
            EqualRows(scene.work / "once_store", *where, features),
        )
        self.streams = (*self._storing, self._waiting)

    def start(self) -> None:
        self._application.launch(SETTINGS)
        self._application.start(*self.streams)
        eventually("two executors", lambda: len(self._executors()) == 2, self._scene.patience)
        self._scene.deliver(self.streams, 2)

    def outage(self) -> None:
        self._relay.close()
        self._scene.commit(self._storing, 12)
        self._relay.open()

    def stop(self) -> None:
        with self._unacknowledged():
            self._application.stop(*self.streams)
            self._application.start(*self.streams)

    def failed_tasks(self) -> None:
        with self._unacknowledged():
            eventually("a task to kill", self._application.kill_tasks)

    def speculation(self) -> None:
        with self._unacknowledged():
            eventually("a speculated task", self._application.speculated)

    def executor_kill(self) -> None:
        with self._unacknowledged():
            os.kill(self._executors()[0], signal.SIGKILL)
            self._scene.commit(self._storing, 3)

    def driver_kill(self) -> None:
        """The next application has one executor, and splits each micro-batch in another way."""
        self._restart(SETTINGS | SMALLER)

    def larger_cluster(self) -> None:
        self._restart(SETTINGS)

    def _restart(self, settings: dict[str, str]) -> None:
        with self._unacknowledged():
            self._application.kill()
            for executor in self._executors():
                with suppress(ProcessLookupError):
                    os.kill(executor, signal.SIGKILL)
            for stream in self._storing:
                stream.add(2)
            self._application.launch(settings)
            self._application.start(*self.streams)

    @contextmanager
    def _unacknowledged(self) -> Iterator[None]:
        """Has a backlog in the slots, and an open micro-batch of the ``ack`` stream of which rows are stored."""
        server, table = self._scene.server, self._waiting.table
        logged = f"SELECT sequencerTxn FROM wal_tables() WHERE name = '{table}'"
        self._relay.before = _without_replies
        self._scene.commit(self._storing, 4)
        before = server.sql(logged)
        self._waiting.add(1)
        eventually("rows of the open micro-batch", lambda: server.sql(logged) > before)
        yield
        self._relay.before = lambda data: data
        self._relay.cut()
        self._scene.commit(self.streams, 1)

    def _executors(self) -> list[int]:
        """The processes that work in the folders of the cluster's workers."""
        found = []
        for process in Path("/proc").glob("[0-9]*"):
            with suppress(OSError):
                if self._cluster in (process / "cwd").readlink().parents:
                    found.append(int(process.name))
        return sorted(found)


def _without_replies(data: bytes) -> bytes:
    """Only a server sends binary WebSocket frames without a mask."""
    return b"" if data[0] == 0x82 and data[1:2] < b"\x80" else data


FAULTS = (
    *(Faults.outage, Faults.stop, Faults.failed_tasks, Faults.speculation),
    *(Faults.executor_kill, Faults.driver_kill, Faults.larger_cluster, Faults.outage),
)


def run(proof: Run, features: bool) -> None:
    """Goes through all faults. Without ``features``, the streams have no ``exactly_once`` and no plugin."""
    work, patience = proof.work / "order", proof.options.patience
    with ExitStack() as started:
        server = proof.server(environment={"TZ": NEW_YORK})
        relay = started.enter_context(Relay(server))
        relay.open()
        cluster = started.enter_context(Standalone(work / "cluster", cores=4))
        application = Application(work, cluster.master, features, NEW_YORK, patience)
        started.callback(application.kill)
        scene = Scene(work, server, application, patience)
        faults = Faults(scene, relay, (work / "cluster").resolve(), features)
        faults.start()
        for fault in FAULTS:
            say(f"order: {fault.__name__}")
            fault(faults)
        scene.deliver(faults.streams, 1)
        for stream in faults.streams:
            found = stream.differences()
            say(f"         {stream.name}: {dict(found)}")
            proof.verdict.add(found)
        warnings = [one["message"] for one in application.warnings()]
    server.stop()
    for warning in warnings:
        say(f"         {warning}")
    proof.verdict.add({"false_alarms": len(warnings) if features else 0})
