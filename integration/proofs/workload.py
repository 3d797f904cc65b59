"""The rows that the proofs write, whose values follow from their ids, and their comparison with a table."""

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
from tests.harness.reports import say
from tests.harness.spark import START_MICROS, Feed

SCHEMA = "id LONG, sym STRING, name STRING, value DOUBLE, number INT, flag BOOLEAN, ts TIMESTAMP"
COLUMNS = ("id", "sym", "name", "value", "number", "flag", "ts")
DEFINITIONS = (
    "id LONG, sym SYMBOL, name VARCHAR, value DOUBLE, number INT, flag BOOLEAN, ts TIMESTAMP"
)
EXPRESSIONS = (
    "id",
    "concat('s', id % 23) AS sym",
    "if(id % 11 = 0, NULL, concat('name ', id, ' ä')) AS name",
    "id / 8 AS value",
    "if(id % 7 = 0, NULL, int(id * 31 % 100003)) AS number",
    "id % 3 = 0 AS flag",
    f"timestamp_micros({START_MICROS} + id * 1000 + id % 1000) AS ts",
)
"""The values of :func:`row` in Spark SQL."""
MOST_ROWS = 86_400_000
"""A row has a millisecond of one day."""
STILL_SECONDS = 20


def row(number: int) -> dict[str, Any]:
    """Returns a row whose values, including occasional nulls, are derived from ``number``."""
    minutes, millis = divmod(number, 60_000)
    hours, minutes = divmod(minutes, 60)
    return {
        "id": number,
        "sym": f"s{number % 23}",
        "name": None if number % 11 == 0 else f"name {number} ä",
        "value": number / 8,
        "number": None if number % 7 == 0 else number * 31 % 100_003,
        "flag": number % 3 == 0,
        "ts": f"2024-01-01T{hours:02d}:{minutes:02d}:{millis // 1000:02d}.{millis % 1000:03d}{number % 1000:03d}Z",
    }


def arrow(numbers: Iterable[int]) -> Any:
    """Returns these rows as an Arrow table."""
    import pyarrow as pa

    types = (
        pa.int64(),
        pa.string(),
        pa.string(),
        pa.float64(),
        pa.int32(),
        pa.bool_(),
        pa.string(),
    )
    schema = pa.schema(zip(COLUMNS, types, strict=True))
    table = pa.Table.from_pylist([row(number) for number in numbers], schema)
    return table.cast(schema.set(len(COLUMNS) - 1, pa.field("ts", pa.timestamp("us", "UTC"))))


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
    then never arrive, and the comparison reports them. Raises :class:`TimeoutError` if rows are pending but none
    arrives for ``seconds``.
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
class Comparison:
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
    def of(
        questdb: QuestDb, table: str, fed: Iterable[int], committed: int = MOST_ROWS
    ) -> Comparison:
        """Reads and compares the whole table. A missing table counts as empty.

        :param committed: rows from this id on belong to a micro-batch that was stopped, and may be missing
        """
        wanted = set(fed)
        required = {number for number in wanted if number < committed}
        names = ", ".join([*COLUMNS[:-1], designated(questdb, table)])
        there = questdb.sql(f"SELECT {names} FROM '{table}'") if questdb.count(table) else []
        copies = Counter(values[0] for values in there)
        return Comparison(
            table,
            len(required),
            len(there),
            sorted(required - set(copies)),
            [v for v in there if v[0] not in wanted or v != list(row(v[0]).values())],
            sorted(number for number, count in copies.items() if count > 1),
            len(there) - len(copies),
        )

    def counts(self) -> Counter[str]:
        """Counts the ``rows``, and those that are ``lost``, ``altered`` or there ``twice``. Prints examples."""
        for line in self.examples():
            say(line)
        lost, altered = len(self.lost), len(self.altered)
        return Counter(rows=self.fed, lost=lost, altered=altered, twice=self.surplus)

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
