"""Python's own values, in every ordered pair, through a column of objects.

A library that infers a column's type from its first value changes the second, so the order matters. Each value states
what it means, and the judge compares that with the stored cell in Python's exact numbers. A pair of one ``family``
must be stored. Any other pair may be refused, by the column's name.
"""

from __future__ import annotations

import itertools
import math
import random
import uuid
from collections.abc import Callable, Sequence
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import Any, NamedTuple
from zoneinfo import ZoneInfo

import numpy as np
import pandas as pd
import polars as pl

from integration.proofs.fit.findings import Findings
from questdb_sf import DataError, Nanos, Sender
from tests.harness.database import QuestDb
from tests.harness.sending import DRAIN_SECONDS


class Value(NamedTuple):
    """An object, and the cell that keeps it: a kind and a value, or None for a null."""

    given: Any
    meaning: tuple[str, Any] | None
    family: str | None = None


_NEVER = ("nothing", None)
_DAY = 1_767_225_600 * 10**9
_HOUR = 3_600 * 10**9
_KEY = "f1e2d3c4-b5a6-4788-8899-aabbccddeeff"
_NULLS = (None, math.nan, pd.NaT, pd.NA, np.datetime64("NaT", "us"))
_TIMES = (
    (date(2026, 1, 1), _DAY),
    (datetime(2026, 1, 1, 5, 0, 0, 7), _DAY + 5 * _HOUR + 7_000),
    (datetime(2026, 1, 1, tzinfo=ZoneInfo("Asia/Tokyo")), _DAY - 9 * _HOUR),
    (pd.Timestamp("2026-01-01T00:00:00.000000001"), _DAY + 1),
    (pd.Timestamp("2026-01-01T00:00:00.000000002-05:00"), _DAY + 5 * _HOUR + 2),
    (pd.Timestamp("1969-12-31T23:59:59.999999999"), -1),
    (np.datetime64("2026-01-01T00:00:00.000000003"), _DAY + 3),
    (np.datetime64("2026-01-01T01", "h"), _DAY + _HOUR),
    (np.datetime64("2026-01"), _DAY),
    (Nanos(_DAY + 4), _DAY + 4),
)
_DECIMALS = ("1.5", "-0.001", "1E+3", "12345678901234567890123456789012.345678901")
VALUES = [
    *(Value(one, None, "null") for one in _NULLS),
    *(Value(one, ("time", nanos), "time") for one, nanos in _TIMES),
    Value(datetime(9999, 12, 31), ("time", 253_402_214_400 * 10**9)),
    Value(pd.Timestamp(np.datetime64(4 * 10**11, "s")), ("time", 4 * 10**20)),
    *(
        Value(one, ("number", int(one)), "integer")
        for one in (2000, 2**53 + 1, np.int8(-3), np.uint64(2**24 + 1))
    ),
    *(Value(one, ("number", one)) for one in (2**63, -(2**63), 2**70 + 1)),
    *(
        Value(one, ("number", float(one)), "float")
        for one in (0.1, 1e300, np.float32(0.1), np.float16(0.5))
    ),
    *(Value(Decimal(text), ("number", Decimal(text)), "decimal") for text in _DECIMALS),
    Value(True, ("boolean", True)),
    Value("ü", ("text", "ü"), "text"),
    Value(b"\x00\xff", ("binary", "AP8="), "binary"),
    Value(uuid.UUID(_KEY), ("uuid", _KEY)),
    Value([0.1, 2], ("array", [0.1, 2]), "array"),
    Value(np.array([3], "int8"), ("array", [3]), "array"),
    *(
        Value(one, _NEVER)
        for one in (
            *(math.inf, Decimal("Infinity"), Decimal("0." + "1" * 80), "\ud800", timedelta(1)),
            *(
                [2**53 + 1],
                [True],
                {1, 2},
                np.ma.array([1.0, 2.0], mask=[True, False]),
                np.datetime64(1, "ps"),
            ),
        )
    ),
]


class _Subclass(pd.DataFrame):
    """As the frames of GeoPandas."""


def _series(values: list[Any]) -> Any:
    return pd.Series(np.fromiter(values, object), dtype=object)


WAYS: dict[str, Callable[[str, list[Any], list[int]], Any]] = {
    "pandas": lambda name, values, ts: pd.DataFrame({name: _series(values), "ts": ts}),
    "index": lambda name, values, ts: pd.DataFrame(
        {"ts": ts}, pd.Index(_series(values), object, name=name)
    ),
    "subclass": lambda name, values, ts: _Subclass({"ts": ts, name: _series(values)}),
    "polars": lambda name, values, ts: pl.DataFrame(
        {name: pl.Series(values, dtype=pl.Object), "ts": ts}
    ),
}
Case = tuple[str, Value, Value]

# By the start of a column's type: the kind of its cells, their SQL, and how to read that.
_READERS: dict[str | tuple[str, ...], tuple[str, str, Callable[[Any], Any]]] = {
    "TIMESTAMP_NS": ("time", "{}::long", int),
    "TIMESTAMP": ("time", "{}::long", lambda micros: 1_000 * micros),
    "DOUBLE[": ("array", "{}", list),
    ("DOUBLE", "FLOAT"): ("number", "{}::double", float),
    ("INT", "LONG", "DECIMAL"): ("number", "{}", Decimal),
    "BOOLEAN": ("boolean", "{}", bool),
    "VARCHAR": ("text", "{}", str),
    "BINARY": ("binary", "base64({}, 100)", str),
    "UUID": ("uuid", "{}", str),
}
_CASES_PER_TABLE = 40
_START = _DAY // 1_000


def plan(seed: int, cases: int | None = None) -> list[Case]:
    """So many cases; by default each pair in a pandas column, and in one of the other ways."""
    chance = random.Random(seed)
    first, *others = WAYS
    every = [
        (way, *pair)
        for pair in itertools.product(VALUES, VALUES)
        for way in (first, chance.choice(others))
    ]
    return chance.sample(every, min(cases or len(every), len(every)))


def run(server: QuestDb, cases: Sequence[Case], findings: Findings) -> None:
    """Writes each case into a new column, and enters it in the findings."""
    for start in range(0, len(cases), _CASES_PER_TABLE):
        table = f"fit_objects_{start}"
        columns = {f"c{n}": case for n, case in enumerate(cases[start : start + _CASES_PER_TABLE])}
        server.sql(f"CREATE TABLE {table} (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
        refusals = {}
        with Sender(addr=server.addr, nulls_boolean="zero", ntz_zone="UTC") as sender:
            for n, (name, (way, *pair)) in enumerate(columns.items()):
                data = WAYS[way](
                    name, [one.given for one in pair], [_START + 2 * n, _START + 2 * n + 1]
                )
                try:
                    sender.write(data, table=table, timestamp="ts")
                except DataError as error:
                    refusals[name] = str(error)
            sender.drain(DRAIN_SECONDS)
        rows = _read(server, table)
        for n, (name, case) in enumerate(columns.items()):
            cells = [rows[at].get(name) for at in (2 * n, 2 * n + 1) if at in rows]
            _judge(findings, name, case, cells, refusals.get(name))
        server.sql(f"DROP TABLE {table}")


def _read(server: QuestDb, table: str) -> dict[int, dict[str, Any]]:
    """The cells that are not null, by the number of their row."""
    server.await_applied(table)
    readers = {
        name: next(reader for start, reader in _READERS.items() if kind.startswith(start))
        for name, kind in server.sql(f"SELECT \"column\", type FROM table_columns('{table}')")
    }
    selected = ", ".join(sql.format(name) for name, (_, sql, _) in readers.items())
    return {
        row[0] - _START: {
            name: (kind, read(cell))
            for (name, (kind, _, read)), cell in zip(readers.items(), row, strict=True)
            if cell is not None
        }
        for row in server.sql(f"SELECT {selected} FROM {table}")
    }


def _judge(findings: Findings, name: str, case: Case, cells: list[Any], said: str | None) -> None:
    way, *pair = case
    what = ascii([one.given for one in pair])
    findings.cases.add((what, way, "objects"))
    findings.rows += len(pair)
    families = {one.family for one in pair} - {"null"}
    if cells and (said or cells != [one.meaning for one in pair]):
        findings.faults["altered"].append(f"{what} ({way}): stored {cells}")
    elif not cells and f"'{name}'" not in (said or ""):
        findings.faults["stranded"].append(f"{what} ({way}): not refused by name; {said!r:.300}")
    elif said and len(families) < 2 and None not in families:
        findings.faults["differing"].append(f"{what} ({way}): {said!r:.300}")
