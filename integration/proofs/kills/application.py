"""An application in a remote driver, which starts and stops streams when the proof tells it to."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager
from functools import partial
from pathlib import Path
from typing import Any

from integration.proofs.kills.stream import Stream
from integration.proofs.workload import SCHEMA
from questdb_sf import spark as sink
from questdb_sf.errors import QuestDBSfError
from tests.harness.pages import block
from tests.harness.remote import RemoteDriver
from tests.harness.remote_child import Event, tell
from tests.harness.reports import REPOSITORY
from tests.harness.spark import fast_settings, session, write_stream


class Application:
    """The proof's side. After :meth:`kill` or :meth:`run_once`, :meth:`launch` starts the next application.

    :param zone: the time zone of its processes and its session
    """

    def __init__(self, work: Path, master: str, plugin: bool, zone: str, patience: float) -> None:
        self._work, self._zone, self._patience = work, zone, patience
        self._master, self._plugin = master, plugin
        self._launched: list[RemoteDriver] = []
        self._events: list[Event] = []
        self._files_at_start: dict[Stream, int] = {}
        self.running: list[Stream] = []

    def launch(self, settings: Mapping[str, str] | None = None) -> None:
        """Does not wait; the first call does. ``settings`` are Spark's."""
        driver = RemoteDriver(
            self._work / f"application-{len(self._launched) + 1}",
            partial(_Commands, self._master, self._plugin, self._zone, settings or {}),
            environment={"TZ": self._zone},
            on_event=self._events.append,
            patience=2 * self._patience,
        )
        self._launched.append(driver)

    def start(self, *streams: Stream) -> None:
        for stream in streams:
            self._files_at_start[stream] = stream.committed_files
            self._driver.call(_Commands.start, **_described(stream))
            self.running.append(stream)

    def has_had_input(self, stream: Stream) -> bool:
        """Whether a stream has committed a file since it was last started."""
        return stream.committed_files > self._files_at_start[stream]

    def stop(self, *streams: Stream) -> None:
        for stream in streams:
            self._driver.call(_Commands.stop, name=stream.name)
            self.running.remove(stream)

    def run_once(self, *streams: Stream) -> None:
        """Runs streams with ``availableNow``, and returns when the application has exited right after them."""
        done = self._driver.submit(_Commands.run_once, [_described(stream) for stream in streams])
        self._driver.exit(2 * self._patience)
        self._driver.await_end()
        self.running = []
        done.result()

    def counters(self, stream: Stream) -> dict[str, Any]:
        """Returns ``health``, its first word as ``state``, and the counts. Raises if the query has failed."""
        return self._driver.call(_Commands.counters, name=stream.name)

    def check(self, stream: Stream) -> None:
        """Raises if the query has failed."""
        self._driver.call(_Commands.check, name=stream.name)

    def running_tasks(self) -> int:
        return self._driver.call(_Commands.running_tasks)

    def await_visible(self, stream: Stream, seconds: float) -> str | None:
        """Returns the code that ``await_visible`` raises, if any."""
        return self._driver.call(_Commands.await_visible, name=stream.name, seconds=seconds)

    def write(self, stream: Stream, files: Sequence[str], mode: str, **options: str) -> None:
        """Writes files to a stream's table in a batch."""
        self._driver.call(
            _Commands.write, files=files, mode=mode, options=stream.options("ack") | options
        )

    def repair(self, stream: Stream, alarm_file: Path) -> None:
        """Runs the manual's repair with the stream's own options."""
        self._driver.call(_Commands.repair, alarm_file=str(alarm_file), **_described(stream))

    def kill_tasks(self) -> int:
        """Makes all running tasks fail, and returns how many there were. Spark runs them again."""
        return self._driver.call(_Commands.kill_tasks)

    def speculated(self) -> int:
        """Returns how many copies of slow tasks Spark has started in this application."""
        return self._driver.call(_Commands.speculated)

    def executors(self) -> list[int]:
        """Returns the pids of the running executors."""
        return self._driver.executors()

    def warnings(self) -> list[dict[str, Any]]:
        """Returns the warnings of all applications so far, each with ``query``, ``code`` and ``message``."""
        return [event for event in self._events if is_alarm(event)]

    def frozen(self) -> AbstractContextManager[None]:
        return self._driver.frozen()

    def kill(self) -> None:
        """Sends SIGKILL to the driver and the executors."""
        self.running = []
        if self._launched:
            self._driver.kill()

    @property
    def _driver(self) -> RemoteDriver:
        return self._launched[-1]


def is_alarm(event: dict[str, Any]) -> bool:
    """Whether an event is a warning, apart from those that a start without keys or amid a kill rightly draws."""
    if event["kind"] != "warning":
        return False
    is_postponed = event["code"] == "TABLE_NOT_CHECKED" and "is repeated" in event["message"]
    return not (is_postponed or event["code"] == "NO_DEDUP_KEYS")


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
    """Runs in the driver."""

    def __init__(self, master: str, plugin: bool, zone: str, settings: Mapping[str, str]) -> None:
        self._spark = _session(master, plugin, zone, settings)
        sink.on_event(
            self._spark,
            lambda event: tell(
                kind=event.kind,
                query=event.query_id,
                code=event.warning_code,
                message=event.message,
            ),
            queue=10_000,
        )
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
        """Options that begin with ``spark.`` are settings of this stream's session."""
        settings = {key: options.pop(key) for key in list(options) if key.startswith("spark.")}
        for key, value in settings.items():
            self._spark.conf.set(key, value)
        frame = self._spark.readStream.schema(schema).option("maxFilesPerTrigger", 1).json(source)
        frame = frame.repartition(tasks, "id") if tasks else frame
        if foreach:
            writer = frame.writeStream.foreachBatch(lambda rows, _: _save(rows, "append", options))
            self._queries[name] = writer.option("checkpointLocation", checkpoint).start()
        else:
            self._queries[name] = write_stream(frame, Path(checkpoint), options, **trigger)
        for key in settings:
            self._spark.conf.unset(key)

    def stop(self, name: str) -> None:
        self._query(name).stop()

    def check(self, name: str) -> None:
        self._query(name)

    def running_tasks(self) -> int:
        return int(self._spark._jsc.sc().taskScheduler().taskIdToTaskSetManager().size())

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
