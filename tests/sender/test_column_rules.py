"""A column has the same rules for row(), write(), rows from an outage and replayed letters."""

from __future__ import annotations

import ipaddress
import json
import math
from collections.abc import Callable
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

from questdb_sf import (
    SERVER_TIMESTAMP,
    DataError,
    Micros,
    Nanos,
    Sender,
    TableError,
    dead_letters,
    slot_commands,
)
from tests.harness.ports import free_port
from tests.harness.sending import DRAIN_SECONDS, START, column_type, open_sender, read
from tests.harness.server import ServerProcess
from tests.harness.warning_codes import logged

Feed = Callable[[Sender], object]

DAY = "2024-01-01T00:00:00.000000Z"
# The column, what its rows give it, and what it then shows.
MIXTURES: list[tuple[str, list[Any], list[Any]]] = [
    ("DOUBLE", [20, 20.5, np.int8(3), np.float32(0.5), "1.5"], [20, 20.5, 3, 0.5, 1.5]),
    ("LONG", [1.0, 2**62 + 1, math.nan, Decimal(4), True], [1, 2**62 + 1, None, 4, 1]),
    ("SHORT", [1, 2.0, "3", np.uint8(4), 5], [1, 2, 3, 4, 5]),
    (
        "DECIMAL(18,2)",
        [Decimal("1.5"), Decimal("2.25"), 100, 99.5, Decimal("NaN")],
        ["1.50", "2.25", "100.00", "99.50", None],
    ),
    ("DOUBLE[][]", [[], [[1.5, 2]], [], [np.array([3])], None], [[], [[1.5, 2]], [], [[3]], None]),
    (
        "TIMESTAMP",
        [Micros(START), Nanos(START * 1000), np.datetime64("2024-01-01"), DAY, pd.NA],
        [DAY, DAY, DAY, DAY, None],
    ),
]


def create(server: ServerProcess, table: str, columns: str, more: str = "") -> None:
    server.sql(
        f"CREATE TABLE {table} ({columns}, timestamp TIMESTAMP) TIMESTAMP(timestamp) PARTITION BY DAY {more or 'WAL'}"
    )


def send(server: ServerProcess, store: Path, outage: bool, feed: Feed) -> int:
    """Returns the number of dropped rows."""
    if outage:
        away = f"ws::addr=127.0.0.1:{free_port()};initial_connect_retry=async;close_flush_timeout_millis=0;"
        with Sender(f"{away}sf_dir={store};target_id=one;auto_flush=off;ntz_zone=UTC;") as sender:
            feed(sender)
    with open_sender(server, store, target_id="one", auto_flush="off") as sender:
        if not outage:
            feed(sender)
        assert sender.drain(DRAIN_SECONDS)
        return sender.counters().rows_dropped


def rows(table: str, values: list[Any]) -> Feed:
    return lambda sender: [
        sender.row(table, columns={"x": value}, at=Micros(START + n))
        for n, value in enumerate(values)
    ]


@pytest.mark.parametrize(("outage", "flushes"), [(False, False), (False, True), (True, False)])
def test_each_value_gets_its_columns_type(
    server: ServerProcess, table: str, tmp_path: Path, outage: bool, flushes: bool
) -> None:
    create(server, table, ", ".join(f"c{n} {one[0]}" for n, one in enumerate(MIXTURES)))

    def feed(sender: Sender) -> None:
        for row in range(5):
            columns = {f"c{n}": one[1][row] for n, one in enumerate(MIXTURES)}
            at = Nanos((START + row) * 1000) if row % 2 else Micros(START + row)
            sender.row(table, columns=columns, at=at)
            if flushes:
                sender.flush()

    assert send(server, tmp_path, outage, feed) == 0
    server.assert_count(table, 5)
    for n, (column, _, shown) in enumerate(MIXTURES):
        assert read(server, table, f"c{n}") == shown, column


def test_mixed_rows_share_frames_and_a_refusal_leaves_no_trace(
    server: ServerProcess, table: str
) -> None:
    create(server, table, "x DOUBLE")
    with open_sender(server, auto_flush="off") as sender:
        rows(table, [1, 1.5] * 50)(sender)
        for unfit in (2**53 + 1, Decimal("0.1"), "x", [1.0]):
            with pytest.raises(DataError, match=r"VALUE_INVALID.*column 'x'"):
                rows(table, [unfit])(sender)
        rows(table, [2])(sender)
        assert sender.flush() == 1
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 101)


def test_a_symbol_is_converted_like_any_text(server: ServerProcess, table: str) -> None:
    create(server, table, "x INT")
    with open_sender(server) as sender:
        sender.row(table, symbols={"x": "5"}, at=Micros(START))
    server.assert_rows(table, "x", [[5]])


def test_a_mixed_key_must_be_given_and_the_last_row_wins(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    create(server, table, "k SHORT, x DOUBLE", "WAL DEDUP UPSERT KEYS(timestamp, k)")

    def feed(sender: Sender) -> None:
        for key, value in ((0, 1), (0.0, 2.5), (0, 3)):
            sender.row(table, columns={"k": key, "x": value}, at=Micros(START))

    send(server, tmp_path, True, feed)
    server.assert_rows(table, "x", [[3]])
    with open_sender(server) as sender:
        feed(sender)
        with pytest.raises(TableError, match="lack 'k'"):
            rows(table, [4])(sender)


def test_a_new_column_has_the_type_of_its_first_value(server: ServerProcess, table: str) -> None:
    with open_sender(server, auto_flush="off") as sender:
        rows(table, [20, 21.0])(sender)
        with pytest.raises(DataError, match=r"TYPE_CONFLICT.*20\.5.*create the column"):
            rows(table, [20.5])(sender)
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 2)
    assert (column_type(server, table), read(server, table)) == ("LONG", [20, 21])


@pytest.mark.parametrize(
    ("values", "shown"),
    [
        ([20, 20.5, 21], [20, 20.5, 21]),
        ([Decimal("1.5"), Decimal("2.25"), 3], ["1.5", "3.0"]),
        ([1, "x", "2"], [1, 2]),
    ],
    ids=str,
)
def test_the_server_never_forces_a_value_into_a_column_that_it_has_just_added(
    server: ServerProcess, table: str, tmp_path: Path, values: list[Any], shown: list[Any]
) -> None:
    assert send(server, tmp_path, True, rows(table, values)) == len(values) - len(shown)
    server.assert_count(table, len(shown))
    assert read(server, table) == shown


def test_row_and_write_take_the_same_objects(server: ServerProcess, table: str) -> None:
    values = {
        "na": pd.NA,
        "nat": np.datetime64("NaT", "us"),
        "minute": np.datetime64("2026-01-05T09:30"),
        "nanos": np.datetime64(1, "ns"),
        "ip": ipaddress.IPv4Address("10.0.0.1"),
        "arrow": pa.scalar(7),
        "flag": np.True_,
        "prices": [Decimal("1.5"), pd.NA],
        "book": [np.array([1.0]), np.array([2.0])],
        "unmasked": np.ma.array([1.0]),
    }
    frame = pd.DataFrame({name: pd.Series([value], dtype=object) for name, value in values.items()})
    with open_sender(server) as sender:
        sender.row(table, symbols={"s": pd.NA}, columns=values, at=np.datetime64(START, "us"))
        sender.write(frame.assign(ts=START), table=f"{table}_2", timestamp="ts")
        assert sender.drain(DRAIN_SECONDS)
    found = []
    for name in (table, f"{table}_2"):
        server.assert_count(name, 1)
        columns = server.sql(f"SELECT \"column\", type FROM table_columns('{name}')")
        found.append((columns, server.sql(f"SELECT * FROM {name}")))
    assert found[0] == found[1]
    assert ["ip", "IPv4"] in found[0][0]


def record(table: str, server: ServerProcess, **types: tuple[str, str]) -> None:
    """Records Spark types, as the sink does for a table that it creates."""
    server.sql(
        "CREATE TABLE IF NOT EXISTS questdb_sf_types (table_key TIMESTAMP, table_id INT, table_directory VARCHAR,"
        " table_name SYMBOL, column_name SYMBOL, column_type SYMBOL, spark_type SYMBOL, ntz_zone SYMBOL)"
        " TIMESTAMP(table_key) PARTITION BY HOUR WAL DEDUP UPSERT KEYS(table_key, column_name)"
    )
    [[number, directory]] = server.sql(
        f"SELECT id, directoryName FROM tables() WHERE table_name = '{table}'"
    )
    for name, (stored, spark) in types.items():
        zone = "America/New_York" if "NTZ" in spark else "UTC"
        server.sql(
            f"INSERT INTO questdb_sf_types VALUES ({number * 3_600_000_000}, {number}, '{directory}', '{table}',"
            f" '{name}', '{stored}', '{spark}', '{zone}')"
        )
    server.await_applied("questdb_sf_types")


def letters(directory: Path, table: str, *given: dict[str, Any]) -> None:
    lines = [
        json.dumps({"table": table, "row_number": n, "timestamp": "timestamp", "row": row})
        for n, row in enumerate(given)
    ]
    directory.mkdir(exist_ok=True)
    (directory / "rows-1.jsonl").write_text("\n".join(lines))


def test_recorded_lengths_and_dates_hold_on_every_way(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    create(server, table, "c SYMBOL, v VARCHAR, d TIMESTAMP, t TIMESTAMP")
    record(
        table,
        server,
        c=("TEXT", "CHAR(3)"),
        v=("TEXT", "VARCHAR(2)"),
        d=("TIMESTAMP", "DATE"),
        t=("TIMESTAMP", "TIMESTAMP_NTZ"),
    )
    good = {"c": "a", "v": "bc ", "d": date(2024, 1, 1), "t": datetime(2024, 1, 1)}
    bad = [good | {"v": "bcd"}, good | {"d": datetime(2024, 1, 1, 9)}, good | {"d": START + 1}]
    ways: list[Callable[[Sender, dict[str, Any]], object]] = [
        lambda sender, row: sender.row(table, columns=row, at=Micros(START)),
        lambda sender, row: sender.write(
            pa.Table.from_pylist([row | {"ts": START}]), table=table, timestamp="ts"
        ),
    ]
    with open_sender(server) as sender:
        for way in ways:
            way(sender, good)
            for row in bad:
                with pytest.raises(DataError, match=r"VARCHAR\(2\)|as a DATE"):
                    way(sender, row)
    dropped = send(
        server, tmp_path, True, lambda sender: [ways[0](sender, row) for row in [good, *bad]]
    )
    assert dropped == len(bad)
    line = {"c": "a", "v": "bc ", "d": DAY, "t": DAY, "timestamp": DAY}
    letters(tmp_path / ".rejected", table, line, line | {"d": START + 1})
    outcomes = dead_letters.replay(tmp_path, server.addr)
    assert sum(one.sent for one in outcomes) == 1
    assert sum(len(one.left) for one in outcomes) == 3  # a row and two frames
    server.assert_rows(table, "c, v, d, t", [["a  ", "bc", DAY, DAY]] * 4)


NOON = "2024-01-01T12:00:00.000000Z"
UNRECORDED = {"c": "a", "v": "bcd", "d": datetime(2024, 1, 1, 12)}
"""The record of :func:`create_recorded` would pad the first value, and refuse the others."""
AS_GIVEN = ["a", "bcd", NOON]
WIDE = 2**40


def create_recorded(server: ServerProcess, table: str) -> None:
    create(server, table, "c SYMBOL, v VARCHAR, d TIMESTAMP, x INT")
    record(table, server, c=("TEXT", "CHAR(3)"), v=("TEXT", "VARCHAR(2)"), d=("TIMESTAMP", "DATE"))


def leave(store: Path, table: str, keys: str, *given: dict[str, Any]) -> None:
    """Leaves rows in the slot ``default``."""
    away = f"ws::addr=127.0.0.1:{free_port()};initial_connect_retry=async;close_flush_timeout_millis=0;"
    with Sender(f"{away}sf_dir={store};target_id=one;ntz_zone=UTC;{keys}") as sender:
        for row in given:
            sender.row(table, columns=row, at=Micros(START))


def test_only_a_sender_that_applies_the_record_pads(server: ServerProcess, table: str) -> None:
    create_recorded(server, table)
    with open_sender(server, record_types="off") as sender:
        sender.row(table, columns=UNRECORDED, at=Micros(START))
        sender.write(
            pa.Table.from_pylist([UNRECORDED | {"ts": START}]), table=table, timestamp="ts"
        )
        assert sender.drain(DRAIN_SECONDS)
    with open_sender(server) as sender:
        for n, text in enumerate(["abc", "a", "b"], 1):
            sender.row(table, columns={"c": text}, at=Micros(START + n))
        assert sender.drain(DRAIN_SECONDS)
    padded = [[text, None, None] for text in ("abc", "a  ", "b  ")]
    server.assert_rows(table, "c, v, d", [AS_GIVEN, AS_GIVEN, *padded])


@pytest.mark.parametrize("off_at", ["writer", "sender"])
@pytest.mark.parametrize("way", ["restart", "adoption", "drain"])
def test_the_rows_of_a_slot_can_ignore_the_record(
    server: ServerProcess, table: str, tmp_path: Path, way: str, off_at: str
) -> None:
    create_recorded(server, table)
    off = {off_at: "record_types=off;"}
    leave(tmp_path, table, off.get("writer", ""), UNRECORDED)
    conf = f"ws::addr={server.addr};target_id=one;{off.get('sender', '')}"
    if way == "drain":
        assert slot_commands.drain(tmp_path / "default", conf) == 0
    else:
        own = "sender_id=other;drain_orphans=all;" if way == "adoption" else ""
        with Sender(f"{conf}sf_dir={tmp_path};{own}"):
            server.await_count(table, 1)
    server.assert_rows(table, "c, v, d", [AS_GIVEN])


def test_an_empty_slot_forgets_that_it_ignored_the_record(
    server: ServerProcess, table: str, tmp_path: Path, capfd: Any
) -> None:
    create_recorded(server, table)
    leave(tmp_path, table, "record_types=off;", {"c": "a"})
    for n, text in enumerate("bc", 1):
        with open_sender(server, tmp_path, target_id="one") as sender:
            sender.row(table, columns={"c": text}, at=Micros(START + n))
            assert sender.drain(DRAIN_SECONDS)
    server.assert_rows(table, "c", [["a"], ["b"], ["c  "]])
    assert (
        sum("record_types=off" in line for line in logged(capfd.readouterr().err, "OPTION_IGNORED"))
        == 1
    )


def test_each_letter_is_replayed_as_its_write_or_the_operator_chose(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    create_recorded(server, table)
    # No x fits an INT, so each row becomes the letter of a frame.
    for keys, given in (
        ("record_types=off;", [UNRECORDED | {"x": WIDE + 1}]),
        ("", [{"c": "b", "x": WIDE + 2}]),
        ("", [UNRECORDED | {"x": WIDE + 3}]),
    ):
        leave(tmp_path, table, keys, *given)
        assert send(server, tmp_path, False, lambda sender: None) == 1
    row = {"c": "a", "v": "bcd", "d": NOON, "timestamp": DAY}
    head = {"table": table, "timestamp": "timestamp"}
    lines = [
        head | {"row_number": 1, "session_zone": None, "row": row | {"x": WIDE + 4}},
        head | {"row_number": 2, "row": row | {"x": WIDE + 5}},
    ]
    (tmp_path / ".rejected/rows-1.jsonl").write_text("\n".join(map(json.dumps, lines)))
    server.sql(f"ALTER TABLE {table} ALTER COLUMN x TYPE LONG")
    server.await_applied(table)

    def replay(keys: str) -> list[list[Any]]:
        dead_letters.replay(tmp_path, f"ws::addr={server.addr};{keys}")
        server.settle(table)
        return server.sql(f"SELECT x, c, v, d FROM {table} ORDER BY x")

    padded = [WIDE + 2, "b  ", None, None]
    assert replay("") == [[WIDE + 1, *AS_GIVEN], padded, [WIDE + 4, *AS_GIVEN]]
    later = [[x, *AS_GIVEN] for x in (WIDE + 3, WIDE + 4, WIDE + 5)]
    assert replay("record_types=off;") == [[WIDE + 1, *AS_GIVEN], padded, *later]


@pytest.mark.parametrize("outage", [False, True])
def test_rows_that_a_ttl_discards_are_counted(
    server: ServerProcess, table: str, tmp_path: Path, outage: bool, capfd: Any
) -> None:
    create(server, table, "x LONG", "TTL 7 DAYS WAL")
    # The oldest partition that stays has a row beyond the seven days.
    times = [START + hours * 3_600_000_000 for hours in range(0, 30 * 24, 12)]

    def feed(sender: Sender) -> None:
        sender.write(pa.table({"x": times, "ts": times}), table=table, timestamp="ts")
        sender.row(table, columns={"x": 1}, at=Micros(START))

    assert send(server, tmp_path, outage, feed) == 45
    server.assert_count(table, 16)
    assert f"table '{table}'" in "".join(logged(capfd.readouterr().err, "ROWS_EXPIRED"))


@pytest.mark.parametrize("outage", [False, True])
def test_a_ttl_also_judges_a_column_with_the_name_of_the_timestamp(
    server: ServerProcess, table: str, tmp_path: Path, outage: bool
) -> None:
    create(server, table, "x LONG, seen TIMESTAMP", "TTL 7 DAYS WAL")

    def feed(sender: Sender) -> None:
        for day, seen in ((30, None), (29, Micros(0)), (0, None)):
            columns = {"seen": seen, "timestamp": Micros(START + day * 86_400_000_000)}
            sender.row(table, columns=columns, at=SERVER_TIMESTAMP)

    assert send(server, tmp_path, outage, feed) == 1
    server.assert_count(table, 2)


def test_letters_stay_until_the_ttl_keeps_them(
    server: ServerProcess, table: str, tmp_path: Path
) -> None:
    create(server, table, "x BYTE", "TTL 7 DAYS WAL")
    now = datetime.now(timezone.utc)
    old = now - timedelta(30)
    send(server, tmp_path, True, lambda sender: sender.row(table, columns={"x": 300}, at=old))
    server.sql(f"ALTER TABLE {table} ALTER COLUMN x TYPE LONG")
    server.await_applied(table)
    given = ({"x": 1, "timestamp": time.isoformat()} for time in (old, now))
    letters(tmp_path / ".rejected", table, *given)
    outcomes = dead_letters.replay(tmp_path, server.addr)
    assert [(one.sent, ["TTL" in why for why in one.left]) for one in outcomes] == [
        (1, [True]),
        (0, [True]),
    ]
    server.sql(f"ALTER TABLE {table} SET TTL 90 DAYS")
    server.await_applied(table)
    assert [(one.sent, one.left) for one in dead_letters.replay(tmp_path, server.addr)] == [
        (1, []),
        (1, []),
    ]
    server.assert_count(table, 3)
