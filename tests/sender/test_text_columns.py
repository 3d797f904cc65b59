"""A Sender rejects numbers that a column would store as text, and shows no unsafe statement."""

from __future__ import annotations

import math
import re
from typing import Any

import pyarrow as pa
import pytest

from questdb_sf import DataError, Micros, TableError
from tests.harness.sending import DRAIN_SECONDS, open_sender, times
from tests.harness.server import ServerProcess

TIMED = "ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"


@pytest.mark.parametrize("way", ["row", "row after text", "write"])
def test_numbers_for_a_text_column_are_rejected(
    server: ServerProcess, table: str, way: str
) -> None:
    server.sql(f"CREATE TABLE {table} (v VARCHAR, asked VARCHAR, unset SYMBOL, {TIMED}")

    def send(value: Any) -> None:
        if way == "write":
            unset = pa.array([None, math.nan], pa.float64())
            rows = pa.table({"ts": times(2), "v": [None, value], "asked": [1, 2], "unset": unset})
            sender.write(rows, table=table, timestamp="ts", types={"asked": "VARCHAR"})
        else:
            sender.row(table, columns={"v": value, "unset": math.nan}, at=Micros(1))

    with open_sender(server) as sender:
        if way == "row after text":
            send("9.5")
        with pytest.raises(TableError, match=r"'v' .* is VARCHAR") as caught:
            send(10.25)
        send("9.5")
        assert sender.drain(DRAIN_SECONDS)
        server.sql(re.findall(r"ALTER TABLE .*? TYPE \w+", str(caught.value))[0])
        server.await_applied(table)
        send(10.25)
        assert sender.drain(DRAIN_SECONDS)
    server.await_applied(table)
    assert server.sql(f"SELECT max(v) FROM {table}") == [[10.25]]


def test_a_new_column_that_begins_with_text_takes_no_number(
    server: ServerProcess, table: str
) -> None:
    with open_sender(server, auto_flush="off") as sender:
        sender.row(table, columns={"v": "n/a"}, at=Micros(1))
        with pytest.raises(DataError, match=r"TYPE_CONFLICT.*text"):
            sender.row(table, columns={"v": 1}, at=Micros(2))


def test_a_key_is_not_converted_with_a_loss(server: ServerProcess, table: str) -> None:
    server.sql(f"CREATE TABLE {table} (v LONG, {TIMED} DEDUP UPSERT KEYS(ts, v)")
    with open_sender(server) as sender, pytest.raises(DataError) as caught:
        sender.row(table, columns={"v": 21.5}, at=Micros(1))
    assert "deduplication key" in str(caught.value) and "ALTER" not in str(caught.value)
