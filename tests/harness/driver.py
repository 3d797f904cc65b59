"""Runs a Spark application in a separate process, so that tests can SIGKILL it mid-write.

The application starts streaming queries that read the same ``Feed``, one file per micro-batch. It
logs each event to a file as a JSON line.

The task that reads row ``hold_at`` blocks until the file ``go`` appears. The sink then has only the earlier rows, and
the micro-batch stays open for as long as the test needs.

The application exits when its queries finish, a query fails, the file ``stop`` appears, or its parent process dies.
"""

from __future__ import annotations

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Mapping
from pathlib import Path
from types import TracebackType
from typing import Any

from tests.harness.processes import Group
from tests.harness.reports import REPOSITORY
from tests.harness.spark import Feed, last_progress, recent_progress, session, write_stream
from tests.harness.waiting import eventually

HOLD_SECONDS = 240
PIECE_ROWS = 10


class DriverEnded(Exception):
    """The application exited unexpectedly. The message contains its last error or output."""


class Driver:
    """The application's process group: Python, the driver JVM and, with ``local-cluster``, the executors.

    Use as a context manager. Inside the block, :meth:`kill` and :meth:`start` restart the application.

    :param settings: Spark settings that override those of :func:`tests.harness.spark.session`
    :param package: directory with an alternative ``questdb_sf`` package to import
    """

    def __init__(
        self,
        work: Path,
        feed: Feed,
        settings: Mapping[str, str] | None = None,
        package: Path | None = None,
    ) -> None:
        self.work = work
        self._settings = {
            "work": str(work),
            "source": str(feed.directory),
            "schema": feed.schema,
            "spark": dict(settings or {}),
        }
        self._path = [str(part) for part in (package, REPOSITORY) if part is not None]
        self._queries: list[str] = []
        self._group: Group | None = None

    def checkpoint(self, query: str) -> Path:
        """Returns a query's checkpoint directory."""
        return self.work / f"checkpoint-{query}"

    def start(
        self,
        queries: Mapping[str, Mapping[str, Any]],
        hold_at: int | None = None,
        available_now: bool = False,
        handlers: bool = False,
        hold_first: bool = False,
    ) -> Driver:
        """Starts or restarts the application without waiting. :meth:`events` reports its progress.

        :param queries: sink options by query name
        :param hold_first: block only a task's first attempt; later attempts pass ``hold_at`` once the first reaches it
        :param handlers: register error and event handlers that log their calls to :meth:`events`
        """
        self._queries = list(queries)
        self.work.mkdir(parents=True, exist_ok=True)
        settings = {
            **self._settings,
            "checkpoints": {name: str(self.checkpoint(name)) for name in queries},
            "queries": {name: dict(options) for name, options in queries.items()},
            "hold_at": hold_at,
            "hold_first": hold_first,
            "available_now": available_now,
            "handlers": handlers,
        }
        with (self.work / "driver.log").open("ab") as output:
            self._group = Group(
                [sys.executable, "-m", "tests.harness.driver", json.dumps(settings)],
                output,
                {
                    "PYTHONPATH": os.pathsep.join([*self._path, *inherited_path()]),
                    "SPARK_WORKER_DIR": str(self.work / "executors"),
                },
                self.work,
            )
        return self

    def check(self) -> None:
        """Raises :class:`DriverEnded` if the application has exited with a non-zero status."""
        if self._group is not None and self._group.leader.poll() not in (None, 0):
            told = [event["message"] for event in self._told() if event["event"] == "failed"]
            raise DriverEnded(
                f"the driver ended with {self._group.leader.returncode}: {(told or [self.log()])[-1][-1500:]}"
            )

    def events(self, name: str | None = None) -> list[dict[str, Any]]:
        """Returns the events so far, optionally filtered by name. Raises like :meth:`check`."""
        self.check()
        return [event for event in self._told() if name in (None, event["event"])]

    def await_batches(self, count: int) -> None:
        """Waits until every query has completed at least ``count`` non-empty micro-batches."""

        def done() -> bool:
            names = [event["query"] for event in self.events("batch")]
            return all(names.count(query) >= count for query in self._queries)

        eventually(f"{count} micro-batches", done)

    def _told(self) -> list[dict[str, Any]]:
        path = self.work / "events"
        lines = path.read_text(encoding="utf-8").splitlines() if path.exists() else []
        return [json.loads(line) for line in lines]

    def holds(self) -> bool:
        """Whether a task has reached ``hold_at``."""
        self.check()
        return (self.work / "reached").exists()

    def log(self) -> str:
        """Returns the tail of the application's output."""
        return (self.work / "driver.log").read_text(encoding="utf-8", errors="replace")[-4000:]

    def executors(self) -> list[int]:
        """Returns the pids of the running executors."""
        assert self._group is not None
        return executors_of(self._group)

    def stop(self, seconds: float) -> None:
        """Stops the queries and waits for the application to exit. Raises :class:`TimeoutError` if it does not."""
        assert self._group is not None
        (self.work / "stop").touch()
        try:
            self._group.leader.wait(max(seconds, 1))
        except subprocess.TimeoutExpired:
            raise TimeoutError(f"the driver did not stop within {seconds:.0f} s") from None
        self.check()
        self.kill()

    def kill(self) -> None:
        """Sends SIGKILL to the whole group and waits for it to exit."""
        group, self._group = self._group, None
        if group is not None:
            group.kill()

    def kill_python(self) -> None:
        """Sends SIGKILL to Python only and waits for the JVM to exit on its own."""
        group, self._group = self._group, None
        assert group is not None
        group.leader.kill()
        group.await_end()

    def __enter__(self) -> Driver:
        return self

    def __exit__(
        self,
        kind: type[BaseException] | None,
        error: BaseException | None,
        trace: TracebackType | None,
    ) -> None:
        self.kill()


def executors_of(group: Group) -> list[int]:
    """Returns the pids of an application's running executors, identified by process group and main class."""
    return executors_in(group.leader.pid)


def executors_in(process_group: int) -> list[int]:
    """Like :func:`executors_of`, for the id of a process group."""
    found = []
    for entry in Path("/proc").iterdir():
        if not entry.name.isdigit():
            continue
        try:
            ours = os.getpgid(int(entry.name)) == process_group
            arguments = (entry / "cmdline").read_bytes().split(b"\0") if ours else []
        except OSError:
            continue  # the process has exited
        if any(a.endswith(b"CoarseGrainedExecutorBackend") for a in arguments):
            found.append(int(entry.name))
    return sorted(found)


def inherited_path() -> list[str]:
    """Returns this process's PYTHONPATH, so that the application imports the same packages."""
    return [part for part in os.environ.get("PYTHONPATH", "").split(os.pathsep) if part]


def main() -> None:
    """Entry point of the child process."""
    started_by = os.getppid()
    settings = json.loads(sys.argv[1])
    work = Path(settings["work"])

    def tell(event: str, **what: Any) -> None:
        with (work / "events").open("a", encoding="utf-8") as out:
            out.write(json.dumps({"event": event, **what}) + "\n")

    spark = session("driver", work, settings={"spark.ui.enabled": "false"} | settings["spark"])
    if settings["handlers"]:
        from questdb_sf.spark import on_error, on_event

        on_event(spark, lambda event: tell("heard", kind=event.kind, message=event.message))
        on_error(spark, lambda error: tell("refused", table=error.table))
    trigger: dict[str, Any] = {"availableNow": True} if settings["available_now"] else {}
    queries: dict[str, Any] = {}
    for name, options in settings["queries"].items():
        frame = (
            spark.readStream.schema(settings["schema"])
            .option("maxFilesPerTrigger", 1)
            .json(settings["source"])
        )
        if settings["hold_at"] is not None:
            frame = frame.mapInPandas(
                holder(work, settings["hold_at"], settings["hold_first"]), frame.schema
            )
        queries[name] = write_stream(
            frame, Path(settings["checkpoints"][name]), options, "append", **trigger
        )
        tell("started", query=name, id=str(queries[name].id))
    told = dict.fromkeys(queries, -1)
    seen: dict[str, tuple[int, int]] = {}

    def tell_batches() -> None:
        for name, query in queries.items():
            last = last_progress(query)
            # An idle query reports the id of its next micro-batch, with no rows.
            if last is None or (state := (last["batchId"], last["numInputRows"])) == seen.get(name):
                continue
            seen[name] = state
            for progress in recent_progress(query):  # several may have finished since the last poll
                if progress["batchId"] > told[name] and progress["numInputRows"]:
                    told[name] = progress["batchId"]
                    metrics = dict(progress["sink"].get("metrics") or {})
                    tell("batch", query=name, id=told[name], metrics=metrics)

    while any(query.isActive for query in queries.values()) and not (work / "stop").exists():
        if os.getppid() != started_by:
            os.killpg(0, signal.SIGKILL)  # orphaned: nothing else would stop this group
        tell_batches()
        if any(query.exception() is not None for query in queries.values()):
            break
        time.sleep(0.3)
    tell_batches()
    for name, query in queries.items():
        if (error := query.exception()) is not None:
            tell("failed", query=name, message=str(error))
            sys.exit(1)
        query.stop()
    tell("ended")
    spark.stop()


def holder(work: Path, hold_at: int, hold_first: bool) -> Any:
    """Returns a ``mapInPandas`` function that yields rows in small chunks and blocks at ``hold_at``.

    Yielded rows pass through a 64 KiB buffer, so the last rows before ``hold_at`` may not have reached Spark yet. With
    ``hold_first``, a later attempt continues as soon as the first attempt blocks.
    """

    def hold(frames: Any) -> Any:
        from pyspark import TaskContext

        context = TaskContext.get()
        assert context is not None
        reached = work / f"reached-{context.stageId()}"
        awaited = reached if hold_first and context.attemptNumber() > 0 else work / "go"
        for frame in frames:
            for first in range(0, len(frame), PIECE_ROWS):
                piece = frame.iloc[first : first + PIECE_ROWS]
                if (piece["id"] == hold_at).any():
                    if awaited != reached:
                        reached.touch()
                        (work / "reached").touch()
                    deadline = time.monotonic() + HOLD_SECONDS
                    while not awaited.exists() and time.monotonic() < deadline:
                        time.sleep(0.05)
                yield piece

    return hold


if __name__ == "__main__":
    main()
