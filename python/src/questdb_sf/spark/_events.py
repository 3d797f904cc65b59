"""Errors and events of the sink, from all executors, as calls of Python functions."""

from __future__ import annotations

import inspect
import json
import secrets
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Any, ClassVar, Literal

from questdb_sf._text.times import moment
from questdb_sf.errors import ConfigError, ErrorCode
from questdb_sf.spark._counters import of_metrics
from questdb_sf.spark._display import Counters
from questdb_sf.spark._session import connector, context_of

if TYPE_CHECKING:
    from pyspark.sql import SparkSession

EventKind = Literal[
    "started", "error", "health", "table", "dead_letter", "ended", "failed", "warning"
]
_COUNTS = ("delivered", "failed", "dropped", "waiting")


@dataclass(frozen=True)
class SinkError:
    """A server error, a row that cannot be written, or an outage that has ended a write.

    ``None`` means unknown, as for the rows of a frame that an earlier run left in a slot.

    :param table: the table affected
    :param query_id: id of the query or batch write
    :param partition: the task's partition
    :param host: the executor's host
    :param at: when it happened
    """

    category: str
    """SCHEMA_MISMATCH, PARSE_ERROR, INTERNAL_ERROR, SECURITY_ERROR, WRITE_ERROR, NOT_WRITABLE, DICTIONARY_GAP, UNKNOWN,
    PROTOCOL_VIOLATION, TABLE_MISSING, OUTAGE or LOCAL_FAILURE; for a row that cannot be written the code, such as
    VALUE_INVALID.
    """
    policy: Literal["HALT", "DROP", "RETRY", "RETRY_OTHER"]
    """What was done. RETRY_OTHER tries another host."""
    status: int | None
    """Status byte of the server's answer."""
    message: str
    """The server's message, or the sink's."""
    table: str | None
    fsn_range: tuple[int, int] | None
    """First and last frame, by their numbers. A frame is a batch of rows."""
    row_range: tuple[int, int] | None
    """First and last row, counted from 1 in their task; see ``batch`` and ``partition``."""
    query_id: str
    batch: int | None
    """The micro-batch; ``None`` in a batch write."""
    partition: int | None
    executor: str
    """Spark's id of the executor, "driver" in local mode and for an outage that the driver reports."""
    host: str
    slot: str | None
    """Directory of the slot, or the name of the lane in memory."""
    server: str | None
    """host:port."""
    at: datetime
    dead_letter: str | None
    """Where a dropped frame is kept."""


@dataclass(frozen=True)
class WriteSummary:
    """The totals of a finished batch write.

    :param seconds: its duration
    :param counters: its final counters
    """

    target: str
    """The table, or the column that names it, for people."""
    stream_id: str | None
    """Id of the streaming query, if the write ran in ``foreachBatch``."""
    batch: int | None
    """The micro-batch of that query."""
    rows: int
    """Rows of tasks that committed."""
    bytes: int
    """Bytes of those rows as encoded."""
    rows_dropped: int
    """Rows in dead letters instead."""
    seconds: float
    counters: Counters

    @property
    def possible_duplicates(self) -> int:
        """An upper bound for the duplicates from retried tasks and lost connections; 0 if no row was sent again.

        For a failed write, it counts the rows that a rerun duplicates.
        """
        return self.counters.possible_duplicates

    @property
    def rows_outdated(self) -> int:
        """How many of the rows were skipped, because the stored row has a higher value in ``version_column``."""
        return self.counters.rows_outdated

    @property
    def rows_per_second(self) -> float:
        """Throughput, measured from before the first task to the end."""
        return self.rows / max(self.seconds, 0.001)


@dataclass(frozen=True)
class SinkEvent:
    """Something that happened to a query that writes through the sink.

    :param at: when it happened
    :param query_id: id of the query or batch write
    :param executor: Spark's id of the executor involved, if any
    :param host: that executor's host
    """

    kind: EventKind
    """``started`` (the message says what ``commit_on`` survives), ``error``, ``health`` (once for each change),
    ``table`` (an executor saw that one is suspended, or is no longer), ``dead_letter`` (rows of a task went to
    ``dead_letter_dir``: how many, to which file, and why the first did), ``ended`` (a query was stopped, a batch write
    committed), ``failed`` (why). The last two say what is still to be delivered. A ``warning`` says that a query's
    options probably give wrong rows, that rows were lost, or that a slot is stranded.
    """
    at: datetime
    query_id: str
    executor: str | None
    host: str | None
    message: str
    """A one-line description."""
    error: SinkError | None
    """For kind ``error``."""
    write: WriteSummary | None = None
    """For a batch write that ``ended`` or ``failed``."""
    warning_code: str | None = None
    """For kind ``warning``: a stable code, such as ``NO_DEDUP_KEYS``. See ``questdb-sf manual warnings``."""


class Registration:
    """A registered handler. It ends with :meth:`remove`, its ``with`` block, or its Spark session.

    :param registered: the JVM's registration, supplied by :func:`on_error` or :func:`on_event`
    """

    def __init__(self, registered: Any) -> None:
        self._registered = registered
        self._last: dict[str, Any] = {}

    def remove(self) -> None:
        """Stops delivering events, without waiting for a call in progress. May be called twice.

        Example::

            registration = on_error(spark, print)
            registration.remove()
        """
        if self._registered is None:
            return
        from py4j.protocol import Py4JError, Py4JNetworkError

        try:
            self._last = {name: self._read(name) for name in (*_COUNTS, "lastFailure")}
            self._registered.remove()
        except (Py4JError, Py4JNetworkError, OSError):
            pass  # the JVM is gone, and the handler with it
        self._registered = None

    @property
    def active(self) -> bool:
        """Whether it was not removed."""
        return self._registered is not None

    @property
    def delivered(self) -> int:
        """Events that the handler was called with and returned from."""
        return int(self._read("delivered") or 0)

    @property
    def failed(self) -> int:
        """Events for which the handler raised an exception."""
        return int(self._read("failed") or 0)

    @property
    def dropped(self) -> int:
        """Events that were lost, oldest first, because the handler's queue was full."""
        return int(self._read("dropped") or 0)

    @property
    def waiting(self) -> int:
        """Events in the handler's queue."""
        return int(self._read("waiting") or 0)

    @property
    def last_failure(self) -> str | None:
        """What the handler raised last, as text."""
        text = self._read("lastFailure")
        return None if text is None else str(text)

    def __enter__(self) -> Registration:
        return self

    def __exit__(self, *exc_info: object) -> None:
        self.remove()

    def __repr__(self) -> str:
        counts = ", ".join(f"{name}={self._read(name)}" for name in _COUNTS)
        return f"<Registration {'active' if self.active else 'removed'}, {counts}>"

    def _read(self, name: str) -> Any:
        if self._registered is None:
            return self._last.get(name)
        return getattr(self._registered, name)()


def on_error(
    spark: SparkSession, handler: Callable[[SinkError], object], *, queue: int = 256
) -> Registration:
    """Calls a function for each error of the sink in this application, from all executors.

    With the plugin (:func:`configure` enables it) or in local mode, the call comes at once. Otherwise an executor's
    errors arrive when its next task ends.

    An outage that ends a write causes one call, with the category ``OUTAGE``. An outage that the write survives causes
    none, and by default a stream waits without a limit. To alert on a lasting outage, use :func:`on_event`, as
    ``questdb-sf manual monitoring`` shows.

    You may register several handlers. Spark calls back on a port that other local processes can reach, but only
    calls with this registration's token get through.

    Example::

        on_error(spark, lambda error: print(error.table, error.message))

    :param spark: the session
    :param handler: called with one :class:`SinkError` at a time, on a background thread. It may be slow, use Spark,
        or raise (exceptions are counted and logged). Queries never wait for it.
    :param queue: how many events may wait; beyond that the oldest is dropped and counted
    :raises ~questdb_sf.errors.ConfigError: if the handler cannot take one argument, or ``queue`` is below 1
    :raises ~questdb_sf.errors.UseError: if the session is stopped or uses Spark Connect
    :raises ~questdb_sf.errors.SetupError: if the session lacks the matching jar
    """
    _check_handler("on_error", handler, "a SinkError")
    return register(spark, "on_error", lambda event: handler(_error(event["error"])), True, queue)


def on_event(
    spark: SparkSession, handler: Callable[[SinkEvent], object], *, queue: int = 256
) -> Registration:
    """Like :func:`on_error`, with the same exceptions, but for every kind of :class:`SinkEvent`.

    Example::

        on_event(spark, lambda event: print(event.kind, event.message))

    :param spark: the session
    :param handler: called with one :class:`SinkEvent` at a time
    :param queue: how many events may wait; beyond that the oldest is dropped and counted
    """
    _check_handler("on_event", handler, "a SinkEvent")
    return register(spark, "on_event", lambda event: handler(_event(event)), False, queue)


class _Callback:
    """Receives each event from the JVM in a single call."""

    def __init__(self, handler: Callable[[dict[str, Any]], object]) -> None:
        self._handler = handler
        self.token = secrets.token_hex(32)
        """Authenticates calls. Spark's Py4J client loses its own token when the callback port is set."""

    def onEvent(self, token: str, text: str) -> None:  # noqa: N802 (the name of the Java method)
        """Called for each event."""
        if not secrets.compare_digest(token.encode(), self.token.encode()):
            raise PermissionError(
                "questdb-sf: rejected an event that did not come from this application's JVM"
            )
        self._handler(json.loads(text))

    class Java:
        """Declares the Java interface to Py4J."""

        implements: ClassVar[list[str]] = ["org.questdbsf.spark.driver.SfTextHandler"]


def _check_handler(function: str, handler: Any, takes: str) -> None:
    """Refuses an unusable handler now, so that it does not fail later on a background thread."""
    if not callable(handler):
        raise ConfigError(
            ErrorCode.CONFIG_INVALID_VALUE,
            f"{function}: {handler!r} is not callable; pass a function that takes {takes}",
        )
    try:
        signature = inspect.signature(handler)
    except ValueError:
        return  # some C functions have none
    try:
        signature.bind(None)
    except TypeError as error:
        raise ConfigError(
            ErrorCode.CONFIG_INVALID_VALUE,
            f"{function}: the handler takes {signature}; it must accept one argument, {takes}",
        ) from error


def register(
    spark: SparkSession,
    function: str,
    handler: Callable[[dict[str, Any]], object],
    errors_only: bool,
    queue: int,
) -> Registration:
    if queue < 1:
        raise ConfigError(
            ErrorCode.CONFIG_INVALID_VALUE,
            f"{function}: queue must be at least 1, but is {queue}",
        )
    context = context_of(spark, function)
    handlers = connector(context, "driver.SfHandlers")
    from pyspark.java_gateway import ensure_callback_server_started

    # Shared with pyspark's own listeners, on a port that the system picks. It must never be shut down: Py4J hangs.
    ensure_callback_server_started(context._gateway)
    callback = _Callback(handler)
    return Registration(handlers.addText(callback, callback.token, errors_only, queue))


def _error(raw: dict[str, Any]) -> SinkError:
    return SinkError(
        category=raw["category"],
        policy=raw["policy"],
        status=_optional(raw["status"]),
        message=raw["message"],
        table=raw["table"],
        fsn_range=None if raw["from_fsn"] < 0 else (raw["from_fsn"], raw["to_fsn"]),
        row_range=None if raw["from_row"] < 1 else (raw["from_row"], raw["to_row"]),
        query_id=raw["query_id"],
        batch=_optional(raw["batch"]),
        partition=_optional(raw["partition"]),
        executor=raw["executor"],
        host=raw["host"],
        slot=raw["slot"],
        server=raw["server"],
        at=moment(raw["at"]),
        dead_letter=raw["dead_letter"],
    )


def _event(raw: dict[str, Any]) -> SinkEvent:
    return SinkEvent(
        kind=raw["kind"],
        at=moment(raw["at"]),
        query_id=raw["query_id"],
        executor=raw["executor"],
        host=raw["host"],
        message=raw["message"],
        error=_error(raw["error"]) if raw.get("error") else None,
        write=_write(raw["write"]) if raw.get("write") else None,
        warning_code=raw.get("warning_code"),
    )


def _write(raw: dict[str, Any]) -> WriteSummary:
    return WriteSummary(
        target=raw["target"],
        stream_id=raw["stream_id"],
        batch=_optional(raw["batch"]),
        rows=raw["rows"],
        bytes=raw["bytes"],
        rows_dropped=raw["rows_dropped"],
        seconds=raw["millis"] / 1000,
        counters=of_metrics(raw["metrics"]),
    )


def _optional(number: int) -> int | None:
    return None if number < 0 else number
