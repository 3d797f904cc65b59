"""A sender's counters, state and error events, converted from the engine's objects."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from enum import Enum
from typing import Any, Literal, cast

from questdb_sf._text.times import EPOCH


class StateKind(str, Enum):
    """A sender's health, from best to worst."""

    OK = "OK"
    BACKPRESSURE = "BACKPRESSURE"
    UNANSWERED = "UNANSWERED"
    """Connected; rows were sent, and none has been acknowledged for 5 seconds or more."""
    REJECTING = "REJECTING"
    RECONNECTING = "RECONNECTING"
    """Not connected yet, or disconnected, and trying to connect."""
    FAILED = "FAILED"


@dataclass(frozen=True)
class State:
    """A sender's health at one moment.

    :param kind: the state
    :param since: when it began
    """

    kind: StateKind
    since: datetime
    cause: str | None
    """The most recent problem."""
    host: str | None
    """host:port of the server connected, or tried last."""
    attempts: int
    """Attempts to connect since the connection was lost."""


@dataclass(frozen=True)
class Counters:
    """A snapshot of a sender's counters, consistent to within one row or frame. A frame is a batch of rows.

    A Spark query has another class of this name, :class:`questdb_sf.spark.Counters`.

    :param rows_written: rows handed over for sending
    :param bytes_written: their encoded size
    :param frames_written: frames handed over for sending
    :param frames_sent: frames sent to a server
    :param frames_acked: frames acknowledged
    :param frames_replayed: frames sent again
    :param frames_dropped: frames dropped after a refusal
    :param rows_dropped: rows dropped instead of delivered, and rows that their table's TTL discards
    :param reconnect_attempts: attempts to reconnect, including failed ones
    :param reconnects_succeeded: connections made after one was lost
    :param server_errors: refusals by the server
    :param error_notifications_dropped: events lost because the handler's inbox was full
    :param error_notifications_delivered: events passed to the handler
    :param ack_latency_p50_millis: median wait for an acknowledgement
    :param ack_latency_p99_millis: 99th percentile of that wait
    :param ack_latency_max_millis: maximum of that wait
    :param oldest_unacked_millis: age of the oldest unacknowledged frame
    """

    rows_written: int
    bytes_written: int
    frames_written: int
    frames_sent: int
    frames_acked: int
    frames_replayed: int
    acks_rejected: int
    """Acknowledgements that did not account for their rows; the frames were sent again."""
    frames_dropped: int
    frames_missing: int
    """Frames missing from the slot when it was opened; they may not have been delivered."""
    rows_dropped: int
    reconnect_attempts: int
    reconnects_succeeded: int
    server_errors: int
    error_notifications_dropped: int
    error_notifications_delivered: int
    ack_latency_p50_millis: int
    ack_latency_p99_millis: int
    ack_latency_max_millis: int
    backpressure_stalls: int
    """How often a call had to wait for room."""
    bytes_used: int
    """Bytes of ``sf_max_total_bytes`` that are in use."""
    oldest_unacked_millis: int
    published_fsn: int
    """Number of the newest frame, −1 when there is none."""
    acked_fsn: int
    """The highest number acknowledged, −1 when there is none."""
    handler_failures: int
    """How often the error handler raised an exception."""
    invisible_rows: int
    """Rows that the server has acknowledged but does not show yet, once it is a second behind."""
    drainers_active: int
    """Slots of other senders that are being sent, with ``drain_orphans``."""
    drainers_succeeded: int
    """Slots of other senders that were sent in full."""
    drainers_failed: int
    """Slots of other senders that could not be sent, and were marked ``.failed``."""
    possible_duplicates: int
    """An upper bound for the duplicates that lost connections have caused in tables without deduplication keys."""

    @property
    def unacked_frames(self) -> int:
        """Frames that the server has not acknowledged."""
        return self.published_fsn - self.acked_fsn


@dataclass(frozen=True)
class ErrorEvent:
    """A refusal by the server, or the error that stopped a sender.

    :param message_sequence: number of the refused message on its connection
    :param from_fsn: number of the first frame affected; a frame is a batch of rows
    :param table: the table, if known
    :param message: the server's message, or the sender's
    :param endpoint: host:port of the server, if known
    :param at: when it happened
    """

    category: str
    """SCHEMA_MISMATCH, PARSE_ERROR, WRITE_ERROR, SECURITY_ERROR, INTERNAL_ERROR, …"""
    policy: Literal["HALT", "DROP", "RETRY", "RETRY_OTHER"]
    """What was done about it."""
    status: int
    """The server's status byte, or −1 for a local error."""
    message_sequence: int
    from_fsn: int
    to_fsn: int
    """Number of the last frame affected; below ``from_fsn`` if there is none."""
    table: str | None
    rows: int
    """Rows in the refused frame, or 0 if unknown."""
    message: str
    endpoint: str | None
    at: datetime
    dead_letter: str | None
    """Where the dropped rows were kept as a dead letter."""


class Status:
    """Reads a Java sender, and after :meth:`freeze` answers without it. Thread-safe."""

    def __init__(self, sender: Any) -> None:
        self.name = str(sender.name())
        self._sender = sender
        self._last: tuple[Counters, State]
        self._late: Any = None

    def freeze(self) -> bool:
        """Lets go of a sender that is closed. Returns whether its handler may still get errors."""
        sender = self._sender
        busy = sender.counters().errorNotificationsPending() > 0
        self._late = sender.counters() if busy else None
        self._last = (counters_of(sender), state_of(sender.state()))
        self._sender = None
        # The inboxes of adopted slots have counters of their own.
        return bool(busy or sender.drainers().isPresent())

    def counters(self) -> Counters:
        """The counters, but for ``handler_failures``."""
        sender = self._sender
        if sender is not None:
            return counters_of(sender)
        return (
            self._last[0] if self._late is None else replace(self._last[0], **_counts(self._late))
        )

    def state(self) -> State:
        """The health."""
        sender = self._sender
        return self._last[1] if sender is None else state_of(sender.state())


def _counts(counters: Any) -> dict[str, int]:
    return {str(one.getKey()): int(one.getValue()) for one in counters.snapshot().entrySet()}


def counters_of(sender: Any) -> Counters:
    """Reads the counters of a Java sender."""
    return Counters(
        **_counts(sender.counters()),
        backpressure_stalls=int(sender.backpressureStalls()),
        bytes_used=int(sender.bytesUsed()),
        oldest_unacked_millis=int(sender.oldestUnackedMillis()),
        published_fsn=int(sender.publishedFsn()),
        acked_fsn=int(sender.ackedFsn()),
        handler_failures=0,  # the Python sender counts them
        invisible_rows=int(sender.invisibleRows()),
        drainers_active=int(sender.drainersActive()),
        drainers_succeeded=int(sender.drainersSucceeded()),
        drainers_failed=int(sender.drainersFailed()),
    )


def state_of(state: Any) -> State:
    """Converts a Java sender state."""
    return State(
        StateKind(str(state.kind().name())),
        _datetime(state.since()),
        _text(state.cause()),
        _text(state.host()),
        int(state.attempts()),
    )


def _text(value: Any) -> str | None:
    return None if value is None else str(value)


def _datetime(instant: Any) -> datetime:
    micros = int(instant.getNano()) // 1_000
    return EPOCH + timedelta(seconds=int(instant.getEpochSecond()), microseconds=micros)


def event_of(error: Any) -> ErrorEvent:
    """Converts a Java sender error."""
    return ErrorEvent(
        category=str(error.category().name()),
        policy=cast(Any, str(error.policy().name())),
        status=int(error.status()),
        message_sequence=int(error.messageSequence()),
        from_fsn=int(error.fromFsn()),
        to_fsn=int(error.toFsn()),
        table=_text(error.table()),
        rows=int(error.rows()),
        message=str(error.message()),
        endpoint=_text(error.endpoint()),
        at=_datetime(error.at()),
        dead_letter=_text(error.deadLetter()),
    )
