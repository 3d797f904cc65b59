"""Uses each function name and keyword of the server as a column's name. Parquet has the same rows under plain names."""

from __future__ import annotations

import random
import uuid
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from integration.proofs.reads.answers import Answer, ask
from integration.proofs.reads.driver import Driver, HungError
from integration.proofs.reads.sources import CATALOG
from integration.proofs.reads.trial import reason
from tests.harness.database import QuestDb
from tests.harness.reports import say
from tests.harness.ways import load

_PER_TABLE = 40
_TIMESTAMPS = 20
"""How many names a sample makes the designated timestamp, which takes a table for each."""
_START_MICROS = 1_710_000_000_000_000
_STEP_MICROS = 3_600_000_000


@dataclass(frozen=True)
class _Column:
    """Its place in the table gives its type and values: 0 is the designated timestamp, and texts and numbers follow."""

    name: str
    place: int

    @property
    def type(self) -> str:
        return ("INT", "SYMBOL", "LONG", "VARCHAR")[self.place % 4] if self.place else "TIMESTAMP"

    def value(self, row: int) -> str:
        """A literal in both dialects. Only the row whose number is the column's place has a unique value."""
        if not self.place:
            return str(_START_MICROS + row * _STEP_MICROS)
        number = self.place * 10 + (9 if row == self.place else row % 3)
        return "NULL" if not row else f"'v{number}'" if self.place % 2 else str(number)


def _rows(columns: Sequence[_Column]) -> str:
    return ", ".join(f"({', '.join(c.value(r) for c in columns)})" for r in range(_PER_TABLE + 3))


def _questions(columns: Sequence[_Column], way: str) -> dict[str, str]:
    """Returns queries in which ``{t}`` stands for the table, and ``{c0}`` for the column in place 0."""
    if len(columns) == 1:
        late = f"{{c0}} > timestamp_micros({columns[0].value(5)})"
        return {
            "times": f"SELECT {{c0}}, 0 FROM {{t}} WHERE {late}"
            " UNION ALL (SELECT {c0}, -1 FROM {t} ORDER BY {c0} DESC LIMIT 3)"
            " UNION ALL SELECT max({c0}), count(*) FROM {t} GROUP BY date_trunc('day', {c0})"
        }
    unique = {f"{{c{column.place}}}": column.value(column.place) for column in columns[1:]}
    listed = ", ".join(reversed(unique))
    questions = {
        "select list": f"SELECT {listed} FROM {{t}} LIMIT 100",
        "filter": f"SELECT {{c0}} FROM {{t}} WHERE {' AND '.join(map(' <> '.join, unique.items()))}",
        "group": f"SELECT {listed}, count(*) FROM {{t}} GROUP BY {listed}",
    }
    if way == "table":
        numbers = [key for key, value in unique.items() if value.isdigit()]
        functions = [*(f"count({key})" for key in unique), *(f"max({key})" for key in numbers)]
        questions["aggregate"] = f"SELECT {', '.join(functions)} FROM {{t}}"
        # A grouping by many keys need not be pushed.
        questions["single key"] = " UNION ALL ".join(
            f"SELECT string({key}), count(*) FROM {{t}} GROUP BY {key}" for key in unique
        )
    return questions


def run(
    driver: Driver, wanted: Callable[[str], bool], seed: int, *, sample: bool
) -> dict[str, float]:
    """Tries the wanted names, and returns their figures."""
    names = _names(driver.server, wanted)
    random.Random(f"{seed} names").shuffle(names)
    times = names[:_TIMESTAMPS] if sample else names
    tables = [["ts", *names[at : at + _PER_TABLE]] for at in range(0, len(names), _PER_TABLE)]
    tables += [[name] for name in times]
    trial, differing = _Trial(driver), 0
    for number, table in enumerate(tables, 1):
        try:
            differing += trial.differing([_Column(name, at) for at, name in enumerate(table)])
        except HungError as error:
            say(f"names {','.join(table)} DIFFERS: {error}")
            trial, differing = _Trial(driver), differing + 1
        say(f"names: {number} of {len(tables)} tables, {differing} differing")
    return {"names": len(names), "names_as_timestamp": len(times), "differing": differing}


def _names(server: QuestDb, wanted: Callable[[str], bool]) -> list[str]:
    """Asks the server for its words, and whether a column may have each as its name."""
    words = server.sql("SELECT name FROM functions()") + server.sql(
        "SELECT keyword FROM keywords()"
    )
    names, refused = [], []
    for name in filter(wanted, sorted({word.lower() for (word,) in words})):
        try:
            # The table exists after the first name, but the statement is still parsed.
            server.sql(f'CREATE TABLE IF NOT EXISTS names_allowed ("{name}" INT)')
            names.append(name)
        except RuntimeError as error:
            if "invalid characters" not in str(error):
                raise
            refused.append(name)
    say(f"names: {len(refused)} left out, because no column may have them: {' '.join(refused)}")
    return names


class _Trial:
    """Asks the questions of one table after another."""

    def __init__(self, driver: Driver) -> None:
        self._driver = driver
        self._spark: Any = driver.session()
        self._right: dict[str, Answer] = {}
        columns = [_Column(f"c{place}", place) for place in range(_PER_TABLE + 1)]
        self._plain = {column.name: column.name for column in columns}
        casts = {"TIMESTAMP": "timestamp_micros", "INT": "int", "LONG": "bigint"}
        typed = ", ".join(
            f"{casts.get(c.type, 'string')}(col{c.place + 1}) {c.name}" for c in columns
        )
        path = str(driver.work / "names")
        rows = self._spark.sql(f"SELECT {typed} FROM VALUES {_rows(columns)}")
        rows.coalesce(1).write.parquet(path, mode="overwrite")
        self._spark.read.parquet(path).createTempView("plain")

    def differing(self, columns: list[_Column]) -> int:
        """Prints and counts the questions whose answers differ."""
        table, count = self._create(columns), 0
        for way in ("table", "view", "query"):
            for kind in _questions(columns, way):
                if difference := self._difference(table, columns, way, kind):
                    few = columns
                    if not count:
                        few, difference = self._narrowed(columns, way, kind, difference)
                    names = ",".join(column.name for column in few[1:] or few)
                    say(f"names {names}: the {kind} of a {way} DIFFERS: {difference}")
                    count += 1
        return count

    def _narrowed(
        self, columns: list[_Column], way: str, kind: str, difference: str
    ) -> tuple[list[_Column], str]:
        """Halves a table for as long as one half still differs."""
        time, *others = columns
        for half in (others[::2], others[1::2]) if len(others) > 1 else ():
            fewer = [time, *half]
            if still := self._difference(self._create(fewer), fewer, way, kind):
                return self._narrowed(fewer, way, kind, still)
        return columns, difference

    def _create(self, columns: list[_Column]) -> str:
        server, table = self._driver.server, f"names_{uuid.uuid4().hex}"
        declared = ", ".join(f'"{column.name}" {column.type}' for column in columns)
        ending = f'TIMESTAMP("{columns[0].name}") PARTITION BY DAY WAL'
        server.sql(f"CREATE TABLE {table} ({declared}) {ending}")
        server.sql(f"INSERT INTO {table} VALUES {_rows(columns)}")
        server.sql(f"CREATE VIEW {table}_view AS (SELECT * FROM {table})")
        return table

    def _difference(self, table: str, columns: list[_Column], way: str, kind: str) -> str:
        driver, spark = self._driver, self._spark
        question = _questions(columns, way)[kind]
        if question not in self._right:
            self._right[question] = ask(driver, spark, question.format(t="plain", **self._plain))
        if way == "query":
            with driver.bounded(spark):
                try:
                    frame = load(spark, driver.server, query=f"SELECT * FROM {table}")
                    frame.createOrReplaceTempView("selected")
                except Exception as error:
                    return reason(error)
        catalog = f"{CATALOG}_tasks" if len(columns) == 1 else CATALOG
        source = {
            "table": f"{catalog}.{table}",
            "view": f"{catalog}.{table}_view",
            "query": "selected",
        }
        # Spark has such names too, like current_user, unless they are qualified.
        names = {f"c{column.place}": f"t.`{column.name}`" for column in columns}
        found = ask(driver, spark, question.format(t=f"{source[way]} t", **names))
        return found.difference(self._right[question])
