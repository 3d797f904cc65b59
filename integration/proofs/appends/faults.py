"""Causes each fault in a cell. Each step waits for the evidence of the one before, and none for a time."""

from __future__ import annotations

import os
import signal
import threading
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from integration.proofs.appends import cells, rows
from integration.proofs.appends.commits import CommitRelay
from integration.proofs.appends.lossy import ACKNOWLEDGEMENTS, FRAMES, NOTHING
from integration.proofs.appends.trial import Trial
from integration.proofs.appends.tripwire import Tripwire
from tests.harness.remote import executors_in
from tests.harness.waiting import PATIENCE_SECONDS, eventually

_TASK_END_SECONDS = 20
"""A cancelled task that is still running by then waits for the end of the outage."""

Fault = Callable[[Trial], None]


def none(trial: Trial) -> None:
    trial.start()
    trial.tried = True
    trial.finish()


def early_retry(trial: Trial) -> None:
    """The task fails with rows in its buffer, none of which was sent."""
    wire = trial.start_until(rows.BEFORE_A_FRAME)
    wire.fail()
    _finish_with_second_attempt(trial, wire)


def retry(trial: Trial) -> None:
    wire = _start_until_midway(trial)
    wire.fail()
    _finish_with_second_attempt(trial, wire)


def lost_connection(trial: Trial) -> None:
    relay = trial.relay()
    relay.loses = ACKNOWLEDGEMENTS
    trial.start()
    trial.expect("unacknowledged rows are sent", lambda: relay.victim_bytes)
    if trial.cell.path == cells.DIRECT:
        trial.expect("they are stored", trial.wide_rows)
    relay.cut()
    trial.tried = True
    trial.finish()
    if trial.cell.way in cells.BATCH_WAYS:  # Only these share their pooled writers.
        trial.follow()


def lost_answer(trial: Trial) -> None:
    relay = _start_until_commit(trial)
    relay.deliver()
    trial.copy_rows()
    relay.cut_client()
    trial.finish()


def lost_commit(all_caught: threading.Barrier, trial: Trial) -> None:
    relay = _start_until_commit(trial)
    relay.cut_server()
    _finish_without_commit(trial, relay, all_caught)


def delayed_commit(all_caught: threading.Barrier, trial: Trial) -> None:
    """The first commit reaches the server after the write has ended."""
    relay = _start_until_commit(trial)
    _finish_without_commit(trial, relay, all_caught)
    relay.deliver()


def cancel_in_outage(trial: Trial) -> None:
    """The task has published its last frame and waits in its commit, where Spark does not check for a cancellation."""
    relay = trial.relay()
    relay.loses = FRAMES
    trial.start_until(rows.WIDE[-1]).release()
    trial.expect("the last frame", lambda: relay.victim_bytes > len(rows.WIDE) * rows.NOTE_BYTES)
    relay.close()
    _cancel(trial)
    try:
        _await_tasks(trial, _TASK_END_SECONDS)
    except AssertionError:
        trial.failures.append("the cancelled task still runs")
    relay.open()
    _await_tasks(trial)
    trial.start()
    trial.finish()


def cancel_midway(trial: Trial) -> None:
    wire = _start_until_midway(trial)
    _cancel(trial)
    wire.release()
    _await_tasks(trial)
    trial.start()
    trial.finish()


def speculation(trial: Trial) -> None:
    """The straggler outlives the write, so the driver has no report of it when the write ends."""
    wire = _start_until_midway(trial)
    scheduler = _scheduler(trial)
    trial.expect("a copy", lambda: scheduler.checkSpeculatableTasks() or wire.attempts > 1)
    _finish_with_second_attempt(trial, wire)
    wire.release()
    _await_tasks(trial)


def lost_executor(trials: int) -> Fault:
    """Returns the fault for so many cells that run at once. It kills the only executor when all are midway."""

    def kill() -> None:
        (executor,) = executors_in(os.getpgrp())
        os.kill(executor, signal.SIGKILL)

    all_midway = threading.Barrier(trials, kill, PATIENCE_SECONDS)

    def fault(trial: Trial) -> None:
        wire = _start_until_midway(trial)
        all_midway.wait()
        _finish_with_second_attempt(trial, wire)

    return fault


def lost_shuffle(trial: Trial) -> None:
    """Of the two writers behind the sink's own shuffle, one has finished, and the other's executor is killed."""
    relay = trial.relay()
    wire = trial.start_until(rows.IN_GATHERED_BATCH)
    relay.loses = ACKNOWLEDGEMENTS
    wire.release()
    tracker = trial.setup.spark.sparkContext.statusTracker()

    def one_writer_is_left() -> bool:
        stages = filter(None, map(tracker.getStageInfo, tracker.getActiveStageIds()))
        return [(one.numTasks, one.numCompletedTasks) for one in stages] == [(2, 1)]

    trial.expect("one of two writers is left", lambda: relay.victim_bytes and one_writer_is_left())
    busy = _scheduler(trial).isExecutorBusy
    (victim,) = (pid for pid in executors_in(os.getpgrp()) if busy(_executor_id(pid)))
    os.kill(victim, signal.SIGKILL)
    trial.tried = True
    trial.finish()


def of(name: str, trials: int) -> Fault:
    """Returns the fault with this name, for so many cells."""
    if name == cells.LOST_EXECUTOR:
        return lost_executor(trials)
    all_caught = threading.Barrier(trials, timeout=PATIENCE_SECONDS)
    return {
        cells.NONE: none,
        cells.EARLY_RETRY: early_retry,
        cells.RETRY: retry,
        cells.LOST_CONNECTION: lost_connection,
        cells.LOST_ANSWER: lost_answer,
        cells.LOST_COMMIT: partial(lost_commit, all_caught),
        cells.DELAYED_COMMIT: partial(delayed_commit, all_caught),
        cells.CANCEL_IN_OUTAGE: cancel_in_outage,
        cells.CANCEL_MIDWAY: cancel_midway,
        cells.SPECULATION: speculation,
        cells.LOST_SHUFFLE: lost_shuffle,
    }[name]


def _start_until_midway(trial: Trial) -> Tripwire:
    relay = trial.relay() if trial.cell.path == cells.STAGED else None
    if relay:
        relay.loses = NOTHING
    wire = trial.start_until(rows.AFTER_A_FRAME)
    if trial.cell.path == cells.DIRECT:
        trial.expect("rows of that task are stored", trial.wide_rows)
        return wire
    if relay:
        trial.expect("rows of that task are sent", lambda: relay.victim_bytes)
    trial.copy_rows()
    return wire


def _start_until_commit(trial: Trial) -> CommitRelay:
    relay = trial.commit_relay()
    relay.catch()
    trial.start()
    trial.expect("the commit", relay.has_caught)
    trial.tried = True
    return relay


def _finish_without_commit(trial: Trial, relay: CommitRelay, all_caught: threading.Barrier) -> None:
    if (
        trial.cell.path == cells.GROUPED
    ):  # Two fences would stage a cell that has not committed yet.
        all_caught.wait()
    trial.copy_rows()
    relay.cut_client()
    trial.finish()


def _finish_with_second_attempt(trial: Trial, wire: Tripwire) -> None:
    trial.expect("a second attempt", lambda: wire.attempts > 1)
    trial.tried = True
    trial.finish()


def _cancel(trial: Trial) -> None:
    assert trial.append.running_tasks(), "there is no task to cancel"
    trial.append.cancel()
    error = trial.append.outcome.exception(PATIENCE_SECONDS)
    if trial.cell.way in cells.BATCH_WAYS:
        assert "cancelled" in str(error), f"the write was not cancelled: {error}"
    trial.tried = True


def _await_tasks(trial: Trial, seconds: float = PATIENCE_SECONDS) -> None:
    eventually("the end of all tasks", lambda: not trial.append.running_tasks(), seconds)


def _scheduler(trial: Trial) -> Any:
    return trial.setup.spark.sparkContext._jsc.sc().taskScheduler()


def _executor_id(pid: int) -> str:
    words = Path(f"/proc/{pid}/cmdline").read_text(encoding="utf-8").split("\0")
    return words[words.index("--executor-id") + 1]
