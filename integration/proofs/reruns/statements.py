"""Runs seeded overwrites and deletes, and compares each table with the same operation on a DataFrame.

Every cell must be equal, a materialized view must be right, and no staging table may be left.
``python -m integration.proofs.reruns.statements --count 30 --seed 1`` runs this part of ``make reruns`` alone.
"""

from __future__ import annotations

import argparse
import json
import math
import sys
import tempfile
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from integration.proofs.reruns.conditions import Shape
from integration.proofs.runner import seeded
from tests.harness import class_archives, servers
from tests.harness.database import QuestDb
from tests.harness.reports import say
from tests.harness.spark import session, shared_settings
from tests.harness.waiting import eventually

RUN, WRONG = "compared_statements", "compared_statements_wrong"
TABLES = 15
AT_ONCE = 8
"""A rewrite waits for a quiet period after the table's last write, so several tables take turns."""
_MIN_ROWS = 15
_CELLS = (
    "to_json(struct(*), map('ignoreNullFields', 'false', 'timestampFormat', 'yyyy-MM-dd HH:mm:ss.SSSSSSXXX',"
    " 'timestampNTZFormat', 'yyyy-MM-dd HH:mm:ss.SSSSSS'))"
)
_BY_HOUR = "SELECT ts, count() n, sum(id) total FROM {} SAMPLE BY 1h"


class ComparedTable:
    """A table, and the rows of a local DataFrame that it must have."""

    def __init__(self, spark: Any, server: QuestDb, seed: int, number: int) -> None:
        self._server, self._number = server, number
        self._shape = shape = Shape(seed, number)
        self._table = f"compared{seed}x{number:02}"
        self._name = f"compared.{self._table}"
        self._spark = spark.newSession()
        spark._jvm.SparkSession.setActiveSession(self._spark._jsparkSession)
        self._spark.conf.set("spark.sql.session.timeZone", shape.zone)
        self._spark.conf.set("spark.sql.catalog.compared", "org.questdbsf.spark.QuestDbCatalog")
        for key, value in {
            "addr": server.addr,
            "ntz_zone": shape.zone,
            "nanos": "timestamp",
            "allow": "DYNAMIC_OVERWRITE_CUTS_DAYS,DYNAMIC_OVERWRITE_KEEPS_DAYS",
        }.items():
            self._spark.conf.set(f"spark.sql.catalog.compared.{key}", value)
        # Spark then filters the rows while it plans, without a job and without their expressions.
        rows = self._spark.sql(shape.rows())._jdf
        local = self._spark._jsparkSession.createDataFrame(rows.collectAsList(), rows.schema())
        local.createOrReplaceTempView("possible")
        self._cells = dict(self._select(_CELLS))
        self._keys = dict(self._select("to_json(array(string(ts), k))" if shape.keyed else "id"))
        self._units = dict(self._select(shape.dynamic_unit()))
        self._ids: set[int] = set()

    def run(self, statements: int) -> Counter[str]:
        """Stops at the first wrong statement, and then leaves the table."""
        self._spark.sql(f"CREATE TABLE {self._name} {self._shape.definition()}")
        if self._shape.has_view:
            query = _BY_HOUR.format(self._table)
            self._server.sql(
                f"CREATE MATERIALIZED VIEW {self._table}_h AS ({query}) PARTITION BY YEAR"
            )
        ways = list(self._ways("", "").keys())
        for done in range(statements):
            way, condition = ways[(self._number * statements + done) % len(ways)], ""
            try:
                self._refill()
                condition, removed = self._dynamic() if way == "dynamic" else self._matching()
                self._apply(way, condition, removed)
                self._check()
            except Exception as error:
                what = f"{self._table} ({self._shape}), statement {done}, {way}: {condition}"
                said = str(error).partition("\n\tat ")[0]
                say(f"{what}\n  {said}", sys.stderr)
                return Counter({RUN: done + 1, WRONG: 1})
        self._server.sql(f"DROP MATERIALIZED VIEW IF EXISTS {self._table}_h")
        for name in self._tables():
            self._server.sql(f'DROP TABLE "{name}"')
        return Counter({RUN: statements})

    def _select(self, value: str) -> list[tuple[int, Any]]:
        return [
            tuple(row) for row in self._spark.sql(f"SELECT id, {value} FROM possible").collect()
        ]

    def _query(self, ids: set[int]) -> str:
        return f"SELECT * FROM possible WHERE id IN ({', '.join(map(str, ids)) or -1})"

    def _choose(self, candidates: set[int], kept: set[int], share: float) -> set[int]:
        """Returns some new rows, whose keys differ from each other and from those of the rows that stay."""
        taken, chosen = {self._keys[one] for one in kept}, set()
        for one in self._shape.draw.sample(sorted(candidates), len(candidates)):
            if self._keys[one] not in taken and self._shape.draw.random() < share:
                taken.add(self._keys[one])
                chosen.add(one)
        return chosen

    def _refill(self) -> None:
        if len(self._ids) < _MIN_ROWS:
            added = self._choose(set(self._cells), self._ids, 0.6)
            self._spark.sql(f"INSERT INTO {self._name} {self._query(added)}")
            self._ids |= added
            self._check()

    def _matching(self) -> tuple[str, set[int]]:
        """Returns a condition and its rows. It mostly tells the table's rows apart."""
        while True:
            condition = self._shape.condition()
            found = {one for one, matches in self._select(condition) if matches}
            if (found & self._ids and self._ids - found) or self._shape.draw.random() < 0.1:
                return condition, found

    def _dynamic(self) -> tuple[str, set[int]]:
        units = self._shape.draw.sample(sorted(set(self._units.values())), 2)
        found = {one for one, unit in self._units.items() if unit in units}
        return f"{self._shape.dynamic_unit()} IN {tuple(units)}", found

    def _apply(self, way: str, condition: str, removed: set[int]) -> None:
        share = 0 if way == "DELETE" else self._shape.draw.choice([0.2, 0.5, 1])
        added = self._choose(removed, self._ids - removed, share)
        if way == "dynamic":
            units = {self._units[one] for one in added}
            removed = {one for one in removed if self._units[one] in units}
        self._ways(condition, self._query(added))[way]()
        self._ids = (self._ids - removed) | added

    def _ways(self, condition: str, query: str) -> dict[str, Callable[[], object]]:
        from pyspark.sql.functions import expr

        sql, name = self._spark.sql, self._name

        def with_option() -> Any:
            return sql(query).write.mode("overwrite").option("replaceWhere", condition)

        def save() -> None:
            writer = with_option().format("questdb-sf").option("allow_truncate", "on")
            writer.save(self._table, addr=self._server.addr)

        option = self._shape.draw.choice(
            [save, lambda: with_option().saveAsTable(name), lambda: with_option().insertInto(name)]
        )
        return {
            "overwrite": lambda: sql(query).writeTo(name).overwrite(expr(condition)),
            "REPLACE WHERE": lambda: sql(f"INSERT INTO {name} REPLACE WHERE {condition} {query}"),
            "DELETE": lambda: sql(f"DELETE FROM {name} WHERE {condition}"),
            "dynamic": lambda: sql(query).writeTo(name).overwritePartitions(),
            "replaceWhere": option,
        }

    def _tables(self) -> list[str]:
        query = f"SELECT table_name FROM tables() WHERE starts_with(table_name, '{self._table}')"
        return [name for [name] in self._server.sql(query)]

    def _check(self) -> None:
        stored = self._spark.sql(f"SELECT {_CELLS} FROM {self._name}").collect()
        found = Counter(cells for [cells] in stored)
        wanted = Counter(self._cells[one] for one in self._ids)
        missing, surplus = list(wanted - found), list(found - wanted)
        assert found == wanted, (
            f"{len(missing)} rows are missing, as {missing[:1]}; {len(surplus)} are surplus, as {surplus[:1]}"
        )
        if self._shape.has_view:
            sums = self._server.sql(_BY_HOUR.format(self._table))
            eventually("the view", lambda: self._server.sql(f"{self._table}_h") == sums, 30)
        left = [name for name in self._tables() if "_staging_" in name]
        assert not left, f"tables are left: {left}"


def compare(spark: Any, server: QuestDb, count: int, seed: int) -> Counter[str]:
    """Runs at least ``count`` statements in a session of this process."""
    tables = min(TABLES, math.ceil(count / 5))

    def run(number: int) -> Counter[str]:
        return ComparedTable(spark, server, seed, number).run(math.ceil(count / tables))

    counts = Counter({RUN: 0, WRONG: 0})
    with ThreadPoolExecutor(AT_ONCE) as pool:
        for more in pool.map(run, range(tables)):
            counts.update(more)
    return counts


def compared(work: Path, count: int, seed: int) -> Counter[str]:
    """As :func:`compare`, with a server and a session of its own."""
    if not count:
        return Counter({RUN: 0, WRONG: 0})
    with servers.new_server(work / "root") as server:
        settings = shared_settings() | {
            "spark.ui.enabled": "false",
            "spark.sql.artifact.isolation.enabled": "false",
        }
        spark = session("statements", work, settings=settings)
        try:
            return compare(spark, server, count, seed)
        finally:
            spark.stop()


def main() -> int:
    """Prints the counts as JSON, and returns the exit status."""
    parser = argparse.ArgumentParser(description=__doc__)
    seeded(parser)
    parser.add_argument("--count", type=int, default=200)
    options = parser.parse_args()
    class_archives.use_in_children()
    with tempfile.TemporaryDirectory(prefix="statements-") as work:
        counts = compared(Path(work), options.count, options.seed)
    print(json.dumps({**counts, "seed": options.seed}))
    return 1 if counts[WRONG] else 0


if __name__ == "__main__":
    sys.exit(main())
