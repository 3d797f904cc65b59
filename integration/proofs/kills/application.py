"""A Spark application in a process of its own, which starts and stops streams when the proof tells it to.

It reads calls of :class:`_Commands` from its input, one JSON line each. It writes their answers and the sink's events
to the file ``journal``, which thus also shows what happened in a run that failed.
"""

from __future__ import annotations

import json
import os
import signal
import sys
import threading
import time
from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

from integration.proofs.kills.stream import Stream
from integration.proofs.workload import SCHEMA
from questdb_sf import spark as sink
from questdb_sf.errors import QuestDBSfError
from tests.harness.driver import DriverEnded, executors_of, inherited_path
from tests.harness.pages import block
from tests.harness.processes import Group
from tests.harness.reports import REPOSITORY
from tests.harness.spark import fast_settings, session, write_stream
from tests.harness.waiting import eventually


class CallFailed(Exception):
    """A call raised in the application."""


class Application:
    """The proof's side. After :meth:`kill` or :meth:`run_once`, :meth:`launch` starts the next application.

    :param zone: the time zone of its processes and its session
    """

    def __init__(self, work: Path, master: str, plugin: bool, zone: str, patience: float) -> None:
        self._work, self._zone, self._patience = work, zone, patience
        self._arguments = {"master": master, "plugin": plugin, "zone": zone}
        self._group: Group | None = None
        self._calls = self._launches = self._read = 0
        self._answers: dict[int, dict[str, Any]] = {}
        self._warnings: list[dict[str, Any]] = []
        self._files_at_start: dict[Stream, int] = {}
        self.running: list[Stream] = []

    def launch(self, settings: Mapping[str, str] | None = None) -> None:
        """Does not wait; the first call does. ``settings`` are Spark's."""
        self._launches += 1
        home = self._work / f"application-{self._launches}"
        home.mkdir(parents=True)
        self._journal.touch()
        environment = {
            "PYTHONPATH": os.pathsep.join([str(REPOSITORY), *inherited_path()]),
            "SPARK_WORKER_DIR": str(home / "executors"),
            "TZ": self._zone,
        }
        arguments = json.dumps(self._arguments | {"more": dict(settings or {})})
        command = [sys.executable, "-m", __name__, str(self._journal), arguments]
        with (home / "driver.log").open("ab") as output:
            self._group = Group(command, output, environment, home)

    def start(self, *streams: Stream) -> None:
        for stream in streams:
            self._files_at_start[stream] = stream.committed_files
            self._call("start", **_described(stream))
            self.running.append(stream)

    def has_had_input(self, stream: Stream) -> bool:
        """Whether a stream has committed a file since it was last started."""
        return stream.committed_files > self._files_at_start[stream]

    def stop(self, *streams: Stream) -> None:
        for stream in streams:
            self._call("stop", name=stream.name)
            self.running.remove(stream)

    def run_once(self, *streams: Stream) -> None:
        """Runs streams with ``availableNow``, and returns when the application has exited right after them."""
        assert self._group is not None
        self._call("run_once", streams=[_described(stream) for stream in streams])
        self._group.await_end()
        self.kill()

    def counters(self, stream: Stream) -> dict[str, Any]:
        """Returns ``health``, its first word as ``state``, and the counts. Raises if the query has failed."""
        return dict(self._call("counters", name=stream.name))

    def await_visible(self, stream: Stream, seconds: float) -> str | None:
        """Returns the code that ``await_visible`` raises, if any."""
        code: str | None = self._call("await_visible", name=stream.name, seconds=seconds)
        return code

    def write(self, stream: Stream, files: Sequence[str], mode: str, **options: str) -> None:
        """Writes files to a stream's table in a batch."""
        self._call("write", files=files, mode=mode, options=stream.options("ack") | options)

    def repair(self, stream: Stream, alarm_file: Path) -> None:
        """Runs the manual's repair with the stream's own options."""
        self._call("repair", alarm_file=str(alarm_file), **_described(stream))

    def kill_tasks(self) -> int:
        """Makes all running tasks fail, and returns how many there were. Spark runs them again."""
        return int(self._call("kill_tasks"))

    def speculated(self) -> int:
        """Returns how many copies of slow tasks Spark has started in this application."""
        return int(self._call("speculated"))

    def executors(self) -> list[int]:
        """Returns the pids of the running executors."""
        assert self._group is not None
        return executors_of(self._group)

    def warnings(self) -> list[dict[str, Any]]:
        """Returns the warnings of all applications so far, each with ``query`` and ``message``."""
        self._catch_up()
        return self._warnings

    def frozen(self) -> AbstractContextManager[None]:
        assert self._group is not None
        return self._group.frozen()

    def kill(self) -> None:
        """Sends SIGKILL to the driver and the executors."""
        group, self._group, self.running = self._group, None, []
        if group is not None:
            group.kill()

    @property
    def _journal(self) -> Path:
        return self._work / "journal"

    def _call(self, command: str, **arguments: Any) -> Any:
        assert self._group is not None
        leader = self._group.leader
        assert leader.stdin is not None
        self._calls += 1
        leader.stdin.write(json.dumps([self._calls, command, arguments]).encode() + b"\n")
        leader.stdin.flush()

        def answered() -> dict[str, Any] | None:
            status = leader.poll()
            self._catch_up()
            if status is not None and self._calls not in self._answers:
                raise DriverEnded(f"the driver ended with {status} in {command}")
            return self._answers.pop(self._calls, None)

        answer = eventually(f"an answer to {command}", answered, 2 * self._patience, 0.01)
        if "error" in answer:
            raise CallFailed(f"{command}: {answer['error']}")
        return answer["value"]

    def _catch_up(self) -> None:
        with self._journal.open("rb") as journal:
            journal.seek(self._read)
            lines = [line for line in journal if line.endswith(b"\n")]
        self._read += sum(map(len, lines))
        for entry in map(json.loads, lines):
            if "call" in entry:
                self._answers[entry["call"]] = entry
            elif is_alarm(entry):
                self._warnings.append(entry)


def is_alarm(event: dict[str, Any]) -> bool:
    """Whether an event is a warning, apart from those that a start without keys or amid a kill rightly draws."""
    expected = ("No DEDUP UPSERT KEYS are known", "The check is repeated before rows are sent")
    return event["kind"] == "warning" and not any(text in event["message"] for text in expected)


def _described(stream: Stream) -> dict[str, Any]:
    return {
        "name": stream.name,
        "source": str(stream.feed.directory),
        "schema": stream.feed.schema,
        "checkpoint": str(stream.checkpoint),
        "options": stream.options(),
        "foreach": stream.foreach,
        "tasks": stream.tasks,
    }


class _Commands:
    """The application's side."""

    def __init__(self, spark: Any) -> None:
        self._spark = spark
        self._queries: dict[str, Any] = {}

    def start(
        self,
        name: str,
        source: str,
        schema: str,
        checkpoint: str,
        options: dict[str, str],
        foreach: bool,
        tasks: int,
        **trigger: bool,
    ) -> None:
        frame = self._spark.readStream.schema(schema).option("maxFilesPerTrigger", 1).json(source)
        frame = frame.repartition(tasks, "id") if tasks else frame
        if foreach:
            writer = frame.writeStream.foreachBatch(lambda rows, _: _save(rows, "append", options))
            self._queries[name] = writer.option("checkpointLocation", checkpoint).start()
        else:
            self._queries[name] = write_stream(frame, Path(checkpoint), options, **trigger)

    def stop(self, name: str) -> None:
        self._query(name).stop()

    def run_once(self, streams: list[dict[str, Any]]) -> None:
        for stream in streams:
            self.start(**stream, availableNow=True)
        for stream in streams:
            self._queries[stream["name"]].awaitTermination()

    def counters(self, name: str) -> dict[str, Any]:
        seen = sink.counters(self._query(name))
        return {
            "state": seen.health.split()[0].rstrip(":"),
            **{key: getattr(seen, key) for key in ("health", "undelivered_rows", "stranded_slots")},
        }

    def await_visible(self, name: str, seconds: float) -> str | None:
        try:
            sink.await_visible(self._query(name), timeout=seconds)
        except QuestDBSfError as error:
            return str(error.code.value)
        return None

    def write(self, files: list[str], mode: str, options: dict[str, str]) -> None:
        _save(self._spark.read.schema(SCHEMA).json(files), mode, options)

    def repair(self, **names: Any) -> None:
        page = REPOSITORY / "docs/losses.md"
        exec(block(page, "alarm_file") + block(page, "logOffset"), {"spark": self._spark, **names})

    def kill_tasks(self) -> int:
        context = self._spark._jsc.sc()
        running = [task for task in self._tasks() if task.status() == "RUNNING"]
        return sum(context.killTaskAttempt(task.taskId(), True, "a proof") for task in running)

    def speculated(self) -> int:
        return sum(task.speculative() for task in self._tasks())

    def _tasks(self) -> list[Any]:
        """The tasks of the stages that are running, as Spark's status store has them."""
        store = self._spark._jsc.sc().statusStore()
        stages = self._spark.sparkContext.statusTracker().getActiveStageIds()
        lists = [store.taskList(stage, 0, 100) for stage in stages]
        return [tasks.apply(at) for tasks in lists for at in range(tasks.size())]

    def _query(self, name: str) -> Any:
        if (error := self._queries[name].exception()) is not None:
            raise error
        return self._queries[name]


def _save(rows: Any, mode: str, options: dict[str, str]) -> None:
    rows.write.format("questdb-sf").mode(mode).options(**options).save()


def _session(master: str, plugin: bool, zone: str, more: Mapping[str, str]) -> Any:
    settings = {
        **fast_settings(),
        "spark.master": master,
        "spark.ui.enabled": "false",
        "spark.sql.session.timeZone": zone,
        # Each micro-batch has two tasks, so that each executor has a slot.
        "spark.sql.files.minPartitionNum": "2",
        "spark.sql.files.openCostInBytes": "1",
        "spark.sql.streaming.pollingDelay": "200ms",
        **more,
    }
    return session("losses", Path.cwd(), settings=settings, plugin=plugin)


def main() -> None:
    """Entry point of the child process."""
    journal, lock = Path(sys.argv[1]), threading.Lock()

    def tell(**entry: Any) -> None:
        with lock, journal.open("a", encoding="utf-8") as out:
            out.write(json.dumps({"at": time.strftime("%X"), **entry}) + "\n")

    spark = _session(**json.loads(sys.argv[2]))
    sink.on_event(
        spark,
        lambda event: tell(kind=event.kind, query=event.query_id, message=event.message),
        queue=10_000,
    )
    commands = _Commands(spark)
    for call, command, arguments in map(json.loads, sys.stdin):
        about = {"call": call, "command": command, "name": arguments.get("name")}
        try:
            tell(**about, value=getattr(commands, command)(**arguments))
        except Exception as error:
            tell(**about, error=f"{type(error).__name__}: {error!s:.1500}")
        if command == "run_once":
            return
    os.killpg(0, signal.SIGKILL)  # The proof has gone, and nothing else would end this group.


if __name__ == "__main__":
    main()
