"""The rows that the demo streams, and their comparison with what QuestDB holds."""

from __future__ import annotations

import csv
import random
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from operator import itemgetter
from pathlib import Path

Row = Sequence[object]
"""Plain values. A timestamp is text such as ``2024-01-01T00:00:00.000000Z``."""


@dataclass(frozen=True)
class Difference:
    """All counts are zero if a table equals the source."""

    missing: int
    unknown: int
    duplicates: int
    differing_values: int


@dataclass(frozen=True)
class Source:
    """Rows, and the table that they go to.

    :param columns: Spark's type by name, in the order of a row
    :param keys: the columns that identify a row; the first is the designated timestamp
    :param summary: a query to show at the end, with ``{table}`` for the table
    """

    table: str
    columns: Mapping[str, str]
    keys: Sequence[str]
    symbols: Sequence[str]
    rows: Sequence[Row]
    summary: str

    def write_files(self, directory: Path, count: int) -> list[tuple[Path, int]]:
        """Splits the rows into CSV files. Returns each with the number of rows up to its end."""
        directory.mkdir()
        files = []
        for index in range(count):
            start, end = (len(self.rows) * i // count for i in (index, index + 1))
            path = directory / f"{self.table}-{index:03d}.csv"
            with path.open("w", encoding="utf-8", newline="") as file:
                csv.writer(file, lineterminator="\n").writerows(self.rows[start:end])
            files.append((path, end))
        return files

    def compare(self, arrived: Iterable[Row]) -> Difference:
        """Matches rows by key, and compares every value of every row, duplicates included."""
        key = itemgetter(*map(list(self.columns).index, self.keys))
        expected = {key(row): row for row in self.rows}
        seen = set()
        unknown = duplicates = differing = 0
        for row in arrived:
            source = expected.get(key(row))
            if source is None:
                unknown += 1
                continue
            duplicates += key(row) in seen
            seen.add(key(row))
            if tuple(row) != tuple(source):
                differing += sum(a != b for a, b in zip(row, source, strict=True))
        return Difference(len(expected) - len(seen), unknown, duplicates, differing)


def readings(count: int = 120_000) -> Source:
    """Generates sensor readings, with nulls and with text that is not ASCII."""
    chance = random.Random(0)
    start = datetime(2024, 1, 1)
    cities = ("Lisbon", "Nairobi", "São Paulo", "Zürich", "東京")
    rows = [
        (
            f"{start + timedelta(microseconds=number * 250_001):%Y-%m-%dT%H:%M:%S.%f}Z",
            number,
            chance.choice(cities),
            None if chance.random() < 0.02 else chance.randint(-1500, 4500) / 100,
            chance.randrange(101),
            chance.random() < 0.9,
            f"check {chance.getrandbits(32):08x}" if chance.random() < 0.1 else None,
        )
        for number in range(count)
    ]
    return Source(
        table="readings",
        columns={
            "ts": "TIMESTAMP",
            "id": "LONG",
            "city": "STRING",
            "celsius": "DOUBLE",
            "humidity": "INT",
            "valid": "BOOLEAN",
            "note": "STRING",
        },
        keys=("ts", "id"),
        symbols=("city",),
        rows=rows,
        summary="SELECT city, count() readings, avg(celsius) celsius FROM {table} ORDER BY city",
    )
