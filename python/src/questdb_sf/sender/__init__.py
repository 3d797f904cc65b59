"""Writes pandas, polars and Arrow tables, or single rows, to QuestDB without Spark.

The engine runs in a Java virtual machine inside this process (JPype), which is started with the first sender. ::

    from questdb_sf import Sender

    with Sender(addr="localhost:9000", sf_dir="/var/lib/app/sf", sender_id="app") as sender:
        sender.write(table, table="trades", timestamp="time", symbols=["side"])
        sender.row("trades", symbols={"side": "buy"}, columns={"price": 3.5}, at=datetime.now(timezone.utc))
        sender.drain()

With ``sf_dir`` every row flushed by :meth:`Sender.flush` outlives this process, and is sent by the next sender
of the same ``sender_id``. Needs Java 17 and the extra ``[sender]``.
"""

from __future__ import annotations

import logging
import math
import os
import threading
import time
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal, Protocol

from questdb_sf._other_clients import DATAFRAME, OPENING, explain_absent_methods, on_wrong_arguments
from questdb_sf.errors import ConfigError, DataError, ErrorCode, QuestDBSfError, UseError
from questdb_sf.sender._drainers import DrainerEvent, DrainerListener
from questdb_sf.sender._handler import DRAINERS, ERRORS, ErrorHandler, Handler
from questdb_sf.sender._jvm import Jvm, jvm
from questdb_sf.sender._jvm_exit import check_not_stopped
from questdb_sf.sender._keys import Keys
from questdb_sf.sender._packer import RowPacker
from questdb_sf.sender._rows import (
    SERVER_TIMESTAMP,
    Micros,
    Nanos,
    ServerTime,
    Time,
    check_table,
)
from questdb_sf.sender._settings import config_of, naive_is_utc
from questdb_sf.sender._status import Counters, ErrorEvent, State, StateKind, Status
from questdb_sf.sender._tables import ColumnNames, NewTable, PartitionBy, TableOptions

if TYPE_CHECKING:
    import pandas as pd
    import pyarrow as pa
    from typing_extensions import Unpack

__all__ = [
    "SERVER_TIMESTAMP",
    "Counters",
    "DrainerEvent",
    "DrainerListener",
    "ErrorEvent",
    "ErrorHandler",
    "Micros",
    "Nanos",
    "Sender",
    "State",
    "StateKind",
]

LOG = logging.getLogger(__name__)

_CONF_VARIABLE = "QDB_CLIENT_CONF"
# The engine keeps the definitions. These only spare write() from declaring a table again.
_MOST_REQUESTED = 1024
_FULL_PAUSE_SECONDS = 0.05
_DRAIN_SLICE_SECONDS = 0.5

TimeUnit = Literal["s", "ms", "us", "ns"]


class ArrowStream(Protocol):
    """A table that can hand its rows to Arrow, such as a polars DataFrame."""

    def __arrow_c_stream__(self) -> object: ...


def _slices(timeout: float | None) -> Iterator[int]:
    """Cuts a wait into short ones, in milliseconds: ``close()`` in a signal handler waits for the interrupted call."""
    end = math.inf if timeout is None else time.monotonic() + timeout
    while (left := end - time.monotonic()) > _DRAIN_SLICE_SECONDS:
        yield math.ceil(_DRAIN_SLICE_SECONDS * 1_000)
    yield max(0, math.ceil(left * 1_000))


class Sender:
    """A sender, open from its construction to :meth:`close`; also a context manager.

    All methods are thread-safe; calls that write wait for each other. Ctrl-C interrupts a call that waits, except
    :meth:`row`, which waits at most ``sf_append_deadline_millis`` for room when ``sf_max_total_bytes`` is used up.

    A sender that the program drops delivers its rows in the background and then closes. One that is open at exit is
    closed then. The errors of both go to the log, and an error at exit makes the exit status 1.

    :param connect_string: ``ws::``, or ``wss::`` for TLS, followed by settings as ``key=value;``
    :param settings: the keys of a connect string as keywords, such as ``addr="localhost:9000"``; the options page
        lists them. They add to ``connect_string``, and must not contradict it. ``None`` sets nothing, and a semicolon
        needs no escape.
    :param on_error: called with an :class:`ErrorEvent` for each refusal, one at a time, on its own thread. It may be
        slow: events beyond ``error_inbox_capacity`` are dropped, oldest first, and counted. Its exceptions are
        logged and counted. Without a handler, errors go to the log. With a handler and ``sf_dir``, a value that its
        column does not take is not raised: its row goes to ``sf_dir/.rejected`` and to the handler.
    :param on_drainer: called with a :class:`DrainerEvent` for each step of a slot that ``drain_orphans`` adopts, one
        at a time, on its own thread. Its exceptions are logged. It must not call :meth:`await_drainers`.
    :raises ~questdb_sf.errors.ConfigError: if a setting is unknown, invalid or missing, or conflicts with another
    :raises ~questdb_sf.errors.SetupError: if Java, JPype or the matching jar is missing
    :raises ~questdb_sf.errors.StorageError: if the sender's slot, its folder in ``sf_dir``, cannot be opened
    :raises ~questdb_sf.errors.DeliveryError: if the settings require a first connection, and it fails
    """

    _closed = True  # until it has opened

    @on_wrong_arguments(OPENING)
    def __init__(
        self,
        connect_string: str | None = None,
        *,
        on_error: ErrorHandler | None = None,
        on_drainer: DrainerListener | None = None,
        **settings: Unpack[Keys],
    ) -> None:
        self._jvm: Jvm = jvm()
        self._lock = threading.RLock()
        self._rows_buffered = False
        self._handler = None if on_error is None else Handler(on_error, ERRORS)
        self._listener = None if on_drainer is None else Handler(on_drainer, DRAINERS)
        self._writer: Any = None
        self._requested: dict[str, NewTable] = {}  # the least recently used first
        config = self._jvm.translated(lambda: config_of(self._jvm, connect_string, settings))
        self._naive_is_utc = naive_is_utc(config)
        self._names = ColumnNames(self._jvm, int(config.maxNameLen()))
        self._slot = _slot_of(config)
        self._jvm.unclosed.make_room(self._slot)
        self._jvm.call(lambda: self._open(config))
        check_not_stopped()

    @classmethod
    def from_conf(
        cls,
        conf: str,
        *,
        on_error: ErrorHandler | None = None,
        on_drainer: DrainerListener | None = None,
        **settings: Unpack[Keys],
    ) -> Sender:
        """Opens a sender with a connect string, such as ``ws::addr=localhost:9000;``, and any further settings.

        Example::

            with Sender.from_conf("ws::addr=localhost:9000;") as sender:
                sender.write(trips, table="trips", timestamp="ts")
        """
        return cls(conf, on_error=on_error, on_drainer=on_drainer, **settings)

    @classmethod
    def from_env(
        cls,
        *,
        on_error: ErrorHandler | None = None,
        on_drainer: DrainerListener | None = None,
        **settings: Unpack[Keys],
    ) -> Sender:
        """Opens a sender with the connect string in the variable ``QDB_CLIENT_CONF``, and any further settings.

        Example::

            with Sender.from_env() as sender:
                sender.write(trips, table="trips", timestamp="ts")

        :raises ~questdb_sf.errors.ConfigError: ``CONFIG_MISSING`` if the variable is not set
        """
        # Read here: Java sees the environment as it was when the JVM started.
        conf = os.environ.get(_CONF_VARIABLE, "")
        if not conf.strip():
            raise ConfigError(
                ErrorCode.CONFIG_MISSING,
                f"environment variable {_CONF_VARIABLE} is not set; set it to a connect string like "
                "ws::addr=localhost:9000; or use Sender.from_conf()",
            )
        return cls(conf, on_error=on_error, on_drainer=on_drainer, **settings)

    def _open(self, config: Any) -> None:
        """Runs as one call, so that Ctrl-C leaves no engine without a sender that closes it."""
        builder = self._jvm.sender.builder(config)
        if self._handler is not None:
            builder.errorHandler(self._handler.proxy(self._jvm.jpype))
        if self._listener is not None:
            builder.drainerListener(self._listener.proxy(self._jvm.jpype))
        self._sender: Any = builder.build()
        self._status = Status(self._sender)
        self._packer: Any = RowPacker(self._jvm, self._sender, self._naive_is_utc)
        self._engine = [self._sender, self._packer]
        self._closed = False
        self._jvm.unclosed.opened(self, self._engine)

    # Writing.

    def create_table(
        self,
        table: str,
        columns: Mapping[str, str],
        *,
        timestamp: str,
        dedup_keys: Collection[str] = (),
        partition_by: PartitionBy | None = None,
        ttl: str | None = None,
        require_dedup: bool = False,
    ) -> bool:
        """Creates a table unless it exists. An existing table is left as it is, and must have the requested keys.

        Returns False if no server answered. The table is then created before its first row is sent, by whoever sends
        that row: with ``sf_dir`` the request is stored with the rows.

        Example::

            sender.create_table("trips", {"id": "LONG", "fare": "DOUBLE"}, timestamp="ts", dedup_keys=["id"])

        :param table: name of the table
        :param columns: QuestDB types by column name, such as ``{"side": "SYMBOL", "price": "DOUBLE"}``
        :param timestamp: name of the designated timestamp; a TIMESTAMP, unless ``columns`` says TIMESTAMP_NS
        :param dedup_keys: columns that identify a row, together with the timestamp; a later row replaces an earlier
        :param partition_by: HOUR, DAY (the default), WEEK, MONTH, YEAR, or minutes, as in "15 MINUTES"
        :param ttl: how long rows are kept, such as ``30 DAYS``
        :param require_dedup: whether a table without dedup keys is an error
        :raises ~questdb_sf.errors.TableError: if the server refuses to create the table, or an existing one cannot
            take such rows; the sender goes on
        """
        with self._writing():
            check_table(table)
            options = TableOptions(dedup_keys, partition_by, ttl, require_dedup)
            request = NewTable.of(table, columns, timestamp, options)
            self._names.check(table, request.names)
            return self._create(request)

    def _create(self, request: NewTable) -> bool:
        exists = self._jvm.call(lambda: self._sender.createTable(request.builder(self._jvm)))
        self._remember(request)
        return bool(exists)

    def _remember(self, request: NewTable) -> None:
        self._requested.pop(request.table, None)
        self._requested[request.table] = request
        if len(self._requested) > _MOST_REQUESTED:
            del self._requested[next(iter(self._requested))]

    def row(
        self,
        table: str,
        *,
        symbols: Mapping[str, str | None] | None = None,
        columns: Mapping[str, Any] | None = None,
        at: Time,
    ) -> None:
        """Adds one row. It is sent with others according to the ``auto_flush`` keys, or by :meth:`flush`.

        For many rows :meth:`write` is much faster. A row that its table does not take is refused, or becomes a dead
        letter; see ``on_error``. A DEDUP key must be given, and may be None. So must a column whose stored value an
        upsert would erase, unless ``allow`` lifts that rule. A BOOLEAN, BYTE or SHORT needs a value, unless
        ``nulls_boolean`` or its sibling is ``zero``.

        Each value is converted exactly to its column's type. A new column gets the type of its first value.

        Example::

            sender.row("trips", columns={"id": 1, "fare": 12.5}, at=datetime.now(timezone.utc))

        :param table: name of the table
        :param symbols: values of SYMBOL columns, by name
        :param columns: other values, by name: bool, int (LONG), float, str (VARCHAR), datetime, :class:`Micros`,
            :class:`Nanos`, date (TIMESTAMP at midnight), Decimal, bytes, UUID, IPv4Address, lists and numpy arrays
            of numbers (DOUBLE[]; a None in a list is NaN), or None. The scalars of numpy, pandas and Arrow count
            as their like, and NA and NaT as nulls. Outside UTC, each timestamp needs a zone, or the key
            ``ntz_zone``.
        :param at: the designated timestamp: a datetime, :class:`Micros`, :class:`Nanos` or ``SERVER_TIMESTAMP``
        :raises ~questdb_sf.errors.ConfigError: ``CONFIG_MISSING`` if a timestamp lacks its zone
        :raises ~questdb_sf.errors.DataError: if QuestDB cannot hold a value; the whole row is discarded
        :raises ~questdb_sf.errors.TableError: if the row would invent a value, or store a number as text
        :raises ~questdb_sf.errors.UseError: if the sender is closed
        """
        # As _writing() and translated(), which would cost as much as packing the row.
        self._jvm.enter()
        with self._lock:
            if self._closed:
                raise _closed()
            # Set first, because the row is kept if its auto-flush fails.
            self._rows_buffered = True
            try:
                if not self._packer.like_last(table, symbols or {}, columns or {}, at):
                    self._packer.add(table, symbols or {}, columns or {}, at)
            except self._jvm.jpype.JException as thrown:
                raise self._jvm.error(thrown) from thrown

    def write(
        self,
        data: pa.Table | pa.RecordBatch | pd.DataFrame | ArrowStream,
        *,
        table: str,
        timestamp: str | None,
        symbols: Collection[str] | Literal["auto"] = "auto",
        types: Mapping[str, str] | None = None,
        zero_for_null: Collection[str] = (),
        timestamp_unit: TimeUnit | Mapping[str, TimeUnit] | None = None,
        column_names: Literal["error", "clean"] = "error",
        create_table: bool = False,
        dedup_keys: Collection[str] = (),
        partition_by: PartitionBy | None = None,
        ttl: str | None = None,
        require_dedup: bool = False,
    ) -> int:
        """Writes all rows of a table, column by column; returns how many.

        When this returns, the rows wait for sending, in memory or in ``sf_dir``. :meth:`drain` waits for the server,
        and with ``sf_durability=flush`` :meth:`flush` waits for the disk.

        Example::

            sender.write(trips, table="trips", timestamp="ts", create_table=True, dedup_keys=["id"])

        :param data: pyarrow Table or RecordBatch, pandas DataFrame (a named index becomes columns, an index of integers
            without a name is left out, any other must be named), or anything with ``__arrow_c_stream__``, such as a
            polars DataFrame. Outside UTC, its timestamps need a zone, or the key ``ntz_zone``; otherwise this raises
            ``CONFIG_MISSING`` and writes nothing.
        :param table: name of the table
        :param timestamp: column with the designated timestamp, without nulls: times, ISO 8601 texts with an offset,
            or integers; ``None`` lets the server assign it
        :param symbols: string columns that become SYMBOL; ``"auto"``: those that are dictionary-encoded
        :param types: QuestDB types of columns by name to override the defaults, such as
            ``{"id": "UUID", "flags": "SHORT", "day": "DATE"}``; each value is converted exactly, or refused
        :param zero_for_null: columns of booleans or integers whose nulls become false or 0; QuestDB has no null in
            BOOLEAN, BYTE and SHORT, and without this a null there is an error
        :param timestamp_unit: ``s``, ``ms``, ``us`` or ``ns``, the unit of the integers that ``timestamp`` and
            ``types`` make times; or a dict of units by column name, which makes those columns times
        :param column_names: ``clean`` renames columns whose names QuestDB refuses: ``Price (USD)`` becomes
            ``Price_USD``. The other arguments take either name.
        :param create_table: whether to call :meth:`create_table` first, with the data's columns and the arguments
            ``dedup_keys``, ``partition_by``, ``ttl`` and ``require_dedup``. Otherwise the server creates a missing
            table, without keys, and names its designated timestamp ``timestamp``.

        Raises :class:`~questdb_sf.errors.DataError` for a type that QuestDB does not have (before anything is written)
        or a value that it cannot hold; its ``rows_written`` is the number of leading rows that were written
        nevertheless, so ``data.slice(error.rows_written)`` is the rest.
        """
        from questdb_sf.sender import _arrow

        with self._writing():
            check_table(table)
            choices = _arrow.ColumnChoices(
                timestamp, symbols, types or {}, zero_for_null, timestamp_unit
            )
            options = TableOptions(dedup_keys, partition_by, ttl, require_dedup)
            options.check_write(create_table, timestamp)
            arrow_table = _arrow.as_table(data, table, self._naive_is_utc)
            names = self._names.changes(arrow_table.column_names, column_names)
            if names:
                choices, options = choices.renamed(names), options.renamed(names)
                arrow_table = arrow_table.rename_columns(
                    [names.get(name, name) for name in arrow_table.column_names]
                )
            plan = _arrow.TablePlan(self._jvm, table, arrow_table, choices)
            if create_table or arrow_table.num_rows:
                self._names.check(
                    table, plan.types if create_table else plan.sent_names, in_write=True
                )
            if self._rows_buffered:
                # Keep the order: buffered rows go first.
                self.flush()
            if self._writer is None:
                self._writer = self._jvm.arrow_writer(self._sender)
                self._engine.append(self._writer)
            self._packer.expect_dates(table, plan.dates)
            if create_table:
                request = NewTable(table, tuple(plan.types.items()), choices.timestamp, options)
                if self._requested.get(table) == request:
                    self._remember(request)
                else:
                    self._try_types(plan, arrow_table, table)
                    self._create(request)
            written = 0
            for batch in plan.batches(arrow_table):
                written += self._write_batch(plan, batch, table, written)
            return written

    @on_wrong_arguments(DATAFRAME)
    def dataframe(
        self,
        df: pa.Table | pa.RecordBatch | pd.DataFrame | ArrowStream,
        *,
        table_name: str,
        at: str | ServerTime,
        symbols: Collection[str] | Literal["auto", False] = "auto",
        **options: Any,
    ) -> int:
        """:meth:`write` with the names that the package ``questdb`` uses.

        Example::

            sender.dataframe(trips, table_name="trips", at="ts")

        :param at: name of the column with the designated timestamp, or ``SERVER_TIMESTAMP``
        :param options: further arguments of :meth:`write`
        """
        if at is not SERVER_TIMESTAMP and not isinstance(at, str):
            raise DataError(
                ErrorCode.TYPE_UNSUPPORTED,
                f"dataframe(): at is {at!r}; pass the name of a column, or questdb_sf.SERVER_TIMESTAMP",
            )
        return self.write(
            df,
            table=table_name,
            timestamp=at if isinstance(at, str) else None,
            symbols=() if symbols is False else symbols,
            **options,
        )

    def _try_types(self, plan: Any, data: Any, table: str) -> None:
        """Hands one row over without writing it, so that no table gets a type that its column cannot become."""
        for batch in plan.batches(data.slice(0, 1)):
            target = self._jvm.translated(lambda: self._writer.batch(table, 1, 0))
            self._jvm.translated(partial(plan.hand_over, batch, target))

    def _write_batch(self, plan: Any, batch: Any, table: str, before: int) -> int:
        target = self._jvm.translated(lambda: self._writer.batch(table, batch.num_rows, before))
        alive = self._jvm.translated(lambda: plan.hand_over(batch, target))
        try:
            self._jvm.call(target.write)
        except QuestDBSfError as error:
            raise type(error)(
                error.code, error.message, before + int(target.published())
            ) from error
        finally:
            del alive
        return int(batch.num_rows)

    def flush(self) -> int:
        """Hands the buffered rows over for sending, and does not wait for the server.

        With ``sf_dir`` they now outlive the process, and with ``sf_durability=flush`` this waits for the disk. Rows
        travel in numbered batches, called frames. Returns the number of the newest frame, or −1 if there is none.

        Example::

            sender.row("trips", columns={"id": 1}, at=datetime.now(timezone.utc))
            sender.flush()
        """
        with self._writing():
            newest = int(self._jvm.call(self._sender.flush))
            self._rows_buffered = False
            return newest

    def drain(self, timeout: float | None = None) -> bool:
        """Flushes, and waits until the server has acknowledged all rows.

        Without ``timeout`` it returns True or raises, for example when an outage has lasted for
        ``reconnect_max_duration_millis``. Ctrl-C ends the wait, and the sender goes on. For the rows of other senders,
        see :meth:`await_drainers`.

        With ``sf_dir``, rows that do not fit their table, or have become too large for the server, become dead letters
        in ``sf_dir/.rejected``. They reach no table and are not waited for: check ``counters().rows_dropped``, or set
        ``on_error``. Without ``sf_dir``, or with ``on_server_error=halt``, such a row makes this raise.

        Example::

            if not sender.drain(timeout=10):
                print("not acknowledged yet:", sender.state.cause)

        :param timeout: longest wait for acknowledgements, in seconds; after it, this returns False
        :raises ~questdb_sf.errors.QuestDBSfError: if the sender has failed or is closed
        """
        sender = self._sender  # another thread may close this one during the wait
        newest = self._flush_when_there_is_room() if timeout is None else self.flush()
        for millis in _slices(timeout):
            acknowledged = self._jvm.call(partial(sender.awaitAcked, newest, millis))
            if acknowledged:
                return True
        return False

    def await_drainers(self, timeout: float | None = None) -> bool:
        """Waits until the slots that ``drain_orphans`` has found are sent, and ``on_drainer`` has heard of it.

        Neither :meth:`drain` nor :meth:`close` waits for them. Slots of running senders and of other databases do not
        count. Returns False if a slot still has its rows, because it has failed or waits for a later attempt.

        Example::

            with Sender(addr="localhost:9000", sf_dir="sf", drain_orphans="on") as sender:
                all_sent = sender.await_drainers(timeout=60)

        :param timeout: longest wait, in seconds; after it, this returns False
        :raises ~questdb_sf.errors.UseError: if the sender is closed
        """
        self._jvm.enter()
        sender = self._sender  # another thread may close this one during the wait
        adoption = sender.adoption().orElse(None)
        if adoption is not None:
            for millis in _slices(timeout):
                if self._jvm.call(partial(adoption.awaitRest, millis)):
                    break
        return bool(self._jvm.call(partial(sender.awaitDrainers, 0)))

    def _flush_when_there_is_room(self) -> int:
        while True:
            try:
                return self.flush()
            except QuestDBSfError as error:
                if error.code != ErrorCode.BACKPRESSURE_TIMEOUT:
                    raise
            time.sleep(_FULL_PAUSE_SECONDS)  # the deadline may be very short

    # Status.

    def counters(self) -> Counters:
        """Returns a snapshot of the counters.

        Example::

            print(sender.counters().rows_written)
        """
        self._jvm.enter()
        failures = 0 if self._handler is None else self._handler.failures
        return replace(self._status.counters(), handler_failures=failures)

    @property
    def state(self) -> State:
        """The sender's current health."""
        self._jvm.enter()
        return self._status.state()

    @property
    def name(self) -> str:
        """The sender's name in logs and errors. With ``sf_dir``, it is the name of the sender's folder there."""
        self._jvm.enter()
        return self._status.name

    # Closing.

    def close(self) -> None:
        """Sends the remaining rows, waits up to ``close_flush_timeout_millis`` for acknowledgements, and closes.

        With ``sf_dir``, unacknowledged rows stay for the next sender with the same ``sender_id``. A second call
        does nothing. Neither does a call in a forked child, because the parent owns the sender.

        Example::

            sender.drain()  # waits longer than close() would
            sender.close()

        :raises ~questdb_sf.errors.QuestDBSfError: the error that stopped the sender, unless it was already reported;
            otherwise ``ROWS_ABANDONED`` if rows in memory are lost, unless the timeout is 0 or -1
        """
        if self._jvm.in_forked_child:
            return
        with self._lock:
            if self._closed:
                return
            self._closed = True
            self._jvm.call(self._close)

    def _close(self) -> None:
        """Also lets go of the engine and its buffers, since the program may keep a closed sender."""
        try:
            self._sender.close()
        finally:
            self._sender = self._packer = self._writer = _Gone()
            self._engine, self._requested = [], {}
            self._jvm.unclosed.closed(self)
            more_events = self._status.freeze()
            for handler in self._handlers():
                if more_events:
                    handler.keep()
                else:
                    handler.release()

    def _handlers(self) -> list[Handler]:
        return [one for one in (self._handler, self._listener) if one is not None]

    def __del__(self) -> None:
        if not self._closed and not self._jvm.in_forked_child:
            for handler in self._handlers():
                handler.keep()
            self._jvm.unclosed.dropped(self, self._slot, self._deliver)

    def _deliver(self) -> None:
        """Waits for all rows of a dropped sender, and for the slots that it has adopted."""
        self.drain()
        self.await_drainers()

    def __enter__(self) -> Sender:
        return self

    def __exit__(self, kind: object, error: BaseException | None, trace: object) -> None:
        try:
            self.close()
        except QuestDBSfError as second:
            if error is None:
                raise
            # Do not mask the first error.
            LOG.warning(
                "[CLEANUP_FAILED] failed to close the sender after an earlier error: %s", second
            )

    @contextmanager
    def _writing(self) -> Iterator[None]:
        # Check before locking: in a forked child, a lock that another thread held is never released.
        self._jvm.enter()
        with self._lock:
            if self._closed:
                raise _closed()
            yield


explain_absent_methods(Sender)


class _Gone:
    """Stands for the engine after close(), which a signal handler may call in the middle of another call."""

    def __getattr__(self, name: str) -> Any:
        raise _closed()


def _slot_of(config: Any) -> str | None:
    directory = config.sfDir().orElse(None)
    if directory is None:
        return None
    return str(Path(str(directory.toAbsolutePath())).resolve() / str(config.senderId()))


def _closed() -> UseError:
    return UseError(ErrorCode.SENDER_CLOSED, "the sender is closed; open another one")
