"""Spark's texts of TPC-DS on Parquet, and through the catalog with and without pushdown, which are timed."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from statistics import median

from integration.proofs.reads.answers import Answer, ask
from integration.proofs.reads.driver import Driver, HungError
from integration.proofs.reads.packages import duckdb_with, spark_texts
from integration.proofs.reads.sources import CATALOG
from tests.harness.reports import say

QUERIES = 103
SCALE = 0.01
"""At another scale, rows may tie at a query's ``LIMIT``, which then has several right answers."""
BAR = 2
"""A query may take so many times as long as without pushdown."""
_SUSPECT = 1.5
_ROUNDS = 3
_ANSI = "spark.sql.ansi.enabled"


class _DifferentError(Exception):
    """QuestDB's answer is not Parquet's."""


def run(driver: Driver, wanted: Callable[[str], bool]) -> dict[str, float]:
    """Runs the wanted queries, and returns their figures."""
    texts = {name: text for name, text in spark_texts("tpcds").items() if wanted(name)}
    files = _generate(driver.work / "tpcds", " ".join(texts.values()).lower())
    _load(driver, files)
    sides = _Sides(driver, files)
    ratios, empty = {}, 0
    for number, (name, text) in enumerate(texts.items()):
        try:
            right = sides.on_parquet(text)
            on, off = sides.timed(text, right, range(number, number + 1))
            if on > _SUSPECT * off:
                say(f"TPC-DS {name}: {on:.2f} s against {off:.2f} s, so both are timed again")
                on, off = sides.timed(text, right, range(number + 1, number + 1 + _ROUNDS))
        except (_DifferentError, HungError) as error:
            say(f"TPC-DS {name} DIFFERS: {error}")
            sides = _Sides(driver, files)
            continue
        ratios[name] = round(on / off, 2)
        empty += not right.rows
        say(f"TPC-DS {name}: {right.rows.total()} rows, {on:.2f} s, {off:.2f} s without pushdown")
    worst = sorted(ratios.items(), key=lambda pair: -pair[1])[:5]
    say(f"TPC-DS: the worst times against pushdown=off are {dict(worst)}")
    return {
        "tpcds_equal": len(ratios),
        "tpcds_empty": empty,
        "worst_vs_no_pushdown": max(ratios.values(), default=0),
        "differing": len(texts) - len(ratios),
    }


def _generate(folder: Path, queries: str) -> list[Path]:
    """Writes the tables that the queries mention as Parquet files."""
    folder.mkdir()
    with duckdb_with("tpcds") as duckdb:
        duckdb.execute(f"CALL dsdgen(sf = {SCALE})")
        # Spark's texts follow an older edition of the benchmark.
        duckdb.execute("ALTER TABLE customer RENAME c_last_review_date_sk TO c_last_review_date")
        for (table,) in duckdb.sql("SHOW TABLES").fetchall():
            if table in queries:
                duckdb.table(table).write_parquet(str(folder / f"{table}.parquet"))
    return sorted(folder.iterdir())


def _load(driver: Driver, files: list[Path]) -> None:
    spark = driver.session()
    for file in files:
        # TPC-H has a table customer too.
        driver.server.sql(f"DROP TABLE IF EXISTS {file.stem}")
        with driver.bounded(spark):
            spark.sql(f"CREATE TABLE {CATALOG}.{file.stem} AS SELECT * FROM parquet.`{file}`")
        driver.server.await_applied(file.stem)
    say(f"TPC-DS: {len(files)} tables loaded at scale {SCALE}")


class _Sides:
    """Three sessions in which the same names mean Parquet, QuestDB, and QuestDB without pushdown."""

    def __init__(self, driver: Driver, files: list[Path]) -> None:
        self._driver = driver
        self._parquet = driver.session()
        for file in files:
            self._parquet.read.parquet(str(file)).createTempView(file.stem)
        self._questdb = {pushdown: driver.session(adaptive=True) for pushdown in ("on", "off")}
        for pushdown, spark in self._questdb.items():
            spark.conf.set(f"spark.sql.catalog.{CATALOG}.pushdown", pushdown)
            spark.sql(f"USE {CATALOG}")
            for file in files:  # Neither side pays for a table's first read.
                ask(driver, spark, f"SELECT * FROM {file.stem} LIMIT 1")

    def on_parquet(self, query: str) -> Answer:
        """Returns the right answer. This also warms the JVM up for both timed sides."""
        sessions = (self._parquet, *self._questdb.values())
        for spark in sessions:
            spark.conf.unset(_ANSI)
        right = ask(self._driver, self._parquet, query)
        if "DIVIDE_BY_ZERO" in right.error:
            say("TPC-DS: the next query divides by zero at this scale, so it runs with ANSI off")
            for spark in sessions:
                spark.conf.set(_ANSI, "false")
            right = ask(self._driver, self._parquet, query)
        return right

    def timed(self, query: str, right: Answer, rounds: range) -> tuple[float, float]:
        """Checks each answer. Returns the median seconds with and without pushdown, which take turns to go first."""
        seconds: dict[str, list[float]] = {"on": [], "off": []}
        for turn in rounds:
            for pushdown in ("on", "off") if turn % 2 else ("off", "on"):
                found = ask(self._driver, self._questdb[pushdown], query)
                if difference := found.difference(right):
                    raise _DifferentError(f"with pushdown={pushdown}, {difference}")
                seconds[pushdown].append(found.seconds)
        return median(seconds["on"]), median(seconds["off"])
