"""The sender checks the table over SQL first, and does not send data that the table would alter or lose."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.errors import DataError, ErrorCode, QuestDBSfError, TableError
from questdb_sf.sender import ErrorEvent, Micros, Nanos, Sender
from tests.harness.ports import free_port
from tests.harness.sending import DRAIN_SECONDS, START, open_sender, times
from tests.harness.server import ServerProcess

pytest.importorskip("jpype")
pa = pytest.importorskip("pyarrow")

Write = Callable[[Sender, str], None]


def row(**columns: Any) -> Write:
    return lambda sender, table: sender.row(table, columns=columns, at=Micros(START))


def arrow(**columns: Any) -> Write:
    def write(sender: Sender, table: str) -> None:
        sender.write(pa.table({**columns, "at": times(1)}), table=table, timestamp="at")

    return write


def refused(
    server: ServerProcess, write: Write, table: str, code=ErrorCode.TABLE_MISMATCH, **keys: str
) -> str:
    """Returns the sender's error and asserts that nothing was sent and that the sender goes on."""
    sender = open_sender(server, close_flush_timeout_millis=0, **keys)
    try:
        with pytest.raises(QuestDBSfError) as error:
            write(sender, table)
        assert sender.drain(DRAIN_SECONDS)
        assert error.value.code is code
        assert sender.counters().frames_sent == 0
        assert f"'{table}'" in str(error.value)
        return str(error.value)
    finally:
        sender.close()


WAYS = pytest.mark.parametrize(
    ("way", "make"),
    [("row", row), ("arrow", lambda **c: arrow(**{n: [v] for n, v in c.items()}))],
)


@WAYS
def test_a_column_called_timestamp_needs_a_table(
    server: ServerProcess, way: str, make: Callable[..., Write]
) -> None:
    table = f"live_timestamp_{way}"
    said = refused(server, make(Timestamp=1), table)
    assert "'Timestamp'" in said
    server.sql(
        f'CREATE TABLE {table} ("timestamp" LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL'
    )
    with open_sender(server) as sender:
        make(Timestamp=1)(sender, table)
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 1)


@WAYS
def test_without_sql_it_is_refused_too(
    server: ServerProcess, way: str, make: Callable[..., Write]
) -> None:
    said = refused(server, make(timestamp=1), "live_no_sql", sql_path="off")
    assert "'timestamp'" in said
    with open_sender(server, sql_path="off") as sender:
        make(x=1)(sender, "live_no_sql")
        assert sender.drain(DRAIN_SECONDS)


@WAYS
def test_a_column_with_the_name_of_the_tables_time_is_not_sent(
    server: ServerProcess, way: str, make: Callable[..., Write]
) -> None:
    table = f"live_ts_{way}"
    server.sql(f"CREATE TABLE {table} (x LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    said = refused(server, make(x=1, TS=5), table)
    assert "'TS'" in said


@pytest.mark.parametrize(
    ("column", "value"),
    [
        ("DOUBLE", 2**53 + 1),
        ("INT", -(2**31)),
        ("INT", 2**31),
        ("BYTE", 128),
        ("SHORT", -32769),
        ("CHAR", "yes"),
        ("FLOAT", 0.1),
    ],
)
@WAYS
def test_what_the_server_would_change_is_not_sent(
    server: ServerProcess, way: str, make: Callable[..., Write], column: str, value: Any
) -> None:
    table = f"live_{column}_{way}"
    server.sql(
        f"CREATE TABLE {table} (x {column}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    said = refused(server, make(x=value), table, ErrorCode.VALUE_INVALID)
    assert [word for word in ("'x'", column, str(value)) if word not in said] == []


@pytest.mark.parametrize("column", ["BYTE", "SHORT", "INT", "LONG", "DOUBLE"])
def test_whole_numbers_fit_every_number_that_holds_them(server: ServerProcess, column: str) -> None:
    table = f"live_whole_{column}"
    server.sql(
        f"CREATE TABLE {table} (x {column}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )
    with open_sender(server) as sender:
        for value in (5, -128, 127):
            row(x=value)(sender, table)
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 3)
    assert [int(x) for (x,) in server.sql(f"SELECT x FROM {table} ORDER BY x")] == [-128, 5, 127]


def test_nanoseconds_are_not_cut(server: ServerProcess) -> None:
    table = "live_nanos"
    server.sql(f"CREATE TABLE {table} (x LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")

    def write(sender: Sender, name: str) -> None:
        sender.row(name, columns={"x": 1}, at=Nanos(START * 1000 + 1))

    said = refused(server, write, table, ErrorCode.VALUE_INVALID)
    assert "designated timestamp" in said


def keyed(server: ServerProcess, table: str, key: str) -> None:
    server.sql(
        f"CREATE TABLE {table} (k {key}, x BYTE, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
        " DEDUP UPSERT KEYS(ts, k)"
    )


@pytest.mark.parametrize(("key", "value"), [("SYMBOL", "a"), ("INT", 0), ("CHAR", "a")])
def test_a_key_may_be_none_but_not_left_out(
    server: ServerProcess, table: str, key: str, value: Any
) -> None:
    keyed(server, table, key)
    with open_sender(server) as sender:
        row(K=None, x=1)(sender, table)
        assert sender.drain(DRAIN_SECONDS)  # this frame lacks the column
        row(k=value, x=2)(sender, table)
        row(k=None, x=3)(sender, table)
        with pytest.raises(TableError, match="lack 'k'"):
            row(x=4)(sender, table)
        assert sender.drain(DRAIN_SECONDS)
    server.await_applied(table)
    assert server.sql(f"SELECT x FROM {table} ORDER BY x") == [[2], [3]]


def test_none_is_no_key_in_a_type_without_null(server: ServerProcess, table: str) -> None:
    keyed(server, table, "SHORT")
    assert "SHORT has no null" in refused(server, row(k=None, x=1), table)


@pytest.mark.parametrize("write", [row(k=None, x=1), arrow(k=pa.nulls(1, pa.int64()), x=[1])])
def test_a_slot_remembers_that_a_null_key_was_meant(
    server: ServerProcess, table: str, tmp_path: Path, write: Write
) -> None:
    keyed(server, table, "LONG")
    away = f"ws::addr=127.0.0.1:{free_port()};initial_connect_retry=async;close_flush_timeout_millis=0;"
    with Sender(f"{away}sf_dir={tmp_path};target_id=one;") as sender:
        row(k=0, x=2)(sender, table)
        sender.flush()
        write(sender, table)
    with open_sender(server, tmp_path, target_id="one") as sender:
        row(k=1, x=3)(sender, table)
        assert sender.drain(DRAIN_SECONDS)
    server.await_applied(table)
    assert server.sql(f"SELECT k FROM {table} ORDER BY x") == [[None], [0], [1]]


def test_a_handler_gets_only_the_rows_that_do_not_fit(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    keyed(server, table, "LONG")
    events: list[ErrorEvent] = []
    data = pa.table({"k": [1, 2, 3], "x": [1, 300, 2], "ts": times(3)})
    with Sender(f"ws::addr={server.addr};sf_dir={tmp_path};", on_error=events.append) as sender:
        assert sender.write(data, table=table, timestamp="ts") == 3
        assert sender.drain(DRAIN_SECONDS)
    server.assert_rows(table, "x", [[1], [2]])
    assert [(event.rows, "300" in event.message) for event in events] == [(1, True)]
    # Without sf_dir there is no place for the row.
    with (
        Sender(f"ws::addr={server.addr};", on_error=events.append) as sender,
        pytest.raises(DataError, match="300"),
    ):
        sender.write(data, table=table, timestamp="ts")
