"""Generates the rows for integration and kill runs, and verifies tables with SQL."""

from __future__ import annotations

import json
import time
from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from questdb_sf import frames, slots
from tests.harness.database import QuestDb
from tests.harness.spark import Feed

SCHEMA = "id LONG, sym STRING, name STRING, value DOUBLE, number INT, flag BOOLEAN, ts TIMESTAMP"
COLUMNS = ("id", "sym", "name", "value", "number", "flag", "ts")
STILL_SECONDS = 20


def row(number: int) -> dict[str, Any]:
    """Returns a row whose values, including occasional nulls, are derived from ``number``."""
    minutes, millis = divmod(number, 60_000)
    return {
        "id": number,
        "sym": f"s{number % 23}",
        "name": None if number % 11 == 0 else f"name {number} ä",
        "value": number / 8,
        "number": None if number % 7 == 0 else number * 31 % 100_003,
        "flag": number % 3 == 0,
        "ts": f"2024-01-01T00:{minutes:02d}:{millis // 1000:02d}.{millis % 1000:03d}{number % 1000:03d}Z",
    }


def make_feed(directory: Path, files: int, size: int) -> Feed:
    """Creates a feed of ``files`` ordered files. File f starts at row f * size."""
    feed = Feed(directory, SCHEMA)
    add_files(feed, 0, files, size)
    return feed


def designated(questdb: QuestDb, table: str) -> str:
    """Returns the name of a table's designated timestamp, or ``ts`` if the table does not exist."""
    found = questdb.sql(f"SELECT designatedTimestamp FROM tables() WHERE table_name = '{table}'")
    return str(found[0][0]) if found else COLUMNS[-1]


def distinct(questdb: QuestDb, table: str) -> int:
    """Counts the distinct ids in a table. Returns 0 if the table does not exist."""
    if questdb.count(table) == 0:
        return 0
    return int(questdb.sql(f"SELECT count_distinct(id) FROM '{table}'")[0][0])


def await_rows(
    questdb: QuestDb,
    tables: Iterable[str],
    rows: int,
    moving: Callable[[], bool],
    seconds: float = 150,
) -> None:
    """Waits until each table has ``rows`` distinct rows.

    Also returns if the counts are unchanged and ``moving`` is false for :data:`STILL_SECONDS`. The missing rows will
    then never arrive, and the verdict reports them. Raises :class:`TimeoutError` if rows are pending but none arrives
    for ``seconds``.
    """
    names = list(tables)
    began = since = time.monotonic()
    seen: list[int] = []
    while not seen or min(seen) < rows:
        counts = [distinct(questdb, name) for name in names]
        if counts != seen:
            began = time.monotonic()
        if counts != seen or moving():
            seen, since = counts, time.monotonic()
        if time.monotonic() - since > STILL_SECONDS:
            return
        if time.monotonic() - began > seconds:
            raise TimeoutError(f"not within {seconds:.0f} s: {rows} rows in {names}; seen {seen}")
        time.sleep(0.1)


def add_files(feed: Feed, first: int, last: int, size: int) -> None:
    """Adds files ``first`` to ``last - 1`` to the feed."""
    for file in range(first, last):
        feed.add(row(number) for number in range(file * size, (file + 1) * size))


def unacked_ids(sf_dir: Path) -> dict[str, list[list[int]]]:
    """Returns the row ids of each frame above a slot's watermark, by table."""
    found: dict[str, list[list[int]]] = {}
    for slot in sf_dir.glob("*/"):
        acked = slots.watermark(slot)
        for path in slot.glob(f"*{slots.SEGMENT_SUFFIX}"):
            for frame in slots.scan(path).content:
                if acked is not None and frame.fsn is not None and frame.fsn <= acked:
                    continue
                for table in frames.decode(frame.payload).tables:
                    found.setdefault(table.name, []).append([row["id"] for row in table.data])
    return found


@dataclass(frozen=True)
class Verdict:
    """The result of comparing a table with the rows that were fed to it."""

    table: str
    fed: int
    there: int
    lost: list[int]
    altered: list[list[Any]]
    """Rows that differ in a column, or were never fed."""
    repeated: list[int]
    """Ids that occur more than once."""
    surplus: int
    """The total number of extra copies."""

    @staticmethod
    def of(questdb: QuestDb, table: str, fed: Iterable[int]) -> Verdict:
        """Reads and compares the whole table. A missing table counts as empty."""
        wanted = set(fed)
        names = ", ".join([*COLUMNS[:-1], designated(questdb, table)])
        there = questdb.sql(f"SELECT {names} FROM '{table}'") if questdb.count(table) else []
        copies = Counter(values[0] for values in there)
        return Verdict(
            table,
            len(wanted),
            len(there),
            sorted(wanted - set(copies)),
            [v for v in there if v[0] not in wanted or v != list(row(v[0]).values())],
            sorted(number for number, count in copies.items() if count > 1),
            len(there) - len(copies),
        )

    def examples(self) -> list[str]:
        """Returns one line per kind of mismatch, including permitted duplicates."""
        found: dict[str, list[Any]] = {
            "lost": self.lost,
            "altered": self.altered,
            "there twice": self.repeated,
        }
        return [
            f"{self.table}: {what}: {len(which)}, first {json.dumps(which[:3])}"
            for what, which in found.items()
            if which
        ]
