"""Runs the queries of Spark's SQL tests on copies of their tables and views in QuestDB and in Parquet."""

from __future__ import annotations

import re
import uuid
from collections import Counter
from collections.abc import Callable
from typing import Any

from integration.proofs.reads import sql_files
from integration.proofs.reads.answers import Answer, ask
from integration.proofs.reads.driver import Driver, HungError
from integration.proofs.reads.sources import CATALOG
from integration.proofs.reads.sql_files import Statement
from integration.proofs.reads.trial import reason
from tests.harness.reports import say

_KEPT_TYPES = re.compile(
    r"boolean|\w*int|float|double|decimal.*|string|binary|date|timestamp(_ntz)?"
)
_READ_AS_NULL = {"nan", "inf", "-inf", str(-(2**31)), str(-(2**63))}
_NO_TABLE = "it reads no table that its file creates"


class _LeftOutError(Exception):
    """The query cannot be compared. The reason never depends on what the connector did."""


def run(driver: Driver, wanted: Callable[[str], bool], seed: int | None) -> dict[str, float]:
    """Runs the wanted queries, or a sample if there is a seed, and returns their figures."""
    files = sql_files.files()
    queries = [s for file in files.values() for s in file if s.is_query]
    queries = [query for query in queries if wanted(query.name) or wanted(query.file)]
    usable = [query for query in queries if query.tables]
    chosen = usable if seed is None else sql_files.sample(usable, seed)
    left_out = Counter({_NO_TABLE: len(queries) - len(usable)})
    left_out["it is not in this seed's sample; --all runs it"] = len(usable) - len(chosen)
    copies = _Copies(driver)
    equal = differing = 0
    for name in sorted({query.file for query in chosen}):
        file = _File(driver, copies, files[name])
        for query in (statement for statement in files[name] if statement in chosen):
            try:
                difference = file.difference(query)
            except _LeftOutError as why:
                left_out[str(why)] += 1
                continue
            except HungError as error:
                difference, file = str(error), _File(driver, copies, files[name])
            except Exception as error:
                difference = f"its tables cannot be copied: {reason(error)}"
            if difference:
                say(f"SQL test {query.name} DIFFERS: {' '.join(query.text.split())}: {difference}")
            equal += not difference
            differing += bool(difference)
        say(f"SQL tests up to {name}: {equal} equal, {differing} differing")
    for cause, count in (+left_out).most_common():
        say(f"SQL tests: {count} of {len(queries)} left out, each because {cause}")
    return {"sql_equal": equal, "sql_left_out": left_out.total(), "differing": differing}


class _Copies:
    """Tables in Parquet and QuestDB. Many files have the same rows, which are loaded once."""

    def __init__(self, driver: Driver) -> None:
        self._work = driver.work
        self._names: dict[str, str] = {}

    def of(self, frame: Any) -> tuple[str, str]:
        """Returns the names in Spark SQL of a frame's copies in Parquet and in QuestDB."""
        for name, kind in frame.dtypes:
            if not _KEPT_TYPES.fullmatch(kind):
                family = re.split(r"\W", kind)[0]
                raise _LeftOutError(f"QuestDB does not keep the type {family}")
            if kind in ("tinyint", "smallint"):  # The connector stores them as INT.
                frame = frame.withColumn(name, frame[name].cast("int"))
        rows = frame.collect()
        for row in rows:
            for value, (_, kind) in zip(row, frame.dtypes, strict=True):
                if (kind, value) == ("boolean", None) or repr(value) in _READ_AS_NULL:
                    raise _LeftOutError(f"QuestDB cannot hold the {kind} {value}")
        content = repr((frame.dtypes, rows))
        table = self._names.get(content, f"sql_{uuid.uuid4().hex}")
        parquet, questdb = f"parquet.`{self._work / table}`", f"{CATALOG}.{table}"
        if content not in self._names:
            frame.coalesce(1).write.parquet(str(self._work / table))
            frame.sparkSession.sql(f"CREATE TABLE {questdb} AS SELECT * FROM {parquet}")
            self._names[content] = table
        return parquet, questdb


class _File:
    """One session runs a file's preparations as they are. In two others, views of the same names show the copies."""

    def __init__(self, driver: Driver, copies: _Copies, statements: list[Statement]) -> None:
        self._driver = driver
        self._copies = copies
        self._pending = [statement for statement in statements if not statement.is_query]
        self._original, self._parquet, self._questdb = (driver.session() for _ in range(3))
        self._shown: dict[str, str] = {}
        database = f"sql_{uuid.uuid4().hex}"
        self._original.conf.set("spark.sql.legacy.createHiveTableByDefault", "false")
        self._original.sql(f"CREATE DATABASE {database}")
        self._original.sql(f"USE {database}")

    def difference(self, query: Statement) -> str:
        """Says how QuestDB's answer differs, if it does. Queries must come in the order of the file."""
        while self._pending and self._pending[0].number < query.number:
            self._prepare(self._pending.pop(0).text)
        for table in sorted(query.tables - set(self._shown)):
            self._show(table)
        right = ask(self._driver, self._parquet, query.text)
        if right.error:
            code = re.match(r"\[(\w+)", right.error)
            raise _LeftOutError(f"it fails on Parquet: {code[1] if code else 'no error class'}")
        plan = self._parquet.sql(query.text)._jdf.queryExecution().analyzed()
        if "] parquet" not in plan.toString():
            raise _LeftOutError(_NO_TABLE)
        found = ask(self._driver, self._questdb, query.text)
        difference = found.difference(right)
        if difference and not found.error and self._depends_on_order(query, right):
            say(f"SQL test {query.name} has no single right answer: {difference}")
            raise _LeftOutError("Parquet's own answer changes with the order of the rows")
        return difference

    def _prepare(self, text: str) -> None:
        """Some statements are meant to fail. A query that needed one then fails on Parquet, and is counted."""
        ask(self._driver, self._original, text)
        if re.match(r"(set|reset|declare)\b", text, re.I):
            for spark in (self._parquet, self._questdb):
                ask(self._driver, spark, text)
        else:
            self._shown.clear()

    def _show(self, table: str) -> None:
        with self._driver.bounded(self._original):
            if not self._original.catalog.tableExists(table):
                for spark in (self._parquet, self._questdb):
                    spark.catalog.dropTempView(table)
                return
            parquet, questdb = self._copies.of(self._original.table(table))
            for spark, copy in ((self._parquet, parquet), (self._questdb, questdb)):
                spark.sql(f"SELECT * FROM {copy}").createOrReplaceTempView(table)
            self._shown[table] = parquet

    def _depends_on_order(self, query: Statement, right: Answer) -> bool:
        """Whether Parquet gives another answer from shuffled rows, as with ``first`` or a bare ``LIMIT``."""
        shown = {table: self._shown.pop(table) for table in query.tables & set(self._shown)}
        for order in ("monotonically_increasing_id() DESC", "rand(1)", "rand(2)", "rand(3)"):
            for table, copy in shown.items():
                path = str(self._driver.work / uuid.uuid4().hex)
                self._parquet.sql(f"SELECT * FROM {copy} SORT BY {order}").write.parquet(path)
                self._parquet.read.parquet(path).createOrReplaceTempView(table)
            other = ask(self._driver, self._parquet, query.text)
            if not other.error and other.difference(right):
                return True
        return False
