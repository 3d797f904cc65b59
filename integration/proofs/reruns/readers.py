"""Reads a table and its view through the connector while deletes and reloads rewrite its partitions.

Each read must return a count that the table had while the read ran, or fail. A read with several tasks has no common
snapshot, so it counts only a shop that no write changes.
"""

from __future__ import annotations

import itertools
import threading
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from questdb_sf.spark import execute
from tests.harness.database import QuestDb
from tests.harness.reports import say
from tests.harness.spark import session, shared_settings

READS_PER_WRITE = 50
_READERS = 3
_TABLE = "beside"
_HOURS = 72
_SETTINGS = {
    "spark.ui.enabled": "false",
    "spark.sql.adaptive.enabled": "false",
    "spark.sql.shuffle.partitions": "1",
    "spark.sql.session.timeZone": "America/New_York",
    "spark.sql.catalog.q": "org.questdbsf.spark.QuestDbCatalog",
}
_LOCAL_DAY = "ts >= '2026-01-01 00:00:00' AND ts < '2026-01-02 00:00:00'"
"""It lies in two partitions, so its reload rewrites both."""


class Readers:
    """Each shop has a row in each hour. Every other write deletes a shop, and the rest reload a day."""

    def __init__(self, spark: Any, server: QuestDb, reads: int) -> None:
        self._spark, self._server, self._reads = spark, server, reads
        self._writes = max(2, reads // READS_PER_WRITE)
        self._shops = self._writes // 2 + 2
        self._changed = threading.Condition()
        self._begun = self._ended = 0
        self._counts = Counter[str]()
        self._turns = itertools.count()

    def run(self) -> Counter[str]:
        self._create()
        kinds = self._kinds()
        with ThreadPoolExecutor(_READERS) as pool:
            readers = [pool.submit(self._read, kinds) for _ in range(_READERS)]
            try:
                for number in range(self._writes):
                    self._write(number)
            except BaseException:
                self._reads = self._writes = 0  # Ends the readers.
                raise
            for reader in readers:
                reader.result()
        return self._counts

    def _create(self) -> None:
        sql = self._server.sql
        sql(f"CREATE TABLE {_TABLE} (ts TIMESTAMP, shop LONG) TIMESTAMP(ts) PARTITION BY DAY WAL")
        hour = f"dateadd('h', ((x - 1) / {self._shops})::int, '2026-01-01')"
        rows = f"long_sequence({_HOURS * self._shops})"
        sql(f"INSERT INTO {_TABLE} SELECT {hour}, x % {self._shops} FROM {rows}")
        sql(
            f"CREATE MATERIALIZED VIEW {_TABLE}_days AS (SELECT ts, count() n FROM {_TABLE} SAMPLE BY 1d)"
        )

    def _shops_after(self, writes: int) -> int:
        return self._shops - (writes + 1) // 2

    def _write(self, number: int) -> None:
        with self._changed:  # The writes are spread over the reads.
            due = number * self._reads // self._writes
            self._changed.wait_for(lambda: self._counts["reads_beside"] >= due)
        self._begun += 1
        shops = self._shops_after(self._begun)
        if number % 2 == 0:
            self._spark.sql(f"DELETE FROM q.{_TABLE} WHERE shop = {shops}")
        else:
            time = f"timestampadd(HOUR, id DIV {shops}, TIMESTAMP '2026-01-01 00:00:00')"
            rows = self._spark.range(24 * shops).selectExpr(f"{time} ts", f"id % {shops} shop")
            writer = rows.write.format("questdb-sf").mode("overwrite")
            writer.save(
                _TABLE, addr=self._server.addr, replaceWhere=_LOCAL_DAY, allow_truncate="on"
            )
        self._ended += 1
        self._counts["writes_beside"] += 1

    def _kinds(self) -> list[tuple[str, bool, Callable[[], int]]]:
        """The name of each kind of read, whether it counts all shops, and the read."""
        spark, addr = self._spark, self._server.addr

        def load(**options: str) -> Any:
            return spark.read.format("questdb-sf").load(addr=addr, **options)

        def first(frame: Any) -> int:
            return frame.collect()[0][0] or 0

        table, cut = load(table=_TABLE), load(table=_TABLE, tasks="2", pushdown="off")
        planned = table.select("shop")
        count = f"SELECT count() n FROM {_TABLE}"
        return [
            ("a count", True, table.count),
            ("one shop", False, lambda: len(table.where("shop = 0").select("shop").collect())),
            ("several tasks", False, lambda: len(cut.where("shop = 0").select("shop").collect())),
            ("a planned DataFrame", True, lambda: len(planned.collect())),
            ("a query", True, lambda: first(load(query=count))),
            ("a view", True, lambda: sum(row.n for row in load(table=f"{_TABLE}_days").collect())),
            ("execute", True, lambda: first(execute(spark, count, addr=addr))),
        ]

    def _read(self, kinds: list[tuple[str, bool, Callable[[], int]]]) -> None:
        while self._ended < self._writes or self._counts["reads_beside"] < self._reads:
            name, counts_all, read = kinds[next(self._turns) % len(kinds)]
            ended, outcome = self._ended, Counter(reads_beside=1)
            try:
                found = read()
            except Exception as error:
                outcome["reads_beside_failed"] = 1
                say(f"{name} failed: {str(error).splitlines()[0][:400]}")
            else:
                states = range(ended, self._begun + 1)
                right = {_HOURS * (self._shops_after(n) if counts_all else 1) for n in states}
                outcome["reads_during_a_write"] = int(len(states) > 1)
                if found not in right:
                    outcome["reads_beside_wrong"] = 1
                    say(f"{name} gave {found}, and not one of {sorted(right)}")
            with self._changed:
                self._counts.update(outcome)
                self._changed.notify_all()


def read_beside_writes(server: QuestDb, work: Path, reads: int) -> dict[str, float]:
    """Runs at least so many reads, beside one write for each :data:`READS_PER_WRITE`."""
    settings = shared_settings() | _SETTINGS | {"spark.sql.catalog.q.addr": server.addr}
    spark = session("readers", work, cores=2 * _READERS + 2, settings=settings)
    try:
        counts = Readers(spark, server, reads).run()
    finally:
        spark.stop()
    succeeded = 1 - counts["reads_beside_failed"] / counts["reads_beside"]
    return {**counts, "reads_beside_share": round(succeeded, 4)}
