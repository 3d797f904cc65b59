"""The rows that the cells append, and what Spark writes to Parquet for them."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pyarrow
import pyarrow.parquet

from integration.proofs.appends.cells import GROUPED, HELD, STAGED
from tests.harness.database import QuestDb

WIDE = range(20, 1620)
"""The ids of the task that meets the fault. Its rows are wide, so that few of them fill a default frame."""
NOTE_BYTES = 1024
NARROW_NOTE_BYTES = 32
MAX_RESULT_SIZE = "2m"
"""The driver holds half of this. A task's share then has room for the narrow rows, and not for a frame of wide ones."""
GROUP_LIMIT = 2000
"""The ``qwp.max.uncommitted.rows`` of the grouped cells' server."""
AFTER_A_FRAME = WIDE[1400]
BEFORE_A_FRAME = WIDE[10]

_COLUMNS = (
    # The timestamps cross the end of daylight saving time in New York.
    "timestamp_micros(1793512000000000 + id * 1000001) AS ts",
    "id",
    "IF(id % 7 = 0, NULL, id / 8) AS price",
    "IF(id % 5 = 0, NULL, concat('Zürich ', id % 11)) AS city",
)
_NOTE = f"IF(id BETWEEN {WIDE[0]} AND {WIDE[-1]}, repeat(md5(string(id)), {{}}), '') AS note"


class Rows:
    """Files of ids, from which Spark computes the rows. Each file is a task.

    :param per_batch: the files of a micro-batch
    :param tasks: if set, Spark shuffles the rows to so many tasks
    """

    def __init__(
        self,
        spark: Any,
        work: Path,
        files: Sequence[range],
        per_batch: int,
        tasks: int = 0,
        note_bytes: int = NOTE_BYTES,
    ) -> None:
        self.name, self._note = work.name, _NOTE.format(note_bytes // 32)
        self._source, self._per_batch, self._tasks = work / "ids", per_batch, tasks
        self._source.mkdir(parents=True)
        for number, ids in enumerate(files):
            file = self._source / f"{number}.txt"
            file.write_text("".join(f"{one}\n" for one in ids), encoding="utf-8")
            os.utime(file, (1_700_000_000 + number,) * 2)  # A stream reads the oldest file first.
        self.batch(spark).coalesce(1).write.parquet(str(work / "parquet"))
        self.parquet = pyarrow.parquet.read_table(work / "parquet")
        columns = [self.parquet["ts"].cast(pyarrow.int64()), *self.parquet.columns[1:]]
        self.expected = Counter(zip(*(one.to_pylist() for one in columns), strict=True))

    def batch(self, spark: Any, condition: str = "true") -> Any:
        return self._computed(spark.read, condition)

    def stream(self, spark: Any, condition: str = "true") -> Any:
        reader = spark.readStream.option("maxFilesPerTrigger", self._per_batch)
        return self._computed(reader, condition)

    def _computed(self, reader: Any, condition: str) -> Any:
        ids = reader.text(str(self._source)).selectExpr("bigint(value) AS id").where(condition)
        spread = ids.repartition(self._tasks, "id") if self._tasks else ids
        return spread.selectExpr(*_COLUMNS, self._note)


_END = WIDE.stop
_PLAIN = (range(10), range(10, 20), WIDE, range(_END, _END + 10), range(_END + 10, _END + 20))


def plain(spark: Any, work: Path) -> Rows:
    """As a stream, they are three micro-batches, and the second has the wide rows."""
    return Rows(spark, work / "plain", _PLAIN, per_batch=2)


def narrow(spark: Any, work: Path) -> Rows:
    """The same with short notes, so that the driver holds them."""
    return Rows(spark, work / "narrow", _PLAIN, per_batch=2, note_bytes=NARROW_NOTE_BYTES)


def in_two_groups(spark: Any, work: Path) -> Rows:
    """The plain rows with a longer fourth file, so that the wide rows' write exceeds :data:`GROUP_LIMIT`."""
    last = _END + GROUP_LIMIT // 2
    files = (*_PLAIN[:3], range(_END, last), range(last, last + 10))
    return Rows(spark, work / "in_two_groups", files, per_batch=2)


_SPREAD = [range(first, first + 11_000) for first in range(2000, 90_000, 11_000)]
IN_GATHERED_BATCH = _SPREAD[4][0]


def spread(spark: Any, work: Path) -> Rows:
    """Two micro-batches of 16 small tasks. The sink shuffles the second to two writers."""
    return Rows(spark, work / "spread", _SPREAD, per_batch=4, tasks=16)


def create_table(server: QuestDb, table: str, keys: bool = False) -> None:
    server.sql(
        f"CREATE TABLE {table} (ts TIMESTAMP, id LONG, price DOUBLE, city VARCHAR, note VARCHAR)"
        " TIMESTAMP(ts) PARTITION BY DAY WAL" + " DEDUP UPSERT KEYS(ts, id)" * keys
    )


def load(spark: Any, server: QuestDb, source: Rows) -> None:
    """Stores the rows in a table of their name, from which another writer copies them."""
    create_table(server, source.name)
    writer = source.batch(spark).write.format("questdb-sf").mode("append")
    writer.save(source.name, addr=server.addr, timestamp="ts", atomic="off")
    server.await_applied(source.name)


def path_taken(server: QuestDb, table: str) -> str:
    """A stream marks its staged micro-batches. A batch write leaves no marker if it is staged."""
    markers = "questdb_sf_commits"
    server.await_applied(markers)
    found = server.sql(f"SELECT stream, detail FROM {markers} WHERE table_name = '{table}'")
    if not found or any(detail.startswith("staged ") for _, detail in found):
        return STAGED
    return GROUPED if sum(stream == "groups" for stream, _ in found) > 1 else HELD


def stored(server: QuestDb, table: str) -> Counter[tuple[Any, ...]]:
    server.await_applied(table)
    return Counter(map(tuple, server.sql(f"SELECT ts::long, id, price, city, note FROM {table}")))


def count_wide(server: QuestDb, table: str) -> int:
    query = f"SELECT count() FROM {table} WHERE id >= {WIDE.start} AND id < {WIDE.stop}"
    return int(server.sql(query)[0][0])
