"""The write APIs, and reads that check them. A table has one column per ``Kind``, and row numbers in ``n``."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any

import pyarrow as pa

from questdb_sf.sender import Micros
from tests.harness.database import QuestDb
from tests.harness.kinds import KINDS, Kind
from tests.harness.sending import DRAIN_SECONDS, START, open_sender, times
from tests.harness.server import ServerProcess

Columns = Mapping[str, Kind]
ROWS = 40
"""More rows than any kind has values."""


def table_name(*parts: str) -> str:
    """Builds a valid table name from arbitrary strings."""
    return re.sub(r"\W+", "_", "_".join(parts))


def save(frame: Any, server: ServerProcess, table: str, **options: str) -> None:
    """A batch write."""
    options = {"addr": server.addr, "table": table, "timestamp": "ts", **options}
    frame.write.format("questdb-sf").mode("append").options(**options).save()


def load(spark: Any, server: QuestDb, **options: str) -> Any:
    """A batch read."""
    return spark.read.format("questdb-sf").options(addr=server.addr, **options).load()


def columns_for(api: str, made: bool = False) -> dict[str, Kind]:
    """The kinds that ``row``, ``arrow`` or ``spark`` can write, and a column of nulls for each that has null.

    :param made: only those whose column the API can create, and no columns of nulls
    """
    kinds = {table_name("a", name): kind for name, kind in KINDS.items() if getattr(kind, api)}
    if made:
        return {n: k for n, k in kinds.items() if k.made and (api != "row" or k.row.makes)}
    nulls = {f"null_{n}": replace(k, values=[None]) for n, k in kinds.items() if k.has_null}
    return kinds | nulls


def create(server: ServerProcess, table: str, columns: Columns) -> None:
    """Creates a table with row number ``n``, the columns and designated timestamp ``ts``."""
    listed = ", ".join(f'"{name}" {kind.column}' for name, kind in columns.items())
    server.sql(
        f"CREATE TABLE '{table}' (n LONG, {listed}, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )


def by_rows(server: ServerProcess, table: str, columns: Columns) -> None:
    """Writes with ``Sender.row``."""
    with open_sender(server) as sender:
        for number in range(ROWS):
            cells = {name: kind.row.form(kind.at(number)) for name, kind in columns.items()}
            symbols = {name: cells.pop(name) for name in _symbols(columns)}
            sender.row(
                table, symbols=symbols, columns={"n": number, **cells}, at=Micros(START + number)
            )
        assert sender.drain(DRAIN_SECONDS)
        assert sender.counters().server_errors == 0


def by_arrow(server: ServerProcess, table: str, columns: Columns) -> None:
    """Writes an Arrow table with ``Sender.write``."""
    arrays = {
        name: pa.array([kind.arrow.form(kind.at(n)) for n in range(ROWS)], kind.arrow.type)
        for name, kind in columns.items()
    }
    data = pa.table({"n": range(ROWS), **arrays, "ts": times(ROWS)})
    types = {name: kind.arrow.named for name, kind in columns.items() if kind.arrow.named}
    with open_sender(server) as sender:
        sender.write(data, table=table, timestamp="ts", symbols=_symbols(columns), types=types)
        assert sender.drain(DRAIN_SECONDS)
        assert sender.counters().server_errors == 0


def _symbols(columns: Columns) -> list[str]:
    return [name for name, kind in columns.items() if kind.column == "SYMBOL"]


def source_of(spark: Any, columns: Columns, rows: int = ROWS) -> Any:
    """A DataFrame with row number ``n`` and the columns, before :func:`converted`."""
    schema = ", ".join(f"`{name}` {kind.spark.type}" for name, kind in columns.items())
    data = [(n, *(kind.spark.form(kind.at(n)) for kind in columns.values())) for n in range(rows)]
    return spark.createDataFrame(data, f"n LONG, {schema}").coalesce(1)


def converted(source: Any, columns: Columns) -> Any:
    """Gives the columns the Spark types that Python cannot make exactly, and adds ``ts``. Needs a session in UTC."""
    cells = [f"{_of(kind.spark.expression, f'`{n}`')} AS `{n}`" for n, kind in columns.items()]
    return source.selectExpr("n", *cells, f"timestamp_micros({START} + n) AS ts")


def creating(columns: Columns) -> dict[str, str]:
    """The options with which the sink creates the columns."""
    named = ", ".join(f"{name} {kind.column}" for name, kind in columns.items() if kind.spark.named)
    return {"create_table": "on", "column_types": named, "timestamp_unit": "ns"}


def differences(server: ServerProcess, table: str, columns: Columns, rows: int = ROWS) -> list[str]:
    """Lists the cells that differ from what was written. Compares reprs, so 0.0 is not -0.0 and True is not 1."""
    server.assert_count(table, rows)
    select = ", ".join(_of(kind.select, f'"{name}"') for name, kind in columns.items())
    wrong = []
    for first in range(0, rows, 10_000):
        last = min(rows, first + 10_000) - 1
        found = server.sql(
            f"SELECT n, {select} FROM {table} WHERE n BETWEEN {first} AND {last} ORDER BY n"
        )
        assert [row[0] for row in found] == list(range(first, last + 1))
        wrong += [
            f"row {n}, {name}: wrote {kind.at(n)!r:.80}, read {kind.read(cell)!r:.80}"
            for n, *cells in found
            for (name, kind), cell in zip(columns.items(), cells, strict=True)
            if repr(kind.read(cell)) != repr(kind.at(n))
        ]
    return wrong


def read_differences(
    frame: Any, columns: Columns, numbers: Iterable[int] = range(ROWS)
) -> list[str]:
    """Like :func:`differences`, for a DataFrame that must have the rows with these numbers."""
    units = {"TIMESTAMP": "unix_micros(x)", "DATE": "unix_micros(x) / 1000BD"}
    # A column that the sink has created comes back with the type that it was given.
    recorded = {
        "date": "unix_date(x) * 86400000000L",
        "timestamp_ntz": "unix_micros(CAST(string(x) || 'Z' AS TIMESTAMP))",
    }
    types = dict(frame.dtypes)
    cells = [
        _of(recorded.get(types[name], units.get(kind.column, "x")), f"`{name}`")
        for name, kind in columns.items()
    ]
    found = sorted(frame.selectExpr("n", *cells).collect(), key=lambda row: row[0])
    assert [row[0] for row in found] == list(numbers)
    return [
        f"row {n}, {name}: wrote {kind.at(n)!r:.80}, read {cell!r:.80}"
        for n, *cells in found
        for (name, kind), cell in zip(columns.items(), cells, strict=True)
        if repr(cell) != repr(kind.at(n)) and not _is_form_of(kind, cell, kind.at(n))
    ]


def _is_form_of(kind: Kind, cell: Any, value: Any) -> bool:
    """Whether a cell is Spark's form of a value whose Python type Spark does not have."""
    if cell is None or value is None:
        return False
    if kind.column in ("UUID", "IPv4"):
        return bool(cell == str(value))
    if kind.column.startswith("DECIMAL(76"):
        return bool(cell == f"{value:f}")
    if kind.column == "LONG256":
        return bool(cell.startswith("0x") and int(cell, 16) == value)
    # PySpark's pickler pads a decimal's exponent to a multiple of three.
    return kind.column.startswith(("BINARY", "DATE", "DECIMAL")) and cell == value


def types_in(server: ServerProcess, table: str) -> dict[str, str]:
    """The types of a table's columns, without ``n`` and the designated timestamp."""
    query = f"SELECT \"column\", type FROM table_columns('{table}') WHERE NOT designated"
    return {name: kind for name, kind in server.sql(query) if name != "n"}


def _of(expression: str, column: str) -> str:
    return re.sub(r"\bx\b", column, expression)
