"""The columns and rows of the proof's tables, and their copy in Parquet, which pyarrow writes."""

from __future__ import annotations

import math
import random
from collections.abc import Mapping, Sequence
from datetime import date, datetime, timedelta
from decimal import Decimal
from itertools import cycle
from pathlib import Path
from typing import Any

import pyarrow as pa
import pyarrow.parquet as pq

from tests.harness import predicates
from tests.harness.predicates import Column

Row = dict[str, Any]
Columns = Mapping[str, Column]

DAY_ROWS = 24
ROWS = 5 * DAY_ROWS
HOUR_MICROS = 3_600_000_000
_FIRST = datetime(2024, 3, 8)
"""New York's clocks go forward on the third day."""
_WALL_CLOCKS = [_FIRST + timedelta(hours=n // 2 * 2) for n in range(ROWS)]
"""Two rows share each time."""
_MICROS = [(time - datetime(1970, 1, 1)) // timedelta(microseconds=1) for time in _WALL_CLOCKS]

KEYS = {
    "n": Column("INT", "INT", range(ROWS)),
    "ts": Column("TIMESTAMP", "TIMESTAMP", _MICROS, [-1, 0]),
}
UNORDERED = {
    "long256": Column("LONG256", "STRING", [None, "0x01" + "00" * 30 + "02", "0x" + "ff" * 32]),
    "bytes": Column("BINARY", "BINARY", [None, b"\0", b"bytes"]),
    "doubles": Column("DOUBLE[]", "ARRAY<DOUBLE>", [None, [1.5], [0.0, -2.5]]),
    "dec76": Column("DECIMAL(76,1)", "STRING", [None, Decimal("-0.5"), Decimal("9" * 75 + ".9")]),
}
"""Cases select these columns, but neither filter nor aggregate them."""
VALUES = UNORDERED | {
    name: column for name, column in predicates.COLUMNS.items() if not name.startswith("late")
}
VALUES["indexed"] = Column(
    "SYMBOL", "STRING", [None, "", "a", "A", "it's", "漢字", "ab", "b"], ["c"]
)
"""Some tables give it an index. It has few values, so that each has rows in several partitions."""
STORED = KEYS | VALUES
"""Every type of QuestDB."""
STORED_NANOS = STORED | {
    "ts": Column("TIMESTAMP_NS", "LONG", [1000 * us + n % 2 * 999 for n, us in enumerate(_MICROS)])
}

_DAYS = ["1969-12-31", "1970-01-01", "2023-12-31", "2024-01-01", "2024-03-10", "2024-03-11"]
_CLOCKS = ["1969-12-31 23:59:59.999999", "2024-01-01 00:00:00.000000"]
_CLOCKS += ["2024-03-10 02:30:00.000000", "2024-11-03 01:30:00.000001"]
"""New York skips the first of these two, and has the second twice."""
GIVEN = KEYS | {
    "day": Column("", "DATE", [None, "0001-01-01", *_DAYS, "9999-12-31"], ["2024-03-09"]),
    "clock": Column("", "TIMESTAMP_NTZ", [None, *_CLOCKS], ["2024-01-01 00:00:00.000001"]),
    **{name: VALUES[name] for name in ("i32", "text", "dec18")},
}
"""The types of Spark that QuestDB lacks, for tables that the product creates."""
GIVEN_BY_DAY = GIVEN | {"ts": Column("", "DATE", [str(time.date()) for time in _WALL_CLOCKS])}
GIVEN_BY_CLOCK = GIVEN | {"ts": Column("", "TIMESTAMP_NTZ", [str(time) for time in _WALL_CLOCKS])}
GIVEN_NANOS = GIVEN | {
    "ts": Column(
        "", "TIMESTAMP_LTZ(9)", [f"{time}.00000000{n % 2}Z" for n, time in enumerate(_WALL_CLOCKS)]
    ),
    "fine": Column("", "TIMESTAMP_NTZ(9)", [None, *(f"{clock}789" for clock in _CLOCKS)]),
}

_ARROW = {
    "BOOLEAN": (pa.bool_(), bool),
    "BYTE": (pa.int8(), int),
    "SHORT": (pa.int16(), int),
    "INT": (pa.int32(), int),
    "LONG": (pa.int64(), int),
    "FLOAT": (pa.float32(), float),
    "DOUBLE": (pa.float64(), float),
    "BINARY": (pa.binary(), bytes),
    "ARRAY<DOUBLE>": (pa.list_(pa.float64()), list),
    "DATE": (pa.date32(), date.fromisoformat),
    "TIMESTAMP_NTZ": (pa.timestamp("us"), datetime.fromisoformat),
}


def missing(column: Column) -> Any:
    """Returns what a row holds in a column that is younger than the row."""
    return {"BOOLEAN": False, "BYTE": 0, "SHORT": 0}.get(column.type)


def draw(columns: Columns, chance: random.Random) -> list[Row]:
    """Draws five days of rows.

    A server skips partitions by their statistics. So the second day has few values, none of them null or zero, and
    the fourth has no values in half of the columns.
    """
    rows = [{name: columns[name].values[n] for name in KEYS} for n in range(ROWS)]
    for name, column in columns.items():
        if name in KEYS:
            continue
        values = cycle(chance.sample(list(column.values), len(column.values)))
        days = {1: cycle([value for value in column.values if value][-2:])}
        if chance.random() < 0.5:
            days[3] = cycle([missing(column)])
        for n, row in enumerate(rows):
            row[name] = next(days.get(n // DAY_ROWS, values))
    return rows


def as_frame(spark: Any, columns: Columns, rows: Sequence[Row], path: Path) -> Any:
    """Writes rows to Parquet, and returns them as a DataFrame of one partition in the same order."""
    arrays = {name: _array(column, [row[name] for row in rows]) for name, column in columns.items()}
    pq.write_table(pa.table(arrays), path)
    typed = (f"CAST(`{name}` AS {column.spark}) AS `{name}`" for name, column in columns.items())
    # The checkpoint keeps filters away from Parquet's own pushdown, and saves reading the file for each case.
    return spark.read.parquet(str(path)).selectExpr(*typed).localCheckpoint()


def _array(column: Column, values: list[Any]) -> Any:
    """Times with nanoseconds are kept as text, which Spark parses."""
    if column.spark == "TIMESTAMP":
        kind, form = pa.timestamp("us", "UTC"), lambda value: math.floor(value * column.micros)
    elif column.spark.startswith("DECIMAL"):
        kind, form = pa.decimal128(*map(int, column.spark[8:-1].split(","))), Decimal
    else:
        kind, form = _ARROW.get(column.spark, (pa.string(), str))
    # NaN is QuestDB's null.
    nulls = (None, "NaN") if form is float else (None,)
    return pa.array([None if value in nulls else form(value) for value in values], kind)
