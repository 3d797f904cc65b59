"""The questions that the proof asks of a source, and what counts as the same answer.

To add a kind of case, write a method of :class:`Questions` and give it a weight in :data:`KINDS`.
"""

from __future__ import annotations

import random
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from integration.proofs.reads.rows import ROWS, UNORDERED
from integration.proofs.reads.sources import EXPECTED, Source
from tests.harness.predicates import ORDERS, Generator

TABLE = "<table>"
"""Stands for the source in a case's SQL."""
Answer = Sequence[tuple[str | None, ...]]

_TRAPS = {
    "indexed": ("indexed = 'a'", "indexed IS NULL", "indexed IN ('a', 'ab', 'b')"),
    "i16": ("i16 = 0",),
    "i8": ("i8 < 5",),
    "ip": ("ip IS NULL",),
    "day": ("day = DATE '2024-01-01'",),
    "clock": ("clock = TIMESTAMP_NTZ '2024-03-10 02:30:00'",),
}
"""Filters that have gone wrong. Each source that has the column gets them."""

_SUMMED = ("n", "i8", "i16", "i32", "i64", "f32", "f64", "dec18", "a name")
_UNITS = ("second", "minute", "hour", "hour", "day", "day", "week", "month", "quarter", "year")


@dataclass(frozen=True)
class Case:
    """A SELECT in Spark SQL."""

    columns: Sequence[str]
    rest: str = f"FROM {TABLE}"
    limit: int | None = None
    ordered: bool = False
    """Whether the order of the first column counts. Rows that are equal in it may come in any order."""

    def sql(self, table: str) -> str:
        """Returns the statement for a table."""
        limit = "" if self.limit is None else f" LIMIT {self.limit}"
        return f"SELECT {', '.join(self.columns)} {self.rest.replace(TABLE, table)}{limit}"

    def unlimited(self) -> Case:
        """Returns the case whose answer has all the rows from which a limit may choose."""
        # Spark may drop the ORDER BY of a subquery without a limit.
        return self if self.limit is None else replace(self, limit=ROWS * ROWS)

    def difference(self, found: Answer, unlimited: Answer) -> str | None:
        """Says how an answer differs from the right one, if it does."""
        expected = unlimited[: self.limit]
        wrong = Counter(found) - Counter(unlimited)
        if wrong or len(found) != len(expected):
            lost = Counter(unlimited) - Counter(found)
            first = f"wrong {next(iter(wrong), None)!r:.500}, lost {next(iter(lost), None)!r:.500}"
            return f"{len(found)} rows for {len(expected)}, {wrong.total()} wrong; first {first}"
        if self.ordered:
            for n, (row, right) in enumerate(zip(found, expected, strict=True)):
                if row[0] != right[0]:
                    return f"row {n} begins with {row[0]}, not {right[0]}"
        return None


class Questions:
    """Draws the cases of one source."""

    def __init__(self, source: Source, chance: random.Random) -> None:
        self._source = source
        self._chance = chance
        self._compared = {c: kind for c, kind in source.columns.items() if c not in UNORDERED}
        self._predicates = Generator(chance, self._compared)

    def draw(self, count: int) -> list[Case]:
        """Returns the cases that every source gets, and generated ones until there are ``count``."""
        names = _quoted(list(self._source.columns))
        cases = [
            self._rows(names, ""),
            # A server may answer a SELECT in another way if one of its columns is enough.
            *(self._rows([name], "") for name in names if len(names) < 5),
            *(
                self._rows(_quoted(["n", name]), f" WHERE {trap}")
                for name in self._source.columns
                for trap in _TRAPS.get(name, ())
            ),
        ]
        kinds = self._chance.choices(list(KINDS), list(KINDS.values()), k=count - len(cases))
        return cases + [kind(self) for kind in kinds]

    def filtered(self) -> Case:
        """Some columns of some rows."""
        return self._rows(self._some_columns(), self._where(1))

    def projected(self) -> Case:
        """Some columns of all rows."""
        return self._rows(self._some_columns(), "")

    def limited(self) -> Case:
        """Any few rows, or the first of a source that has an order."""
        return replace(self._rows(self._some_columns(), self._where(0.6)), limit=self._limit())

    def top(self) -> Case:
        """The first rows in an order, which is mostly that of time."""
        key = self._chance.choice(["ts"] * 3 + [self._chance.choice(list(self._compared))])
        # Adding zero makes 0.0 of -0.0, which is its equal in an order.
        shown = f"`{key}` + 0" if key in ("f32", "f64") else f"`{key}`"
        order = f"ORDER BY `{key}` {self._chance.choice(('ASC', 'DESC', 'DESC'))}"
        rest = f"FROM {TABLE}{self._where(0.6)} {order}"
        columns = [shown, *(name for name in self._some_columns() if name != shown)]
        return Case(columns, rest, self._limit(), ordered=True)

    def aggregated(self) -> Case:
        """One to three aggregates. They are few, because one that is not pushed keeps the others in Spark."""
        return self._groups([], self._chance.choice((1, 1, 2, 3)))

    def grouped(self) -> Case:
        """Aggregates by one or two keys, or the distinct keys alone."""
        keys = [self._key() for _ in range(self._chance.choice((1, 1, 2)))]
        return self._groups(keys, self._chance.choice((0, 1, 1, 2, 3)))

    def joined(self) -> Case:
        """The rows that match a few keys of a side that is broadcast."""
        key, few = self._join_key(), f"n % 29 = {self._chance.randrange(30)}"
        side = f"SELECT /*+ BROADCAST({EXPECTED}) */ {key} AS wanted FROM {EXPECTED} WHERE {few}"
        kind = self._chance.choice(("INNER", "INNER", "SEMI", "ANTI", "LEFT"))
        rest = f"FROM {TABLE} {kind} JOIN ({side}) ON {key} = wanted{self._where(0.3)}"
        return Case(self._some_columns(), rest)

    def bounded(self) -> Case:
        """The rows on one side of a value that a subquery computes."""
        key, operator = self._join_key(), self._chance.choice(("=", *ORDERS))
        value = f"SELECT max({key}) FROM {EXPECTED} WHERE n % 60 = {self._chance.randrange(61)}"
        return Case(self._some_columns(), f"FROM {TABLE} WHERE {key} {operator} ({value})")

    def _join_key(self) -> str:
        usual = [name for name in ("ts", "sym", "indexed") if name in self._compared]
        return f"`{self._chance.choice([*self._compared, *usual * 3])}`"

    def _key(self) -> str:
        if self._has_timestamp() and self._chance.random() < 0.3:
            return f"date_trunc('{self._chance.choice(_UNITS)}', ts)"
        key = self._join_key()
        # Spark 4.3 itself splits the nulls of a nanosecond type into several groups, so Parquet has no right answer.
        return "`ts`" if key == "`fine`" else key

    def _has_timestamp(self) -> bool:
        return self._compared["ts"].spark in ("TIMESTAMP", "TIMESTAMP_NTZ", "DATE")

    def _groups(self, keys: list[str], functions: int) -> Case:
        columns = [*keys, *(self._aggregate() for _ in range(functions))]
        where = self._where(0.6)
        if any("sum(`i64`)" in column or "avg(`i64`)" in column for column in columns):
            # Whether a sum overflows on its way depends on the order, also in Spark.
            where = f" WHERE i64 BETWEEN -{2**54} AND {2**54}"
        grouping = f" GROUP BY {', '.join(keys)}" if keys else ""
        return Case(columns, f"FROM {TABLE}{where}{grouping}")

    def _aggregate(self) -> str:
        function = self._chance.choice(("count", "min", "max", "sum", "avg"))
        if self._chance.random() < 0.2:
            return "count(*)"
        if function in ("sum", "avg"):
            return _added(
                function, self._chance.choice([c for c in _SUMMED if c in self._compared])
            )
        name = self._chance.choice([*self._compared, *["ts"] * 4])
        return f"{function}(`{name}`)" + (" + 0" if name in ("f32", "f64") else "")

    def _rows(self, columns: list[str], where: str) -> Case:
        if self._source.ordered:
            columns = ["`ts`", *(name for name in columns if name != "`ts`")]
        return Case(columns, f"FROM {TABLE}{where}", ordered=self._source.ordered)

    def _some_columns(self) -> list[str]:
        names = list(self._source.columns)
        count = min(len(names), self._chance.choice((1, 2, 3, 6)))
        chosen = self._chance.sample(names, count)
        # The row's number tells rows apart, but a read must also be right without it.
        return _quoted(["n", *chosen] if self._chance.random() < 0.7 else chosen)

    def _limit(self) -> int:
        return self._chance.choice((1, 2, 5, 30, 1000))

    def _where(self, share: float) -> str:
        if self._chance.random() >= share:
            return ""
        zoned = self._chance.random() < 0.2 and self._zoned()
        return f" WHERE {zoned or self._predicates.predicate()}"

    def _zoned(self) -> str | None:
        """Returns a filter as people write it, whose meaning may depend on the session's zone."""
        pick = self._chance.choice
        times = [c for c, kind in self._compared.items() if kind.spark.startswith(("TIME", "DATE"))]
        # The column us holds times that a zone would move out of range.
        times = [name for name in times if name != "us"]
        if not times:
            return None
        name, day = pick(times), pick(("2024-01-01", "2024-03-09", "2024-03-10", "2024-03-11"))
        clock = f"{day} {pick(('00:00', '02:00', '05:30', '20:00'))}:00"
        if self._has_timestamp() and self._chance.random() < 0.4:
            moment = pick((day, clock))
            return f"date_trunc('{pick(_UNITS)}', ts) {pick(('=', '<>', *ORDERS))} TIMESTAMP '{moment}'"
        left, right = pick(
            (
                (f"to_date({name})", f"DATE '{day}'"),
                (f"year({name})", "2024"),
                (name, f"'{day}'"),
                (name, f"DATE '{day}'"),
                (name, f"TIMESTAMP '{clock}'"),
                (name, f"TIMESTAMP_NTZ '{clock}'"),
            )
        )
        return f"{left} {pick(('=', *ORDERS))} {right}"


def _added(function: str, name: str) -> str:
    """Returns a sum or an average, without what the order of adding doubles can change."""
    value = f"{function}(`{name}`)"
    if name not in ("f32", "f64") and (function, name) != ("avg", "i64"):
        return value
    if name == "f64":
        # Two of its lowest values overflow, unless an infinity has come first.
        infinity = "double('Infinity')"
        value = f"if(isnan({value}) AND min(f64) > -{infinity}, {infinity}, {value})"
    # The factor keeps decimal fractions away from the ties of rounding.
    return f"format_string('%.6e', {value} / pi())"


def _quoted(names: list[str]) -> list[str]:
    return [f"`{name}`" for name in dict.fromkeys(names)]


KINDS: dict[Callable[[Questions], Case], int] = {
    Questions.filtered: 35,
    Questions.projected: 5,
    Questions.limited: 8,
    Questions.top: 10,
    Questions.aggregated: 12,
    Questions.grouped: 20,
    Questions.joined: 7,
    Questions.bounded: 3,
}
"""The kinds of case, and how often each is drawn."""
