"""The scenario ``losses``: committed rows vanish or wait unseen, and the sink must say so.

Each setup has a server and an application of its own, and goes through several situations with the same streams: one
with ``ack``, one with ``store``, and one in ``foreachBatch``. So each loss also meets what the earlier ones have left
in the ledger. The situations are in :mod:`.restores`, :mod:`.restarts` and
:mod:`.harmless`, and :mod:`.alarms` judges them.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass

from integration.proofs.kills import harmless, restarts, restores
from integration.proofs.kills.alarms import Alarms
from integration.proofs.kills.application import Application
from integration.proofs.kills.scene import Scene
from integration.proofs.runner import NEW_YORK, Run
from tests.harness import servers
from tests.harness.reports import say

SITUATIONS: dict[str, Callable[[Scene, Alarms], None]] = {
    "server-restart": harmless.server_restart,
    "executor-kill": harmless.executor_kill,
    "removal": harmless.removal,
    "purged-log": harmless.purged_log,
    "broken-ledger": harmless.broken_ledger,
    "restore-running": restores.restore_running,
    "restore-idle": restores.restore_idle,
    "restore-overtaken": restores.restore_overtaken,
    "empty-running": restores.empty_running,
    "empty-idle": restores.empty_idle,
    "restart": restarts.restart,
}
LOCAL, TWO_EXECUTORS = "local[2]", "local-cluster[2,1,1024]"


@dataclass(frozen=True)
class Setup:
    """A kind of application, and the situations that it goes through."""

    master: str
    plugin: bool
    zone: str
    situations: tuple[str, ...]


SETUPS = {
    "local": Setup(
        LOCAL,
        True,
        NEW_YORK,
        (
            *("removal", "restore-running", "server-restart", "restore-overtaken", "empty-idle"),
            *("purged-log", "restart", "broken-ledger"),
        ),
    ),
    "executors": Setup(
        TWO_EXECUTORS, True, "UTC", ("restore-idle", "empty-running", "executor-kill", "restart")
    ),
    "no-plugin": Setup(TWO_EXECUTORS, False, "Asia/Kolkata", ("restore-overtaken", "restart")),
}


def run(proof: Run, name: str, situations: Sequence[str] | None, modes: Sequence[str]) -> None:
    """Takes a setup through its situations, or through those that are given, and adds to the verdict."""
    setup, work, patience = SETUPS[name], proof.work / f"losses-{name}", proof.options.patience
    server = servers.new_server(work / "server/root", environment={"TZ": setup.zone})
    application = Application(work, setup.master, setup.plugin, setup.zone, patience)
    scene = Scene(work, server, application, patience)

    def go_through() -> None:
        alarms = Alarms(scene)
        application.launch()
        proof.verdict.figures["version"] = server.start().version()
        scene.streams += [scene.new_stream(f"with_{mode}", mode) for mode in modes]
        if "ack" in modes:
            scene.streams.append(scene.new_stream("with_foreach", "ack", foreach=True))
        application.start(*scene.streams)
        scene.deliver(scene.streams, 2)
        for situation in situations or setup.situations:
            if (situation, setup.master) == ("executor-kill", LOCAL):
                continue
            say(f"losses {name}: {situation}")
            began = time.monotonic()
            SITUATIONS[situation](scene, alarms)
            alarms.expect_none(situation)
            say(f"         {time.monotonic() - began:.0f} s")
        # A loss that was repaired must not be reported again.
        application.stop(*scene.streams)
        application.start(*scene.streams)
        harmless.go_on(scene, alarms, scene.streams, "the last start")

    with ExitStack() as started:
        started.callback(server.kill)
        started.callback(application.kill)
        proof.verdict.attempt(f"losses {name}", go_through)
    proof.verdict.add(scene.counts)
    for problem in scene.problems:
        proof.verdict.fail(f"losses {name}: {problem}")
