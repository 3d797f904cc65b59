"""Situations in which the server loses acknowledged rows while the application lives."""

from __future__ import annotations

from pathlib import Path

from integration.proofs.kills.alarms import Alarms
from integration.proofs.kills.harmless import write_beside
from integration.proofs.kills.scene import Scene
from integration.proofs.kills.stream import Stream


def restore_running(scene: Scene, alarms: Alarms) -> None:
    """The server is restored while micro-batches are under way."""
    _under_way(scene, _backup_that_lacks_rows(scene))
    alarms.expect_loss(scene.streams, "restores")


def restore_idle(scene: Scene, alarms: Alarms) -> None:
    """The server is restored under streams that get no more input."""
    scene.server.restore(_backup_that_lacks_rows(scene))
    judge_idle(scene, alarms, "restores")


def restore_overtaken(scene: Scene, alarms: Alarms) -> None:
    """Before the streams are back, another feed takes each restored table's log beyond where it was."""
    backup = _backup_that_lacks_rows(scene)
    before = {stream: _last_transaction(stream) for stream in scene.streams}
    with scene.application.frozen():
        scene.server.restore(backup)
        for stream in scene.streams:
            while _last_transaction(stream) <= before[stream]:
                write_beside(stream)
    scene.deliver(scene.streams, 1)
    alarms.expect_loss(scene.streams, "restores")


def empty_running(scene: Scene, alarms: Alarms) -> None:
    """An empty server takes the address while micro-batches are under way. The streams create their tables again."""
    _under_way(scene, None)
    alarms.expect_loss(scene.streams, "empty_servers")


def empty_idle(scene: Scene, alarms: Alarms) -> None:
    """An empty server takes the address under streams that get no more input."""
    scene.server.restore(None)
    judge_idle(scene, alarms, "empty_servers")


def judge_idle(scene: Scene, alarms: Alarms, kind: str) -> None:
    """Expects a loss without input, except from ``foreachBatch``, where the sink runs only during a write."""
    scene.deliver([stream for stream in scene.streams if stream.foreach], 1)
    alarms.expect_loss(scene.streams, kind)


def _backup_that_lacks_rows(scene: Scene) -> Path:
    scene.deliver(scene.streams, 1)
    backup = scene.back_up()
    scene.deliver(scene.streams, 2)
    return backup


def _under_way(scene: Scene, backup: Path | None) -> None:
    for stream in scene.streams:
        stream.add(3)
    scene.await_committed(scene.streams[0], scene.streams[0].files - 2)
    scene.server.restore(backup)
    scene.deliver(scene.streams, 1)


def _last_transaction(stream: Stream) -> int:
    query = f"SELECT sequencerTxn FROM wal_tables() WHERE name = '{stream.table}'"
    return int(stream.server.sql(query)[0][0])
