"""The rows that all contenders write. They are the same in every run."""

from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq

SYMBOLS = ["symbol", "venue"]
COLUMNS = "ts TIMESTAMP, symbol SYMBOL, venue SYMBOL, price DOUBLE, amount DOUBLE, id LONG, account LONG, note VARCHAR"
"""Of :func:`trades`, as QuestDB declares them."""
FEW_SYMBOLS, MANY_SYMBOLS = 100, 75_000
WIDE_COLUMNS = 300
TASKS = 2
DAY = "2024-01-01"
"""All rows are of this day in UTC."""
DAY_MICROS = 86_400_000_000
_START_MICROS = 1_704_067_200_000_000


def _times(numbers: Any) -> pa.Array:
    return pa.array(_START_MICROS + 1000 * numbers, pa.timestamp("us", "UTC"))


def _texts(prefix: str, numbers: Any) -> pa.Array:
    return pc.binary_join_element_wise(prefix, pa.array(numbers).cast(pa.string()), "")


def trades(rows: int, symbols: int = FEW_SYMBOLS, first: int = 0) -> pa.Table:
    """A timestamp, 2 symbols, 2 doubles, 2 longs and a string, in the order of time."""
    random = np.random.default_rng(first)
    numbers = np.arange(first, first + rows)
    return pa.table(
        {
            "ts": _times(numbers),
            "symbol": _texts("SYM-", random.integers(0, symbols, rows)),
            "venue": _texts("venue-", random.integers(0, 8, rows)),
            "price": 1000 * random.random(rows),
            "amount": random.random(rows),
            "id": numbers,
            "account": random.integers(0, 2**40, rows),
            "note": _texts("order ", random.integers(0, 10**9, rows)),
        }
    )


def overlapping(rows: int) -> pa.Table:
    """As :func:`trades`, but the rows of each task span the whole time."""
    return trades(rows).take(np.argsort(np.arange(rows) % TASKS, kind="stable"))


def shuffled(rows: int) -> pa.Table:
    """As :func:`trades`, in a random order."""
    return trades(rows).take(np.random.default_rng(1).permutation(rows))


def whole_day(rows: int, hours_ahead: int = 0) -> pa.Table:
    """As :func:`trades`, spread evenly over the day in a time zone that is so far ahead of UTC."""
    micros = _START_MICROS - hours_ahead * 3_600_000_000 + np.arange(rows) * (DAY_MICROS // rows)
    return trades(rows).set_column(0, "ts", pa.array(micros, pa.timestamp("us", "UTC")))


def wide(rows: int) -> pa.Table:
    """A timestamp, then the other columns of :func:`trades` over and over. Half of their cells are null, at random."""
    random = np.random.default_rng(1)
    narrow = trades(rows + WIDE_COLUMNS).drop_columns("ts")
    columns = {"ts": _times(np.arange(rows))}
    for number in range(WIDE_COLUMNS - 1):
        name = narrow.column_names[number % narrow.num_columns]
        picked = pa.array(np.arange(number, number + rows), mask=random.random(rows) < 0.5)
        columns[f"{name}_{number}"] = narrow[name].take(picked)
    return pa.table(columns)


@dataclass(frozen=True)
class Source:
    """A directory with one Parquet file for each task."""

    directory: Path
    rows: int
    symbols: list[str]

    @classmethod
    def of(cls, table: pa.Table, directory: Path, tasks: int = TASKS) -> Source:
        """Writes the files."""
        directory.mkdir(parents=True)
        share = -(-table.num_rows // tasks)
        for task in range(tasks):
            pq.write_table(table.slice(task * share, share), directory / f"{task}.parquet")
        symbols = [name for name in table.column_names if name.split("_")[0] in SYMBOLS]
        return cls(directory, table.num_rows, symbols)
