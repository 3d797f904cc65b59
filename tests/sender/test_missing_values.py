"""A Sender invents and erases no value, whether it is connected or in an outage."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from datetime import date, datetime
from pathlib import Path
from typing import Any
from uuid import UUID

import pandas as pd
import pyarrow as pa
import pytest

from questdb_sf import DataError, Micros, QuestDBSfError, Sender, TableError
from tests.harness.ports import free_port
from tests.harness.relay import Relay
from tests.harness.sending import DRAIN_SECONDS, START, open_sender, times
from tests.harness.server import ServerProcess

KEYED = "DEDUP UPSERT KEYS(ts, id)"
Send = Callable[..., int]


def create(server: ServerProcess, table: str, columns: str, keys: str = "", row: str = "") -> None:
    """The row has the ID 0 and the time ``START``."""
    server.sql(
        f"CREATE TABLE {table} (ts TIMESTAMP, id LONG, {columns}) TIMESTAMP(ts) PARTITION BY DAY WAL {keys}"
    )
    if row:
        server.sql(f"INSERT INTO {table} VALUES ({START}, 0, {row})")


@pytest.fixture(params=["connected", "outage"])
def send(request: Any, server: ServerProcess, table: str, tmp_path: Path) -> Send:
    """Gives rows to a new sender, each at ``START`` plus its ``at``. Returns how many were rejected."""

    def run(*rows: dict[str, Any], **keys: Any) -> int:
        raised = 0
        addr = server.addr if request.param == "connected" else f"127.0.0.1:{free_port()}"
        retry: Any = "off" if request.param == "connected" else "async"
        with Sender(
            f"ws::addr={addr};target_id=one;auto_flush=off;close_flush_timeout_millis=0;",
            sf_dir=tmp_path,
            initial_connect_retry=retry,
            **keys,
        ) as sender:
            for row in map(dict, rows):
                try:
                    sender.row(table, at=Micros(START + row.pop("at", 0)), columns=row)
                except (DataError, TableError):
                    raised += 1
            assert raised == 0 or request.param == "connected"
            if request.param == "connected":
                assert sender.drain(DRAIN_SECONDS) and sender.counters().rows_dropped == 0
                return raised
        with open_sender(server, tmp_path, target_id="one") as sender:
            assert sender.drain(DRAIN_SECONDS)
            return sender.counters().rows_dropped

    return run


def test_an_upsert_erases_only_on_request(server: ServerProcess, table: str, send: Send) -> None:
    create(server, table, "note VARCHAR, unused DOUBLE[]", KEYED, "'kept', NULL")
    assert send({"id": 1, "at": 1}, {"id": 0}, {"id": 2, "at": -1}) == 1
    server.assert_rows(table, "id, note", [[2, None], [0, "kept"], [1, None]])
    assert send({"id": 0, "note": "again"}, {"id": 0, "note": None}) == 0
    server.assert_rows(table, "note", [[None]] * 3)
    assert send({"id": 0, "note": "again"}) == send({"id": 0}, allow=["COLUMNS_OMITTED"]) == 0
    server.assert_rows(table, "note", [[None]] * 3)


@pytest.mark.parametrize(
    ("kind", "ids"),
    [
        ("LONG", [1, 2]),
        ("SYMBOL", ["a", "b"]),
        ("UUID", [UUID(int=1), UUID(int=2)]),
        ("TIMESTAMP", [Micros(1), Micros(2)]),
    ],
)
def test_rows_with_an_optional_field_can_be_sent_again(
    server: ServerProcess, table: str, send: Send, kind: str, ids: list[Any]
) -> None:
    server.sql(
        f"CREATE TABLE {table} (ts TIMESTAMP, id {kind}, note VARCHAR) TIMESTAMP(ts) PARTITION BY DAY WAL {KEYED}"
    )
    rows = [
        {"at": at, "id": key, **({"note": "kept"} if n == at % 2 else {})}
        for at in range(3)
        for n, key in enumerate(ids)
    ]
    assert send(*rows) == send(*rows) == 0
    assert send({"at": 1, "id": ids[1]}) == 1
    assert server.sql(f"SELECT count(), count(note) FROM {table}") == [[6, 3]]


@pytest.mark.parametrize("order", [1, -1])
def test_keys_are_compared_across_pages(server: ServerProcess, table: str, order: int) -> None:
    """One timestamp has more values than a page, and the others are nanoseconds apart."""
    count = 60_000
    at = [START * 1000 + 300 * min(n // 3, 13_000) for n in range(count)]
    rows = pd.DataFrame({"ts": pd.to_datetime(at, utc=True), "id": range(count), "note": "kept"})
    lacking = rows.drop(columns="note")
    with open_sender(server) as sender:
        sender.write(rows[::2], table=table, timestamp="ts", create_table=True, dedup_keys=["id"])
        sender.write(lacking[1::2][::order], table=table, timestamp="ts")
        for n in (0, 16_380, 16_384, 22_616, 38_998, 39_000, count - 2):
            with pytest.raises(DataError, match="COLUMNS_OMITTED"):
                sender.write(lacking[n : n + 1], table=table, timestamp="ts")
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, count)


def test_a_sender_does_not_erase_its_own_values(server: ServerProcess, table: str) -> None:
    create(server, table, "note VARCHAR", KEYED)
    with open_sender(server, auto_flush="off") as sender:
        for columns in ({"id": 0, "note": "kept", "new": 1}, {"id": 1}, {"id": 1}):
            sender.row(table, columns=columns, at=Micros(START))
        for given, lacked in (("note", "new"), ("new", "note")):
            with pytest.raises(DataError, match=f"COLUMNS_OMITTED.*'{lacked}'"):
                sender.row(table, columns={"id": 0, given: None}, at=Micros(START))
        sender.row(table, columns={"id": 0, "note": "kept", "new": None}, at=Micros(START))
        sender.row(table, columns={"id": 0, "note": "again"}, at=Micros(START))
        with pytest.raises(DataError, match=r"COLUMNS_OMITTED.*'note'"):
            sender.write(pa.table({"ts": times(1), "id": [0]}), table=table, timestamp="ts")
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 2)
    assert server.sql(f"SELECT note FROM {table} ORDER BY id") == [["again"], [None]]


def test_write_erases_only_with_explicit_nulls(server: ServerProcess, table: str) -> None:
    """The values need not be visible yet."""
    create(server, table, "note VARCHAR", KEYED)
    rows = pd.DataFrame({"ts": times(2).to_pandas(), "id": [0, 1]})
    with open_sender(server) as sender:
        sender.write(rows, table=table, timestamp="ts")
        sender.write(rows.assign(note="kept"), table=table, timestamp="ts")
        with pytest.raises(DataError, match=r"COLUMNS_OMITTED.*'note'"):
            sender.write(rows, table=table, timestamp="ts")
        sender.write(rows[:1].assign(note=None), table=table, timestamp="ts")
        assert sender.drain(DRAIN_SECONDS)
    server.assert_rows(table, "note", [[None], ["kept"]])


def test_a_type_without_null_needs_a_value(server: ServerProcess, table: str, send: Send) -> None:
    create(server, table, "paid BOOLEAN, n SHORT")
    lacking = [{"id": 1, "n": 1}, {"id": 2, "n": 1, "paid": None}, {"id": 3, "paid": True}]
    assert send({"id": 0, "paid": True, "n": 1}, *lacking) == 3
    assert send(*({**row, "at": row["id"]} for row in lacking), nulls_boolean="zero") == 1
    server.assert_rows(table, "id, paid", [[0, True], [1, False], [2, False]])


@pytest.mark.parametrize("stored", ["", "1"])
def test_a_boolean_is_added_only_to_an_empty_table(
    server: ServerProcess, table: str, send: Send, stored: str
) -> None:
    create(server, table, "v LONG", row=stored)
    assert send({"id": 1, "paid": True}) == (1 if stored else 0)
    assert send({"id": 2, "paid": True, "sent": True}, nulls_boolean="zero") == 0
    server.assert_count(table, 2)


@pytest.mark.parametrize("order", [1, -1])
def test_the_rows_of_a_new_table_all_have_its_boolean(
    server: ServerProcess, table: str, send: Send, order: int
) -> None:
    assert send(*[{"id": 0, "paid": True}, {"id": 1}][::order]) > 0
    with suppress(RuntimeError):  # no such table or column
        server.await_applied(table)
        assert server.sql(f"SELECT id FROM {table} WHERE NOT paid") == []


def test_a_null_key_does_not_excuse_an_omitted_one(
    server: ServerProcess, table: str, send: Send
) -> None:
    create(server, table, "v LONG", KEYED)
    assert send({"id": None, "v": 1}) == 0
    assert send({"id": None, "v": 1}, {"v": 2}) > 0
    server.assert_rows(table, "v", [[1]])


def test_row_ids_and_text_are_checked(server: ServerProcess, table: str, send: Send) -> None:
    create(server, table, "v VARCHAR, sf_row_id UUID", "DEDUP UPSERT KEYS(ts, sf_row_id)")
    own = "00000000-0000-0000-0000-000000000007"
    assert send({"v": "a", "sf_row_id": None}, {"v": 1, "sf_row_id": own}) == 2
    assert send({"v": "b", "sf_row_id": None}, allow="NULL_DEDUP_KEY") == 0
    server.assert_rows(table, "v", [["b"]])


def test_a_column_that_someone_else_adds_stops_only_the_next_sender(
    server: ServerProcess, table: str
) -> None:
    """The first row waits for the server, so the send loop checks it, but no later ones."""
    create(server, table, "sent BOOLEAN", KEYED)
    with Relay(server) as relay, Sender(addr=relay.addr, initial_connect_retry="async") as sender:
        for n in range(3):
            sender.row(table, columns={"id": n, "sent": True}, at=Micros(START))
            if n == 0:
                relay.open()
            assert sender.drain(DRAIN_SECONDS)
            if n == 1:
                server.sql(f"ALTER TABLE {table} ADD COLUMN paid BOOLEAN")
                server.await_applied(table)
                with pytest.raises(DataError):  # which makes it look the table up
                    sender.row(table, columns={"id": "x", "sent": True}, at=Micros(START))
    server.assert_count(table, 3)
    with open_sender(server) as sender, pytest.raises(TableError, match="nulls_boolean=zero"):
        sender.row(table, columns={"id": 3, "sent": True}, at=Micros(START))


def test_zero_for_null_covers_a_column_of_only_nulls(server: ServerProcess, table: str) -> None:
    create(server, table, "n SHORT")
    rows = pa.table({"ts": times(1), "id": [1], "n": [None]})
    with open_sender(server) as sender:
        with pytest.raises(TableError, match=r"'n' .* is SHORT"):
            sender.write(rows, table=table, timestamp="ts")
        sender.write(rows, table=table, timestamp="ts", zero_for_null=["n"])
    server.assert_rows(table, "n", [[0]])


def test_a_small_timestamp_needs_its_unit(server: ServerProcess, table: str) -> None:
    rows = pa.table({"ts": [START, 86_400], "v": [1, 2]})
    with open_sender(server) as sender:
        with pytest.raises(QuestDBSfError, match=r"row 1.*86400 would be 1970.*timestamp_unit"):
            sender.write(rows, table=table, timestamp="ts")
        sender.write(rows, table=table, timestamp="ts", timestamp_unit="us")
        with pytest.raises(DataError, match="would be 1972"):
            sender.write(pa.table({"ts": [7 * 10**13]}), table=table, timestamp="ts")
    server.assert_count(table, 2)


def test_a_small_number_in_an_ordinary_column_needs_its_unit(
    server: ServerProcess, table: str
) -> None:
    create(server, table, "born TIMESTAMP")
    rows = pa.table({"ts": times(1), "born": [-157_766_400]})
    with open_sender(server) as sender:
        with pytest.raises(DataError, match=r"'born'.*would be 1969"):
            sender.row(table, columns={"born": -157_766_400}, at=Micros(START))
        for types in ({}, {"born": "TIMESTAMP"}):
            with pytest.raises(DataError, match=r"'born'.*would be 1969"):
                sender.write(rows, table=table, timestamp="ts", types=types)
        sender.write(rows, table=table, timestamp="ts", timestamp_unit={"born": "s"})
    server.assert_rows(table, "born", [["1965-01-01T00:00:00.000000Z"]])


@pytest.mark.parametrize("way", ["row", "write", "create_table", "added"])
def test_new_columns_of_dates_are_recorded(server: ServerProcess, table: str, way: str) -> None:
    day, noon = date(2026, 1, 5), datetime(2026, 1, 5, 12)
    if way == "added":
        create(server, table, "old TIMESTAMP")
    rows = [{"day": day, "mixed": day}, {"day": day, "mixed": noon}]
    with open_sender(server, auto_flush="off") as sender:
        if way in ("row", "added"):
            for row in rows:
                sender.row(table, columns=row | {"old": day} if way == "added" else row, at=noon)
        else:
            frame = pd.DataFrame(rows, dtype=object).assign(ts=noon)
            sender.write(frame, table=table, timestamp="ts", create_table=way == "create_table")
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, 2)
    server.await_applied("questdb_sf_types")
    recorded = f"SELECT column_name, spark_type FROM questdb_sf_types WHERE table_name = '{table}'"
    assert server.sql(recorded) == [["day", "DATE"]]
