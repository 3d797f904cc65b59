"""Source types with their edge values, column types, and the tables in which the two meet."""

from __future__ import annotations

import math
import random
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from ipaddress import IPv4Address
from typing import Any
from uuid import UUID

import pyarrow as pa

from integration.proofs.fit import oracle
from integration.proofs.fit.oracle import Instant, Single
from tests.harness.kinds import KINDS

WIDTH = 48
"""Pairs in one table. A Spark job costs far more than a column."""
KEY = "absent_key"
COLUMNS = {
    kind.column: kind
    for kind in KINDS.values()
    if not kind.column.startswith("GEOHASH") or kind.column in ("GEOHASH(7b)", "GEOHASH(6c)")
}
"""The column types, with the means to read them back."""


@dataclass(frozen=True, eq=False)
class Source:
    """A type that a program holds. Its first value is ordinary, and ``natural`` is a column type made for it."""

    name: str
    natural: str
    arrow: Any
    values: Sequence[Any]
    apis: Sequence[str] = ("spark", "arrow", "row")


def _integers(name: str, natural: str, bits: int) -> Source:
    edges = [2**power + step for power in (7, 15, 31) for step in (-1, 0)]
    inexact = [2**24 + 1, 2**53 + 1]
    epochs = [1_700_000_000 * 1000**power for power in range(4)]
    limit = 2 ** (bits - 1)
    values = [1, 0, -1, -128, -129, -(2**31), *edges, *inexact, *epochs, limit - 1, -limit]
    within = [value for value in dict.fromkeys(values) if -limit <= value < limit]
    return Source(name, natural, getattr(pa, f"int{bits}")(), within)


def _decimals(digits: int, scale: int, *more: str) -> Source:
    most = Decimal((0, (9,) * digits, -scale))
    values = [Decimal(f"{Decimal(text):.{scale}f}") for text in ("1", "0", "-128", "128", *more)]
    values += [most, most.copy_negate()]
    name = f"decimal{digits}"
    return Source(name, f"DECIMAL({digits},{scale})", pa.decimal128(digits, scale), values)


_FLOATS = [1.0, 0.0, -0.0, 0.1, -1.5, 128.0, -(2.0**31), 2.0**63, 1e-7, math.nan, math.inf]
_NULL_UUID = UUID("80000000-0000-0000-8000-000000000000")
_UUID = UUID("00112233-4455-6677-8899-aabbccddeeff")
_NOW = 1_709_251_199 * 10**9
_TEXTS = [
    *("1", "", " 1", "-128", "128", "0.1", "1.2345", "16777217", "9007199254740993", "-2147483648"),
    *("true", "false", "yes", "é", "😀", 'it\'s "so"\n', str(_UUID), str(_NULL_UUID)),
    *("10.1.2.3", "0.0.0.0", "10.1.2.256", "0x1f", "u33dc1", "u33dc1x", "1010101"),
    *("2024-02-29T23:59:59Z", "2024-02-29T23:59:59.123456+05:30", "2024-02-29T23:59:59.123456789Z"),
    *("2024-02-29T23:59:59", "2023-02-29T00:00:00Z", "2300-01-01T00:00:00Z"),
]
SOURCES = (
    Source("boolean", "BOOLEAN", pa.bool_(), [False, True]),
    _integers("byte", "INT", 8),
    _integers("short", "INT", 16),
    _integers("int", "INT", 32),
    _integers("long", "LONG", 64),
    Source(
        "float",
        "FLOAT",
        pa.float32(),
        [Single(oracle.single(number)) for number in (*_FLOATS, 1e-45, 3.4028235e38)],
        ("spark", "arrow"),
    ),
    Source("double", "DOUBLE", pa.float64(), [*_FLOATS, 2.0**24 + 1, 5e-324, 1e300]),
    _decimals(18, 3, "0.5", "0.001", "16777217"),
    _decimals(38, 10, "0.1", "0.0000000001", "9007199254740993", "9223372036854775808"),
    Source("text", "VARCHAR", pa.string(), _TEXTS),
    Source(
        "binary",
        "BINARY",
        pa.binary(),
        [b"\xff\x00", b"", _UUID.bytes, _NULL_UUID.bytes, b"\1" * 32],
    ),
    Source(
        "micros",
        "TIMESTAMP",
        pa.timestamp("us", "UTC"),
        [Instant(n) for n in (_NOW, 0, -1000, _NOW + 10**6, _NOW + 1000, 253_402_300_799 * 10**9)],
    ),
    Source(
        "nanos",
        "TIMESTAMP_NS",
        pa.timestamp("ns", "UTC"),
        [Instant(n) for n in (_NOW, -1, _NOW + 10**6, _NOW + 1000, _NOW + 1, 2**63 - 1)],
        ("arrow", "row"),
    ),
    Source(
        "date",
        "TIMESTAMP",
        pa.date32(),
        [date(2024, 2, 29), date(1969, 12, 31), date(9999, 12, 31)],
    ),
    Source("uuid", "UUID", pa.uuid(), [_UUID, UUID(int=0), _NULL_UUID], ("arrow", "row")),
    Source("ipv4", "IPv4", None, [IPv4Address(n) for n in (0x0A010203, 2**32 - 1, 0)], ("row",)),
    Source(
        "doubles",
        "DOUBLE[]",
        pa.list_(pa.float64()),
        [[1.5, -0.0], [], [1.0, None], [math.nan], [math.inf]],
    ),
    Source(
        "longs",
        "DOUBLE[]",
        pa.list_(pa.int64()),
        [[1, -2], [2**53 + 1], [None, 3]],
        ("spark", "arrow"),
    ),
    Source(
        "matrix",
        "DOUBLE[][]",
        pa.list_(pa.list_(pa.float64())),
        [[[1.0, 2.0], [3.0, 4.0]], [[5.0]], [[1.0], [2.0, 3.0]]],
        ("spark", "arrow"),
    ),
)


@dataclass(frozen=True)
class Pair:
    """A source and the type of the column that it is written to. ``keyed``: the rows lack the table's :data:`KEY`."""

    source: Source
    column: str
    keyed: bool = False

    @property
    def name(self) -> str:
        """The name of the column."""
        column = re.sub(r"\W+", "_", self.column.replace("[]", "_array")).strip("_")
        return f"{self.source.name}_to_{column.lower()}"

    @property
    def possible(self) -> bool:
        """Whether some values can be stored."""
        return not self.keyed and oracle.convertible(self.source.values[0], self.column)

    @property
    def values(self) -> Sequence[Any]:
        """The values to try."""
        return [*self.source.values, None] if self.possible else self.source.values[:1]

    @property
    def filler(self) -> Any:
        """What the rows of other pairs carry in this column: null, unless that could get them refused."""
        if oracle.WITHOUT_NULL.isdisjoint((self.column, self.source.natural)):
            return None
        return "true" if self.name == "text_to_boolean" else self.source.values[0]


@dataclass(frozen=True)
class Group:
    """The pairs of one table, and the APIs that write to it."""

    pairs: Sequence[Pair]
    apis: Sequence[str] = ("spark", "arrow", "row")


@dataclass(frozen=True, eq=False)
class Row:
    """One value for one column."""

    id: int
    pair: Pair
    value: Any


def groups(seed: int, share: float) -> Iterator[Group]:
    """Draws a share of all pairs.

    The sink refuses a whole write for one impossible pair, so each needs a table and Spark jobs of its own. Only a few
    get them. The others go through the ``Sender``, which can write one column at a time.
    """
    pairs = [Pair(source, column) for source in SOURCES for column in COLUMNS]
    random.Random(seed).shuffle(pairs)
    pairs = pairs[: math.ceil(share * len(pairs))]
    possible = [pair for pair in pairs if pair.possible]
    impossible = [pair for pair in pairs if not pair.possible]
    alone = [pair for pair in impossible if "spark" in pair.source.apis][: round(4 * share)]
    yield Group([Pair(SOURCES[0], "BOOLEAN", keyed=True)])
    yield from (Group([pair]) for pair in alone)
    yield from (Group(chunk) for chunk in _chunks(possible))
    others = [pair for pair in impossible if pair not in alone]
    yield from (Group(chunk, ("arrow", "row")) for chunk in _chunks(others))


def _chunks(pairs: Sequence[Pair]) -> Iterator[Sequence[Pair]]:
    return (pairs[first : first + WIDTH] for first in range(0, len(pairs), WIDTH))
