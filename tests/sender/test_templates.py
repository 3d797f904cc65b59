"""A row has the same outcome whether it is packed cell by cell or by a template."""

from __future__ import annotations

import math
import sys
import uuid
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any
from zoneinfo import ZoneInfo

import numpy as np
import pandas as pd
import pytest

from questdb_sf import DataError, ErrorCode, Micros, Nanos, QuestDBSfError, Sender
from questdb_sf.sender import _packer
from tests.harness.sending import DRAIN_SECONDS, START, open_sender
from tests.harness.server import ServerProcess

BERLIN, INDIA = ZoneInfo("Europe/Berlin"), timezone(timedelta(hours=5.5))
NOON = datetime(2024, 7, 1, 12, 0, 1, 2)
USUAL = {
    "s": "a",
    "v": "b",
    "l": 1,
    "d": 0.5,
    "b": True,
    "t": NOON,
    "n": Nanos(1),
    "e": Decimal("1.5"),
    "a": [1.0],
}
OTHERS = [
    *(None, "", "é" * 127 + "x", "é" * 128, "x" * 251, "x" * 252, "\ud800", b"x", {}),
    *(False, 2**63 - 1, 2**63, -(2**63), np.int8(3), math.nan, math.inf, np.float64(0.1)),
    *(
        datetime.min,
        datetime.max,
        NOON.replace(tzinfo=BERLIN),
        NOON.replace(tzinfo=INDIA),
        date(2024, 7, 1),
    ),
    *(pd.NaT, pd.Timestamp(5), Micros(-1), Nanos(2**63), Nanos(1.5)),
    *(Decimal("NaN"), Decimal(2), uuid.UUID(int=1), [0.5] * 40),
]


def add(sender: Sender, table: str, row: dict[str, Any]) -> tuple[type, ErrorCode] | None:
    columns = dict(row)
    try:
        sender.row(table, symbols={"s": columns.pop("s")}, at=columns.pop("at"), columns=columns)
    except QuestDBSfError as error:
        return type(error), error.code
    return None


@pytest.mark.parametrize(("zone", "rows_per_template"), [(BERLIN, 200), (INDIA, 200), (None, 1)])
def test_each_value_in_each_place(
    server: ServerProcess,
    table: str,
    monkeypatch: pytest.MonkeyPatch,
    zone: Any,
    rows_per_template: int,
) -> None:
    usual = USUAL | {"at": NOON.replace(tzinfo=zone)}
    rows = [usual] * 201 + [usual | {name: other} for name in usual for other in OTHERS]
    outcomes = []
    for name, after in ((f"{table}_cells", 10**9), (table, rows_per_template)):
        monkeypatch.setattr(_packer, "ROWS_PER_TEMPLATE", after)
        with Sender(
            f"ws::addr={server.addr};auto_flush=off;ntz_zone=UTC;nulls_boolean=zero;"
        ) as sender:
            errors = [add(sender, name, row | {"id": n}) for n, row in enumerate([*rows, usual])]
            assert (sender._packer.like_last is _packer._decline) == (name != table)
            assert sender.drain(DRAIN_SECONDS)
        server.assert_count(name, errors.count(None))
        outcomes.append((errors, server.sql(f"SELECT * FROM {name} ORDER BY id")))
    assert outcomes[0] == outcomes[1]


def test_a_template_takes_only_its_own_names(server: ServerProcess, table: str) -> None:
    at = Micros(START)
    with open_sender(server) as sender:
        for _ in range(_packer.ROWS_PER_TEMPLATE + 1):
            sender.row(table, columns={"a": "x", "{b}$": "y"}, at=at)
        with pytest.raises(DataError, match="a symbol must be a str"):
            sender.row(table, symbols={"a": 1}, columns={"{b}$": "y"}, at=at)
        sender.row(table, symbols={"a": "x"}, columns={"{b}$": "y"}, at=at)
        for name, columns in (
            (table, {"{b}$": "y", "a": "x"}),
            (f"{table}_2", {"a": "x", "{b}$": "y"}),
        ):
            sender.row(table, columns={"a": "x", "{b}$": "y"}, at=at)
            sender.row(name, columns=columns, at=at)
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(f"{table}_2", 1)
    server.assert_count(table, _packer.ROWS_PER_TEMPLATE + 5)
    assert server.sql(f"SELECT DISTINCT a FROM {table}") == [["x"]]


def test_names_are_checked_in_shapes_that_are_not_remembered(
    server: ServerProcess, table: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(_packer, "_FEW_SHAPES", 0)
    at = Micros(START)
    with open_sender(server) as sender:
        for name in "aAb":
            sender.row(table, columns={name: "x"}, at=at)
        for symbols, columns in (({}, {"a": "x", "A": "y"}), ({"b": "x"}, {"b": "y"})):
            with pytest.raises(DataError, match="twice"):
                sender.row(table, symbols=symbols, columns=columns, at=at)
        sender.row(table, columns={"b": "x" * 10_000, "a": "y"}, at=at)
    server.assert_rows(table, "a, length(b)", [["x", -1], ["x", -1], [None, 1], ["y", 10_000]])


def test_a_row_in_the_middle_of_another_replaces_nothing(server: ServerProcess, table: str) -> None:
    last = _packer.ROWS_PER_TEMPLATE

    def like_a_signal_handler(_: Any, event: str, function: Any) -> None:
        if event == "c_return" and function.__name__ == "pack_into":
            sender.row(table, columns={"x": last + 1}, at=Micros(START))

    with open_sender(server) as sender:
        sys.setprofile(like_a_signal_handler)
        try:
            for x in range(last + 1):
                sender.row(table, columns={"x": x}, at=Micros(START))
        finally:
            sys.setprofile(None)
        assert sender.drain(DRAIN_SECONDS)
    server.assert_count(table, last + 2)
    assert server.sql(f"SELECT count_distinct(x) FROM {table}") == [[last + 2]]


def test_the_first_fault_is_raised_whichever_side_finds_it(server: ServerProcess) -> None:
    with open_sender(server) as sender:
        for columns, code in (
            ({"a?": 1, "b": {}}, "NAME_INVALID"),
            ({"b": {}, "a?": 1}, "TYPE_UNSUPPORTED"),
        ):
            with pytest.raises(DataError, match=code):
                sender.row("faults", columns=columns, at=Micros(START))
        assert sender.flush() == -1
