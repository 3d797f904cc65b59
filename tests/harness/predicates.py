"""Seeded predicates in Spark SQL, tables of edge values, and the comparison of reads with and without pushdown."""

from __future__ import annotations

import random
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from decimal import Decimal
from typing import Any

from tests.harness.kinds import DAY_MICROS, LONG_MAX
from tests.harness.sending import START
from tests.harness.server import ServerProcess
from tests.harness.ways import load

ROWS = 120
SCANS_PER_JOB = 50
INT_MAX = 2**31 - 1
ORDERS = ("<", "<=", ">", ">=")
INTERPRETED = {
    "spark.sql.codegen.wholeStage": "false",
    "spark.sql.codegen.factoryMode": "NO_CODEGEN",
    "spark.sql.subexpressionElimination.enabled": "false",
    "spark.sql.adaptive.enabled": "false",
    "spark.sql.legacy.parameterSubstitution.constantsOnly": "true",  # or all SQL is parsed twice
    "spark.sql.ui.explainMode": "simple",
}
"""Compiling a predicate costs far more than running it on a few rows."""


@dataclass(frozen=True)
class Column:
    """A column's type in QuestDB and in Spark, its values, and further literals that no row has."""

    type: str
    spark: str
    values: Sequence[Any]
    absent: Sequence[Any] = ()
    micros: Decimal = Decimal(1)
    """The microseconds in one unit of a time."""


def _integers(name: str, bits: int, nullable: bool) -> Column:
    most = 2 ** (bits - 1) - 1
    values = [None if nullable else -most - 1, -most, -1, 0, 1, 2, 7, most - 1, most]
    wide = [-INT_MAX - 1, INT_MAX + 1, 2**53, 2**53 + 1] if bits == 64 else []
    return Column(name, name, values + wide, [-most - 1, -2, 3])


def _decimals(digits: int, scale: int) -> Column:
    numbers = [10**digits - 1, 1 - 10**digits, -10, -1, 0, 1, 10, 15]
    name = f"DECIMAL({digits},{scale})"
    values = [None, *(Decimal(f"{n}E-{scale}") for n in numbers)]
    return Column(name, name, values, [Decimal(f"2E-{scale}")])


def _floats(name: str, *values: str) -> Column:
    shared = [
        None,
        "NaN",
        "Infinity",
        "-Infinity",
        "0.0",
        "-0.0",
        "1.0",
        "0.1",
        "-1.0E-5",
        "1.0E-11",
    ]
    return Column(name, name, [*shared, *values], ["0.5"])


_TEXTS = [
    *(None, "", " ", "a", "A", "ab", "abc", "b", "1", "12", "null", "NULL", "NaN", "true", "$1"),
    *("'", "''", "'a'", "it's", '"', '"a"', "') OR true --", "/*", "?", ".*", "a\nb"),
    *("%", "a%", "a%b", "_", "a_b", "axb", "\\", "a\\", "\\%", "a\\b"),
    *(
        "ü",
        "漢字",
        "\uffff",
        "\ufffd",
        "😀",
        "a😀b",
        "😁",
        "\U0010ffff",
        "a long text with ü and 😀",
    ),
]
_NO_TEXTS = ["absent", "a\0", b"\xff", b"\xed\xa0\xbd", b"\xf0\x9f"]
"""Bytes are text that is not UTF-8: a lone surrogate, half a character."""
_TIMES = [None, -INT_MAX - 1, -1001, -1000, -1, 0, 1, 999, 1000, 1001, 1_709_251_199_123]
_UUID = "00112233-4455-6677-8899-aabbccddeeff"
_MOMENTS = [START + n // 2 * DAY_MICROS // 20 for n in range(ROWS)]
"""Three days, in which two rows share each time."""

COLUMNS = {
    "bool": Column("BOOLEAN", "BOOLEAN", [True, False]),
    "i8": _integers("BYTE", 8, nullable=False),
    "i16": _integers("SHORT", 16, nullable=False),
    "i32": _integers("INT", 32, nullable=True),
    "i64": _integers("LONG", 64, nullable=True),
    "f32": _floats("FLOAT", "1.0000001", "1.2E-38", "3.4028234E38", "1.6777216E7"),
    "f64": _floats(
        "DOUBLE", "1.00000000001", "0.99999999999", "4.9E-324", "-1.7976931348623157E308"
    ),
    **{f"dec{p}": _decimals(p, s) for p, s in ((2, 1), (4, 0), (9, 3), (18, 3), (38, 10))},
    "us": Column("TIMESTAMP", "TIMESTAMP", [*_TIMES, -LONG_MAX, LONG_MAX]),
    "ms": Column("DATE", "TIMESTAMP", _TIMES, micros=Decimal(1000)),
    "ns": Column("TIMESTAMP_NS", "LONG", [*_TIMES, -LONG_MAX, LONG_MAX], [-LONG_MAX - 1]),
    "text": Column("VARCHAR", "STRING", _TEXTS, _NO_TEXTS),
    "utf16": Column("STRING", "STRING", _TEXTS, _NO_TEXTS),
    "sym": Column("SYMBOL", "STRING", _TEXTS, _NO_TEXTS),
    "indexed": Column("SYMBOL INDEX", "STRING", _TEXTS, _NO_TEXTS),
    "letter": Column("CHAR", "STRING", [None, *"aZ10é漢\uffff' "], ["", "ab", "b", "\0"]),
    "id": Column(
        "UUID",
        "STRING",
        [None, _UUID, *(re.sub(r"\w", digit, _UUID) for digit in "08f")],
        [_UUID.upper(), "80000000-0000-0000-8000-000000000000", "", "x"],
    ),
    "ip": Column(
        "IPv4",
        "STRING",
        [None, "0.0.0.1", "10.1.2.3", "128.0.0.0", "255.255.255.255"],
        ["0.0.0.0", "010.1.2.3", "10.1.2.3/8", "256.0.0.1", ""],
    ),
    "geo": Column("GEOHASH(2c)", "STRING", [None, "00", "u3", "zz"], ["u"]),
    "a name": _integers("INT", 32, nullable=True),
    "late_i16": _integers("SHORT", 16, nullable=False),
    "late_i64": _integers("LONG", 64, nullable=True),
    "late_sym": Column("SYMBOL", "STRING", _TEXTS[:8]),
}
"""Those named ``late`` are added to a table that already has rows."""
_MICROS = COLUMNS | {"ts": Column("TIMESTAMP", "TIMESTAMP", _MOMENTS, [-1, 0, LONG_MAX])}
_NANOS = COLUMNS | {
    "ts": Column(
        "TIMESTAMP_NS",
        "LONG",
        [1000 * micros + (0, 0, 0, 1, 0, 999)[n % 6] for n, micros in enumerate(_MOMENTS)],
        [-LONG_MAX - 1, -1, 0, LONG_MAX],
    )
}
_TRUNCATED = _NANOS | {
    name: replace(_NANOS[name], spark="TIMESTAMP", micros=Decimal("0.001")) for name in ("ns", "ts")
}
SOURCES = {
    "micros": (_MICROS, {"table": "micros"}),
    "nanos": (_NANOS, {"table": "nanos", "nanos": "long"}),
    "truncated": (_TRUNCATED, {"table": "nanos", "nanos": "truncate"}),
    "subquery": (_MICROS, {"query": "SELECT * FROM micros WHERE n != 7", "nanos": "long"}),
}
"""The columns and the options of each way to read. No predicate is pushed into a query."""


def create_tables(server: ServerProcess) -> None:
    """Creates the tables of :data:`SOURCES` by SQL, which can also store infinities."""
    chance = random.Random(0)
    for table, columns in (("micros", _MICROS), ("nanos", _NANOS)):
        cells = {"n": [str(n) for n in range(ROWS)]}
        for name, column in columns.items():
            values = [column.values[n % len(column.values)] for n in range(ROWS)]
            if name != "ts":
                chance.shuffle(values)
            cells[name] = [stored(value) for value in values]
        names = [name for name in columns if not name.startswith("late")]
        listed = ", ".join(f'"{name}" {columns[name].type}' for name in names)
        server.sql(f"CREATE TABLE {table} (n INT, {listed}) TIMESTAMP(ts) PARTITION BY DAY WAL")
        for first in range(0, ROWS, 20):
            if first == 20:
                for name in (name for name in columns if name.startswith("late")):
                    server.sql(f"ALTER TABLE {table} ADD COLUMN {name} {columns[name].type}")
                    names.append(name)
                server.await_applied(table)
            rows = (", ".join(cells[c][n] for c in ("n", *names)) for n in range(first, first + 20))
            server.sql(f"INSERT INTO {table} VALUES ({'), ('.join(rows)})")
        server.assert_count(table, ROWS)


def stored(value: Any) -> str:
    """A literal in QuestDB's SQL. Floating-point values are text, because a cast makes null of an infinity."""
    if value is None:
        return "null"
    if isinstance(value, Decimal):
        return f"{value:f}m"
    return "'" + value.replace("'", "''") + "'" if isinstance(value, str) else str(value)


def _quoted(text: str | bytes) -> str:
    """A string literal in Spark SQL."""
    if isinstance(text, bytes):
        return f"CAST(X'{text.hex()}' AS STRING)"
    return "'" + re.sub(r"['\\\0\n]", lambda found: f"\\u{ord(found[0]):04x}", text) + "'"


class Generator:
    """Makes predicates. Operators are written as functions, because Spark parses nested parentheses slowly."""

    def __init__(self, chance: random.Random, columns: dict[str, Column]) -> None:
        self._chance = chance
        self._columns = columns

    def predicate(self) -> str:
        """A tree over few columns, because a server merges the conditions on one column."""
        pool = [*self._columns, *["ts"] * 5, *("indexed", "sym", "text") * 2]
        pool = [name for name in pool if name in self._columns]
        names = self._chance.choices(pool, k=self._chance.choice((1, 2, 3)))
        if self._chance.random() < 0.005:
            tree = self._leaf(names[0])
            for level in range(self._chance.choice((20, 70))):
                leaf = self._leaf(self._chance.choice(names))
                tree = f"`or`({tree}, {leaf})" if level % 2 else f"`and`({tree}, `not`({leaf}))"
            return tree
        return self._tree(names, self._chance.choice((0, 0, 1, 1, 2, 3)))

    def _tree(self, names: list[str], depth: int) -> str:
        if depth == 0:
            tree = self._leaf(self._chance.choice(names))
        else:
            left, right = (self._tree(names, d) for d in (depth - 1, self._chance.randrange(depth)))
            tree = f"`{self._chance.choice(('and', 'or'))}`({left}, {right})"
        return f"`not`({tree})" if self._chance.random() < 0.25 else tree

    def _leaf(self, name: str) -> str:
        column, pick = self._columns[name], self._chance.choice
        forms = ["null", "equal", "equal", "in", "in", "order"]
        if column.spark != "STRING":
            forms += ["order", "order", "between"]
        elif column.values[1] == "":
            forms += ["like"] * 4
        form, name = pick(forms), f"`{name}`"
        if form == "null":
            return f"{pick(('isnull', 'isnotnull'))}({name})"
        if form == "between":
            return f"`and`({name} >= {self._literal(column)}, {name} <= {self._literal(column)})"
        if form == "in":
            return f"{name} IN ({', '.join(self._list(column))})"
        if form == "like":
            function = pick(("startswith", "endswith", "contains"))
            return f"{function}({name}, {self._literal(column)})"
        operands = [name, self._literal(column)]
        self._chance.shuffle(operands)
        operator = pick(ORDERS if form == "order" else ("=", "=", "<>", "<=>"))
        return f"{operands[0]} {operator} {operands[1]}"

    def _list(self, column: Column) -> list[str]:
        size = self._chance.choice((2, 2, 2, 3, 3, 5, 14))
        literals = [self._literal(column) for _ in range(size)]
        if self._chance.random() < 0.1:
            literals.append("NULL")
        if self._chance.random() < 0.03:
            form = {
                "STRING": "'{}'",
                "TIMESTAMP": "timestamp_micros({})",
                "LONG": "{}L",
                "INT": "{}",
            }
            if column.spark in form:
                more = range(self._chance.choice((40, 40, 40, 40, 900, 1100)))
                literals += [form[column.spark].format(3 * n) for n in more]
        return literals

    def _literal(self, column: Column) -> str:
        value = self._chance.choice([v for v in (*column.values, *column.absent) if v is not None])
        if column.spark == "STRING":
            return _quoted(value)
        if column.spark == "TIMESTAMP":
            micros = int(value * column.micros) + self._chance.choice((-1, 0, 0, 0, 1))
            micros = self._chance.choice([micros] * 30 + [-LONG_MAX - 1, LONG_MAX])
            return f"timestamp_micros({min(micros, LONG_MAX)})"
        if type(value) is int and self._chance.random() < 0.1:
            # Spark casts the column to such a literal's type, or finds that it need not.
            return self._chance.choice((f"{value}.5", f"{value}L", "5000000000L"))
        return f"CAST('{value}' AS {column.spark})"


@dataclass
class Comparison:
    """What happened to some predicates."""

    predicates: int = 0
    selective: int = 0
    """Those that keep some rows and drop others."""
    scans: int = 0
    """Spark makes no scan for a predicate that it knows to be false."""
    pushed: int = 0
    """Scans whose SQL has a condition."""
    filtered_again: int = 0
    differing: list[str] = field(default_factory=list)

    def assert_same_rows(self) -> None:
        """Asserts that no result differs, and that the comparison could have found a difference."""
        assert not self.differing, "\n".join(sorted(self.differing, key=len)[:20])
        assert self.selective > 0.6 * self.predicates, self
        assert self.pushed > 0.6 * self.predicates, self
        assert self.scans - self.filtered_again > 0.4 * self.predicates, self


@contextmanager
def views(spark: Any, server: ServerProcess) -> Iterator[None]:
    """Offers each source as a view of its name, and with ``_off`` after the name without pushdown."""
    try:
        for key, value in INTERPRETED.items():
            spark.conf.set(key, value)
        for name, (_, given) in SOURCES.items():
            options = {"wait_for_wal": "off", **given}  # saves two requests for each scan
            load(spark, server, **options).createOrReplaceTempView(name)
            load(spark, server, pushdown="off", **options).createOrReplaceTempView(f"{name}_off")
        yield
    finally:
        for key in INTERPRETED:
            spark.conf.unset(key)
        for name in SOURCES:
            spark.catalog.dropTempView(name)
            spark.catalog.dropTempView(f"{name}_off")


def compare(spark: Any, count: int, seed: int) -> Comparison:
    """Generates predicates and runs each with and without pushdown. Needs :func:`views`."""
    chance = random.Random(seed)
    result = Comparison()
    for source, percent in (("micros", 60), ("nanos", 20), ("truncated", 20)):
        generator = Generator(chance, SOURCES[source][0])
        predicates = [generator.predicate() for _ in range(count * percent // 100)]
        for first in range(0, len(predicates), SCANS_PER_JOB):
            _compare(spark, source, predicates[first : first + SCANS_PER_JOB], result)
    return result


def _compare(spark: Any, source: str, predicates: list[str], result: Comparison) -> None:
    truths = spark.sql(f"SELECT n, array({', '.join(predicates)}) FROM {source}_off").collect()
    scans = (f"SELECT {p}, n FROM {source} WHERE {text}" for p, text in enumerate(predicates))
    # Each task deserializes the whole union, so there are few.
    union = spark.sql(" UNION ALL ".join(scans)).coalesce(2)
    found = defaultdict(list)
    for p, n in union.collect():
        found[p].append(n)
    for p, text in enumerate(predicates):
        expected = [n for n, truth in truths if truth[p]]
        result.predicates += 1
        result.selective += 0 < len(expected) < len(truths)
        if sorted(found[p]) != sorted(expected):
            lost, extra = set(expected) - set(found[p]), set(found[p]) - set(expected)
            result.differing.append(f"{source}: {text:.600} loses {len(lost)}, adds {len(extra)}")
    plan = union._jdf.queryExecution().executedPlan().toString()
    nodes = re.findall(r"^[ :+-]*(Filter|BatchScan) (.*)", plan, re.MULTILINE)
    result.scans += sum(node == "BatchScan" for node, _ in nodes)
    result.filtered_again += sum(node == "Filter" for node, _ in nodes)
    result.pushed += sum(node == "BatchScan" and " WHERE " in text for node, text in nodes)
