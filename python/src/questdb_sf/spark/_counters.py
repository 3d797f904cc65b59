"""Asks for the counters and gauges of a query, and shows them live in terminals and notebooks."""

from __future__ import annotations

import contextlib
import json
import math
import re
import shutil
import signal
import sys
import threading
import time
from collections import deque
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, fields, replace
from typing import TYPE_CHECKING, Any, TextIO

from questdb_sf._text import times
from questdb_sf._text.output import coloured
from questdb_sf.errors import ErrorCode, UseError
from questdb_sf.spark._display import Counters, ExecutorCounters, render, render_html
from questdb_sf.spark._failures import summary
from questdb_sf.spark._fields import MetricFields
from questdb_sf.spark._options import tables
from questdb_sf.spark._session import connector, is_connect, label

if TYPE_CHECKING:
    from pyspark.sql.streaming import StreamingQuery

METRIC_NAMES = tuple(item.name for item in fields(MetricFields))
_REGISTRY = "org.questdbsf.spark.monitor.QueryRegistry"
_RATE_SECONDS = 10
_STEP_SECONDS = 0.25
_UNKNOWN = "unknown until the first rows: no server has been asked yet"
_WAITING = re.compile(r"QuestDB: (?P<health>\w+ since (?P<since>\S+Z)[,:].*)", re.DOTALL)
"""The status of a stream whose micro-batch is held up."""


def counters(query: StreamingQuery) -> Counters:
    """Returns a query's counters, in total and by executor. With ``foreachBatch`` they cover all its sink writes.

    They are current in local mode, a few seconds old with the plugin, and otherwise as of the last finished tasks.
    Through Spark Connect, a healthy stream gives only the totals from its last progress.

    Example::

        now = counters(query)
        print(now.health, now.rows_written)

    :param query: the streaming query
    :raises ~questdb_sf.errors.UseError: if the session is stopped, or the query does not use the sink
    """
    if not hasattr(query, "id") or hasattr(type(query), "writeStream"):
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            f"counters takes a streaming query, but got {type(query).__name__}; "
            "for batch writes, call history(spark) before them, or see Spark's SQL tab",
        )
    if is_connect(query):
        return _through_connect(query)
    from pyspark import SparkContext

    context = SparkContext._active_spark_context
    if context is None:
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            "counters: this query's Spark session is stopped; to keep counters, record them with history(spark)",
        )
    text = connector(context, "monitor.QueryRegistry").counters(str(query.id))
    return _of_progress(query) if text is None else of_json(json.loads(text))


def of_json(raw: dict[str, Any]) -> Counters:
    """Builds counters from the JVM's JSON."""
    executors = {
        name: ExecutorCounters(
            host=one["host"], health=one["health"], **{key: one.get(key, 0) for key in METRIC_NAMES}
        )
        for name, one in raw["executors"].items()
    }
    total: dict[str, Any] = {key: raw["total"].get(key, 0) for key in METRIC_NAMES}
    return Counters(
        **total,
        health=raw["health"],
        advice=raw.get("advice"),
        commit_on=raw["commit_on"],
        executors=executors,
        undelivered_rows_by_slot=raw["undelivered_rows_by_slot"],
    )


def progress_dict(progress: Any) -> dict[str, Any]:
    """Returns a query's progress as a dict; its type depends on the pyspark version."""
    return progress if isinstance(progress, dict) else dict(json.loads(progress.json))


def _through_connect(query: Any) -> Counters:
    """Asks the driver, unless the last progress says that all is well: each question is listed in Spark's SQL tab."""
    from pyspark.errors import PySparkException

    failed = query.exception() is not None
    progress = query.lastProgress
    metrics = {} if progress is None else progress_dict(progress)["sink"].get("metrics") or {}
    if failed or metrics.get("health") != "ok":
        statement = f"SELECT reflect('{_REGISTRY}', 'counters', :id) FROM VALUES (1)"
        with contextlib.suppress(PySparkException):  # A platform may forbid reflect.
            text = query._session.sql(statement, {"id": str(query.id)}).collect()[0][0]
            raw = json.loads(text or "null")
            if raw is not None and (not failed or raw["health"].startswith("failed")):
                return of_json(raw)
    return _of_progress(query)


def _of_progress(query: StreamingQuery) -> Counters:
    """A stream makes no progress while a micro-batch waits, or after it has failed. Its status and its error tell."""
    waiting = _WAITING.fullmatch(query.status["message"])
    error = query.exception()
    progress = query.lastProgress
    sink = {} if progress is None else progress_dict(progress).get("sink") or {}
    if sink.get("metrics"):
        last = of_metrics(sink["metrics"])
    elif progress is None or waiting:
        last = _with_health(Counters(), _UNKNOWN)
    else:
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            f"query {label(query)} writes to {sink.get('description')} and has no known questdb-sf writes, so it "
            "has no counters",
        )
    if error is not None and not last.health.startswith("failed"):
        cause = summary(error)
        return _with_health(last, f"failed since {last.at:%Y-%m-%dT%H:%M:%SZ}: {cause}")
    if error is None and waiting:
        waited = (last.at - times.moment(waiting["since"])).total_seconds()
        held = waiting["health"].startswith(("reconnecting", "unanswered", "rejecting"))
        oldest = max(last.oldest_unacked_millis, int(1000 * waited) if held else 0)
        return replace(_with_health(last, waiting["health"]), oldest_unacked_millis=oldest)
    return last


def _with_health(last: Counters, health: str) -> Counters:
    word = health.partition(" ")[0]
    advice = last.advice if last.health.startswith(word) else None
    return replace(last, health=health, health_code=tables()["health"][word], advice=advice)


def of_metrics(metrics: Mapping[str, Any]) -> Counters:
    """Builds counters from the metrics of a progress report or batch write."""
    total: dict[str, Any] = {key: int(metrics.get(key, 0)) for key in METRIC_NAMES}
    return Counters(
        **total,
        health=metrics.get("health", "ok"),
        advice=metrics.get("advice") or None,
        commit_on=metrics.get("commit_on"),
    )


def watch(
    query: StreamingQuery,
    *,
    every: float = 1.0,
    seconds: float | None = None,
    file: TextIO | None = None,
) -> Counters:
    """Shows a query's counters live in a terminal or notebook, and returns the last snapshot.

    The state and its cause come first, then the waiting rows and their age, and rows in and acknowledged. Rates
    cover the last ten seconds. Ctrl-C or a notebook interrupt stops watching; the query keeps running.

    Example::

        watch(query, seconds=60)

    :param query: the streaming query
    :param every: seconds between updates
    :param seconds: longest time to watch; by default until the query ends
    :param file: where to print; by default standard output. If it is not a terminal, tables are appended without
        colours. ``NO_COLOR`` also turns colours off.
    :raises ~questdb_sf.errors.UseError: as for :func:`counters`
    """
    cell = _notebook() if file is None else None
    show = _Terminal(file or sys.stdout) if cell is None else _Notebook()
    deadline = math.inf if seconds is None else time.monotonic() + seconds
    earlier: deque[Counters] = deque()
    ended = False
    with _interrupts() as interrupted:
        while True:
            now = counters(query)
            while earlier and (now.at - earlier[0].at).total_seconds() > _RATE_SECONDS:
                earlier.popleft()
            show(now, earlier[0] if earlier else None)
            earlier.append(now)
            if ended:
                break
            until = min(time.monotonic() + every, deadline)
            while not (ended or interrupted) and (left := until - time.monotonic()) > 0:
                # Spark counts in whole milliseconds, and refuses 0.
                ended = bool(query.awaitTermination(min(max(left, 0.001), _STEP_SECONDS)))
            if interrupted:
                break
            ended = ended or time.monotonic() >= deadline
    return now if cell is None else _Watched(**vars(now), cell=cell)


@contextlib.contextmanager
def _interrupts() -> Iterator[list[int]]:
    """Only notes each Ctrl-C. PySpark's own handler would cancel the query's job, and break a call to the JVM."""
    seen: list[int] = []
    if threading.current_thread() is not threading.main_thread():
        yield seen
        return
    before = signal.signal(signal.SIGINT, lambda number, _: seen.append(number))
    try:
        yield seen
    finally:
        signal.signal(signal.SIGINT, signal.SIG_DFL if before is None else before)


@dataclass(frozen=True, kw_only=True)
class _Watched(Counters):
    """The result of ``watch`` in a notebook. The cell that ran it does not display it a second time."""

    cell: int = field(default=0, repr=False, compare=False)

    def _ipython_display_(self) -> None:
        if _notebook() != self.cell:
            from IPython.display import HTML, display

            display(HTML(self._repr_html_()))


class _Terminal:
    """Redraws the table in place."""

    def __init__(self, file: TextIO) -> None:
        self._file = file
        self._colours = coloured(file)
        self._lines = 0

    def __call__(self, now: Counters, before: Counters | None) -> None:
        width = shutil.get_terminal_size().columns if self._file.isatty() else 120
        text = render(now, before, colours=self._colours, width=width)
        up = f"\x1b[{self._lines}A\x1b[J" if self._lines and self._file.isatty() else ""
        self._file.write(f"{up}{text}\n")
        self._file.flush()
        self._lines = text.count("\n") + 1


class _Notebook:
    """Updates one output cell."""

    def __init__(self) -> None:
        from IPython.display import HTML, display

        self._html = HTML
        self._handle = display(HTML(""), display_id=True)

    def __call__(self, now: Counters, before: Counters | None) -> None:
        self._handle.update(self._html(render_html(now, before)))


def _notebook() -> int | None:
    """The number of the notebook's cell that runs, or None outside of a notebook."""
    ipython = sys.modules.get("IPython")
    shell = ipython.get_ipython() if ipython else None
    return int(shell.execution_count) if shell is not None and hasattr(shell, "kernel") else None
