"""The rows of ``make interop``. A row's values follow from its number ``n``.

Each row goes to ``TABLE``. Every tenth also goes to ``TYPED``, which has a column of each common type.
"""

from __future__ import annotations

from decimal import Decimal
from typing import Any
from uuid import UUID

from tests.harness.kinds import KINDS
from tests.harness.server import ServerProcess

TABLE, TYPED = "interop", "interop_types"
START = 1_767_225_600_000_000
TYPED_EVERY = 10

VALUES: dict[str, list[Any]] = {
    **{
        name: list(KINDS[name].values)
        for name in ("boolean", "byte", "short", "int", "long", "float", "double", "ipv4")
    },
    "varchar": ["", None, "漢字 😀", 'it\'s "quoted"\n'],
    "char": ["A", "é", "漢"],
    "timestamp": [1, None, 0, 1_709_251_199_123_456],
    "timestamp_ns": [1, 1_709_251_199_123_456_789, None],
    "decimal of 18 digits": [Decimal("-999999999999999.999"), None, Decimal("0.001")],
    "decimal of 38 digits": [Decimal("9" * 28 + "." + "9" * 10), Decimal("-1E-10"), None],
    "uuid": [UUID("00112233-4455-6677-8899-aabbccddeeff"), None, UUID(int=1)],
    "long256": [1, 2**255 + 2**64, None],
    "geohash of 6 characters": ["u33dc1", None, "000000"],
    "binary": [b"\x00\xff", None, bytes(range(20))],
    "array": [[1.5, -0.25], None, [0.0]],
    "array of arrays": [[[1.0, 2.0], [3.0, 4.0]], None],
}
"""By the name of a kind. The values are short, so that a frame fits the smallest segment."""
COLUMNS = {name: "c_" + name.replace(" ", "_") for name in VALUES}


def symbol(n: int, distinct: int) -> str:
    """Every other row may bring a new symbol; the rest need one from far earlier."""
    return f"sé-{(n // 2 if n % 2 == 0 else n // 8) % distinct}"


def typed(n: int) -> dict[str, Any]:
    """Returns the values of a row of ``TYPED``, by kind."""
    return {name: values[n // TYPED_EVERY % len(values)] for name, values in VALUES.items()}


def create(server: ServerProcess) -> None:
    """Creates both tables."""
    kinds = ", ".join(f"{column} {KINDS[name].column}" for name, column in COLUMNS.items())
    for table, more in ((TABLE, "d DOUBLE"), (TYPED, kinds)):
        server.sql(
            f"CREATE TABLE {table} (ts TIMESTAMP, s SYMBOL CAPACITY 32768, slot LONG, n LONG, {more})"
            " TIMESTAMP(ts) PARTITION BY YEAR WAL"
        )


def expected(table: str, end: int, distinct: int) -> dict[int, list[Any]]:
    """Returns a table's rows below ``end`` by their numbers, in the form of :func:`stored`."""
    return {
        n: [n, START + n, symbol(n, distinct), *([n / 8] if table == TABLE else typed(n).values())]
        for n in range(0, end, 1 if table == TABLE else TYPED_EVERY)
    }


def stored(server: ServerProcess, table: str, slot: int) -> list[list[Any]]:
    """Returns the rows that came from a slot."""
    query = f"SELECT n, ts::long, s, {{}} FROM {table} WHERE slot = {slot}"
    if table == TABLE:
        return server.sql(query.format("d"))
    kinds = [KINDS[name] for name in VALUES]
    selected = (KINDS[name].select.replace("x", column) for name, column in COLUMNS.items())
    return [
        [*row[:3], *(kind.read(cell) for kind, cell in zip(kinds, row[3:], strict=True))]
        for row in server.sql(query.format(", ".join(selected)))
    ]
