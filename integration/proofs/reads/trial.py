"""Asks QuestDB and Parquet the same questions, in each zone and by each way to read."""

from __future__ import annotations

import json
import random
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from itertools import zip_longest
from pathlib import Path
from typing import Any

from integration.proofs.reads.cases import Answer, Case, Questions
from integration.proofs.reads.rows import as_frame
from integration.proofs.reads.sources import CATALOG, EXPECTED, SOURCES, Database, Source
from tests.harness import servers
from tests.harness.database import QuestDb
from tests.harness.predicates import INTERPRETED

ZONES = ("America/New_York", "Asia/Kolkata", "UTC")
"""The product writes its tables in the first, and TPC-H runs there."""
THREADS = 3
CASES_PER_JOB = 25
SEVERAL_TASKS = 4


@dataclass
class Outcome:
    """What the cases of one source showed."""

    source: str
    cases: int = 0
    with_rows: int = 0
    """The cases whose right answer is not empty."""
    differing: list[str] = field(default_factory=list)


def available(spark: Any) -> list[Source]:
    """Returns the sources that the selected server and this Spark can have."""
    return [
        source
        for source in SOURCES.values()
        if not (source.real_only and servers.scriptable())
        and not (source.nanos and spark.version < "4.3")
    ]


def new_session(spark: Any, server: QuestDb) -> Any:
    """Returns a session in New York with its own views and settings, and with the server as two catalogs."""
    session = spark.newSession()
    settings = INTERPRETED | {
        "spark.sql.session.timeZone": ZONES[0],
        "spark.sql.parquet.datetimeRebaseModeInRead": "CORRECTED",
        f"spark.sql.catalog.{CATALOG}_tasks.tasks": str(SEVERAL_TASKS),
    }
    for name in (CATALOG, f"{CATALOG}_tasks"):
        settings[f"spark.sql.catalog.{name}"] = "org.questdbsf.spark.QuestDbCatalog"
        settings[f"spark.sql.catalog.{name}.addr"] = server.addr
    for key, value in settings.items():
        session.conf.set(key, value)
    return session


def reason(error: Exception) -> str:
    """Returns the beginning of an error as one line."""
    return " ".join(str(error).split())[:500]


def run(
    spark: Any, server: QuestDb, work: Path, sources: Sequence[Source], seed: int, each: int
) -> Iterator[Outcome]:
    """Runs at least ``each`` cases on each source. A source's cases do not depend on the other sources."""
    database = Database(server, seed)

    def one(source: Source) -> Outcome:
        chance = random.Random(f"{seed} cases of {source.name}")
        return _Trial(new_session(spark, server), database, source).run(work, chance, each)

    with ThreadPoolExecutor(THREADS) as pool:
        yield from pool.map(one, sources)


class _Trial:
    """The cases of one source, in a session of their own."""

    def __init__(self, spark: Any, database: Database, source: Source) -> None:
        self._spark = spark
        self._database = database
        self._source = source
        self._outcome = Outcome(source.name)

    def run(self, work: Path, chance: random.Random, count: int) -> Outcome:
        spark, source = self._spark, self._source
        # Some parts of Spark take their settings from the thread's active session.
        spark._jvm.org.apache.spark.sql.SparkSession.setActiveSession(spark._jsparkSession)
        if source.nanos:
            spark.conf.set("spark.sql.timestampNanosTypes.enabled", "true")
        rows = source.build(self._database)
        path = work / f"{source.name}.parquet"
        as_frame(spark, source.columns, rows, path).createOrReplaceTempView(EXPECTED)
        cases = Questions(source, chance).draw(count)
        try:
            if source.write:
                source.write(spark, self._database.server)
            tables = self._tables()
        except Exception as error:
            self._outcome.differing.append(f"it cannot be written or loaded: {reason(error)}")
            return self._outcome
        for z, zone in enumerate(ZONES):
            spark.conf.set("spark.sql.session.timeZone", zone)
            asked = [(case, chance.choice(tables)) for case in cases[z :: len(ZONES)]]
            for first in range(0, len(asked), CASES_PER_JOB):
                self._compare(zone, asked[first : first + CASES_PER_JOB])
        return self._outcome

    def _tables(self) -> list[str]:
        """Returns the source's names in Spark: by format and by catalog, with one task and with several.

        Raises if one of them has other columns or types than Parquet.
        """
        source = self._source
        options = {"addr": self._database.server.addr, **(source.options or {"table": source.name})}
        tables = (
            [] if source.options else [f"{CATALOG}{end}.{source.name}" for end in ("", "_tasks")]
        )
        for view, tasks in (("format", 1), ("format_tasks", SEVERAL_TASKS)):
            reader = self._spark.read.format("questdb-sf").options(tasks=tasks, **options)
            reader.load().createOrReplaceTempView(view)
            tables.append(view)
        for table in tables:
            if (found := self._types(table)) != (right := self._types(EXPECTED)):
                wrong = [pair for pair in zip_longest(found, right) if pair[0] != pair[1]]
                raise ValueError(f"{table} has other columns than Parquet: {wrong}")
        return tables

    def _types(self, table: str) -> list[tuple[str, Any]]:
        """Returns the name and type of each column. PySpark's own schema has no types with nanoseconds."""
        schema = json.loads(self._spark.table(table)._jdf.schema().json())
        return [(column["name"], column["type"]) for column in schema["fields"]]

    def _compare(self, zone: str, asked: list[tuple[Case, str]]) -> None:
        right = self._answers([(case.unlimited(), EXPECTED) for case, _ in asked])
        for (case, table), found, expected in zip(asked, self._tried(asked), right, strict=True):
            self._outcome.cases += 1
            self._outcome.with_rows += bool(expected)
            difference = found if isinstance(found, str) else case.difference(found, expected)
            if difference:
                self._outcome.differing.append(f"in {zone}, {case.sql(table):.2000}: {difference}")

    def _tried(self, asked: list[tuple[Case, str]]) -> Sequence[Answer | str]:
        """Returns each answer, or the error in its place. A job that fails is halved to find its cause."""
        try:
            return self._answers(asked)
        except Exception as error:
            if len(asked) == 1:
                return [reason(error)]
            half = len(asked) // 2
            answers = [*self._tried(asked[:half]), *self._tried(asked[half:])]
            if not any(isinstance(answer, str) for answer in answers):
                answers[0] = f"a job of {len(asked)} cases failed, and none alone: {reason(error)}"
            return answers

    def _answers(self, asked: list[tuple[Case, str]]) -> list[Answer]:
        """Runs cases in one job. Values come as text, because Python has no year 294247 and no nanoseconds."""
        selects = []
        for number, (case, table) in enumerate(asked):
            names = [f"c{n}" for n in range(len(case.columns))]
            texts = ", ".join(f"string({name})" for name in names)
            inner = f"({case.sql(table)}) AS answer({', '.join(names)})"
            selects.append(f"SELECT {number}, array({texts}) FROM {inner}")
        answers: list[list[tuple[str | None, ...]]] = [[] for _ in asked]
        # Each task deserializes the whole union, so one task reads all partitions.
        for number, values in self._spark.sql(" UNION ALL ".join(selects)).coalesce(1).collect():
            answers[number].append(tuple(values))
        return list(answers)
