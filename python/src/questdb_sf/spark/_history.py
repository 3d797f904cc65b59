"""Records the progress of the sink's queries, for use as a pandas frame or a plot."""

from __future__ import annotations

import json
import threading
from collections import deque
from itertools import pairwise
from typing import TYPE_CHECKING, Any

from questdb_sf._text.times import moment
from questdb_sf.errors import ErrorCode, SetupError, UseError
from questdb_sf.spark._counters import METRIC_NAMES, progress_dict
from questdb_sf.spark._events import register
from questdb_sf.spark._session import context_of, is_connect

if TYPE_CHECKING:
    import pandas
    from matplotlib.figure import Figure
    from pyspark.sql import SparkSession
    from pyspark.sql.streaming import StreamingQuery

_COLUMNS = (
    *("at", "query_id", "run_id", "name", "batch"),
    *("input_rows", "input_rows_per_second", "batch_millis"),
    *METRIC_NAMES,
    *("health", "commit_on"),
)


_QUEUE = 4096
"""Capacity of the queue of batch-write events."""


class History:
    """A recording started by :func:`history`. It ends with :meth:`remove`, its ``with`` block, or its session.

    :param spark: the session
    :param query: the query to record, or ``None`` for all
    :param batches: how many of the latest batches to keep
    """

    def __init__(
        self, spark: SparkSession, query: StreamingQuery | None = None, batches: int = 10_000
    ) -> None:
        from pyspark.sql.streaming import StreamingQueryListener

        self._lock = threading.RLock()
        self._rows: deque[dict[str, Any]] = deque(maxlen=batches)
        self._query_id = None if query is None else str(query.id)
        self._seen: set[tuple[str, str]] = set()
        record = self._record_progress

        class Listener(StreamingQueryListener):  # type: ignore[misc]
            def onQueryStarted(self, event: Any) -> None:  # noqa: N802
                pass

            def onQueryProgress(self, event: Any) -> None:  # noqa: N802
                record(json.loads(event.progress.json))

            def onQueryIdle(self, event: Any) -> None:  # noqa: N802
                pass

            def onQueryTerminated(self, event: Any) -> None:  # noqa: N802
                pass

        self._listener: Any = Listener()
        self._streams = spark.streams
        self._writes: Any = None
        if query is None and not is_connect(spark):
            self._writes = register(spark, "history", self._record_write, False, _QUEUE)
        # New events wait for the lock, so they can be checked against the recent progress for duplicates.
        with self._lock:
            self._streams.addListener(self._listener)
            for progress in [] if query is None else query.recentProgress:
                known = progress_dict(progress)
                record(known)
                self._seen.add((known["runId"], known["timestamp"]))

    def _record_write(self, event: dict[str, Any]) -> None:
        """Records a batch write, in the columns of a micro-batch."""
        if not (write := event.get("write")):
            return
        row = {
            "at": moment(event["at"]),
            "query_id": write["stream_id"] or event["query_id"],
            "run_id": None,
            "name": write["target"],
            "batch": None if write["batch"] < 0 else write["batch"],
            "input_rows": write["rows"],
            "input_rows_per_second": write["rows"] * 1000 / max(write["millis"], 1),
            "batch_millis": write["millis"],
        }
        self._add(row, write["metrics"])

    def _record_progress(self, progress: dict[str, Any]) -> None:
        sink = progress.get("sink") or {}
        if not str(sink.get("description", "")).startswith("questdb-sf["):
            return
        if self._query_id not in (None, progress["id"]):
            return
        row = {
            "at": moment(progress["timestamp"]),
            "query_id": progress["id"],
            "run_id": progress["runId"],
            "name": progress.get("name"),
            "batch": progress["batchId"],
            "input_rows": progress["numInputRows"],
            "input_rows_per_second": progress.get("inputRowsPerSecond"),
            "batch_millis": (progress.get("durationMs") or {}).get("triggerExecution"),
        }
        with self._lock:
            if (progress["runId"], progress["timestamp"]) not in self._seen:
                self._add(row, sink.get("metrics") or {})

    def _add(self, row: dict[str, Any], metrics: dict[str, str]) -> None:
        row |= {
            **{name: int(metrics.get(name, 0)) for name in METRIC_NAMES},
            "health": metrics.get("health"),
            "commit_on": metrics.get("commit_on"),
        }
        with self._lock:
            self._rows.append(row)

    def rows(self) -> list[dict[str, Any]]:
        """One dict per finished micro-batch or batch write, oldest first.

        A batch write has no ``run_id``, and its table as ``name``; one of ``foreachBatch`` has the ``query_id`` and
        ``batch`` of its stream. Its counters are its own.

        Example::

            last_batch = history(query).rows()[-1]
        """
        with self._lock:
            return list(self._rows)

    def frame(self) -> pandas.DataFrame:
        """Returns :meth:`rows` as a pandas frame. Counters are cumulative within a query's run.

        Example::

            history(query).frame().to_csv("batches.csv")

        :raises ~questdb_sf.errors.SetupError: if pandas is missing
        """
        try:
            import pandas
        except ImportError as error:
            raise SetupError(
                ErrorCode.PACKAGE_MISSING,
                "frame() requires pandas: pip install pandas, or use rows()",
            ) from error
        return pandas.DataFrame(self.rows(), columns=_COLUMNS)

    def plot(self) -> Figure:
        """Plots rows per second and the age of the oldest waiting frame, with one line per run of a stream.

        Example::

            history(query).plot().savefig("throughput.png")

        :raises ~questdb_sf.errors.SetupError: if matplotlib is missing: ``pip install matplotlib``
        """
        try:
            from matplotlib import pyplot
        except ImportError as error:
            raise SetupError(
                ErrorCode.PACKAGE_MISSING,
                "plot() requires matplotlib: pip install matplotlib, or use rows()",
            ) from error
        figure: Figure
        figure, (rate, lag) = pyplot.subplots(2, 1, sharex=True)
        by_run: dict[str, list[dict[str, Any]]] = {}
        for row in self.rows():
            if row["run_id"]:
                by_run.setdefault(row["run_id"], []).append(row)
        for run in by_run.values():
            label = run[0]["name"] or run[0]["query_id"]
            at = [row["at"] for row in run]
            rate.step(at[1:], rates(run), where="pre", label=label)
            lag.plot(at, [row["oldest_unacked_millis"] / 1000 for row in run], label=label)
        rate.set_ylabel("rows written per second")
        lag.set_ylabel("seconds behind")
        lag.set_xlabel("UTC")
        if by_run:
            rate.legend()
        figure.autofmt_xdate()
        return figure

    def remove(self) -> None:
        """Stops recording and keeps the recorded rows. May be called twice.

        Through Spark Connect the last listener of a session must not be removed while an event is on its way: pyspark
        then waits for its own thread, which waits for a lock that it holds. So stop queries after this, not before.

        Example::

            recorded = history(spark)
            recorded.remove()
        """
        if self._listener is not None:
            listener, self._listener = self._listener, None
            self._streams.removeListener(listener)
            if self._writes is not None:
                self._writes.remove()

    def __len__(self) -> int:
        with self._lock:
            return len(self._rows)

    def __enter__(self) -> History:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self.remove()


def rates(run: list[dict[str, Any]]) -> list[float]:
    """Rows written per second between each micro-batch of a run and the one before it."""
    return [
        (row["rows_written"] - before["rows_written"])
        / max(0.001, (row["at"] - before["at"]).total_seconds())
        for before, row in pairwise(run)
    ]


def history(of: SparkSession | StreamingQuery, *, batches: int = 10_000) -> History:
    """Starts recording the sink's micro-batches and batch writes.

    Through Spark Connect only micro-batches are recorded, not batch writes or writes in ``foreachBatch``.

    Example::

        recorded = history(spark)
        query.processAllAvailable()
        print(recorded.rows())

    :param of: a session, or one query. A query's history starts with the micro-batches that Spark still has, usually
        100.
    :param batches: how many of the latest batches to keep
    :raises ~questdb_sf.errors.UseError: if the session is stopped, or a query is given and no session is active
    """
    if not hasattr(of, "recentProgress"):
        session: Any = of
        if not is_connect(session):
            context_of(session, "history")
        return History(session, None, batches)
    from pyspark.sql import SparkSession

    active = SparkSession.getActiveSession()
    if active is None:
        raise UseError(
            ErrorCode.SPARK_UNSUPPORTED,
            "history(query) needs the query's Spark session to be the active one; use history(spark)",
        )
    return History(active, of, batches)
