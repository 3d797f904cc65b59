"""What the proof reads: tables with a history, views and queries of them, and tables that the product created."""

from __future__ import annotations

import random
import threading
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from decimal import Decimal
from typing import Any

from integration.proofs.reads import rows
from integration.proofs.reads.history import EARLY, LATE, History
from integration.proofs.reads.rows import HOUR_MICROS, KEYS, ROWS, STORED, VALUES, Columns, Row
from tests.harness.database import QuestDb
from tests.harness.predicates import Column

CATALOG = "questdb"
EXPECTED = "expected"
"""The view of a source's rows in Parquet."""

_COVERED = [name for name in STORED if name not in ("ts", "indexed", "a name")]
INDEXES = {
    "bitmap": "INDEX",
    "posting": "INDEX TYPE POSTING",
    "posting_delta": "INDEX TYPE POSTING DELTA",
    "posting_ef": "INDEX TYPE POSTING EF",
    "covering": f"INDEX TYPE POSTING INCLUDE ({', '.join(_COVERED)})",
}
_FORMER_TYPES = {
    "i8": "SHORT",
    "i16": "INT",
    "i32": "LONG",
    "us": "LONG",
    "dec9": "DECIMAL(18,3)",
    "text": "SYMBOL",
    "utf16": "VARCHAR",
    "sym": "STRING",
    "id": "VARCHAR",
    "ip": "VARCHAR",
}
_BLOOM = "WITH (bloom_filter_columns = 'i8,i16,i32,i64,f64,us,text,utf16,sym,id,ip,letter')"
_OUT_OF_ORDER = [n for n in range(ROWS) if n // 2 % 7 == 3]
_IN_ORDER = [n for n in range(ROWS) if n not in _OUT_OF_ORDER]
_DAILY = "TIMESTAMP(ts) PARTITION BY DAY"

Steps = Callable[[History], History]


def _plain(table: History) -> History:
    return table.create().insert()


def _added(table: History) -> History:
    return table.create(KEYS).insert(EARLY).add_columns().insert(LATE)


def _former(table: History) -> History:
    return table.create(types=_FORMER_TYPES, prefix="former_").insert()


def _indexed(name: str, index: str) -> dict[str, Steps]:
    return {
        name: lambda t: t.create(types={"indexed": f"SYMBOL {index}"}).insert(),
        f"{name}_added": lambda t: (
            t.create(KEYS).insert(EARLY).add_columns().index(index).insert(LATE)
        ),
    }


HISTORIES: dict[str, Steps] = {
    "plain": _plain,
    "nanos": _plain,
    "no_wal": lambda t: t.create(ending=f"{_DAILY} BYPASS WAL").insert(),
    "no_timestamp": lambda t: t.create(ending="").insert(),
    "dedup": lambda t: (
        t.create(ending=f"{_DAILY} WAL DEDUP UPSERT KEYS(ts, n)").insert(_IN_ORDER).insert()
    ),
    "added": _added,
    "renamed": lambda t: t.create(prefix="former_").insert().rename_columns(),
    "altered": lambda t: t.create(types=_FORMER_TYPES).insert().alter_types(_FORMER_TYPES),
    **{name: steps for index in INDEXES.items() for name, steps in _indexed(*index).items()},
    "parquet": lambda t: _plain(t).convert(),
    "parquet_bloom": lambda t: _added(t).convert(how=_BLOOM),
    "parquet_and_back": lambda t: _added(t).convert().convert("NATIVE"),
    "parquet_out_of_order": lambda t: t.create().insert(_IN_ORDER).convert().insert(_OUT_OF_ORDER),
    "added_then_parquet": lambda t: _added(t).convert(),
    "parquet_then_added": lambda t: (
        t.create().insert(EARLY).convert(before="2024-03-09").drop_columns(*VALUES).add_columns()
    ).insert(LATE),
    "changed_then_parquet": lambda t: (
        _former(t).alter_types(_FORMER_TYPES).rename_columns().convert()
    ),
    "parquet_then_changed": lambda t: (
        _former(t).convert().alter_types(_FORMER_TYPES).rename_columns()
    ),
    **{
        f"{name}_parquet": lambda t, name=name: _added(t).index(INDEXES[name]).convert()
        for name in ("bitmap", "posting", "covering")
    },
}
_BROKEN_ON_THE_TEST_SERVER = (
    "parquet_then_added",
    "changed_then_parquet",
    "parquet_then_changed",
    "bitmap_parquet",
)
"""QuestDB 9.3.4 fails on these tables in plain SQL. No release that old can be read by the product."""


class Database:
    """Builds each table of :data:`HISTORIES` once, for all the sources that read it."""

    def __init__(self, server: QuestDb, seed: int) -> None:
        self.server = server
        self._seed = seed
        self._locks = {table: threading.Lock() for table in HISTORIES}
        self._built: dict[str, list[Row]] = {}

    def draw(self, table: str, columns: Columns) -> list[Row]:
        """Returns rows that depend only on the seed and the table."""
        return rows.draw(columns, random.Random(f"{self._seed} {table}"))

    def rows_of(self, table: str) -> list[Row]:
        """Returns the rows of a table, which exists afterwards."""
        with self._locks[table]:
            if table not in self._built:
                columns = rows.STORED_NANOS if table == "nanos" else STORED
                history = History(self.server, table, columns, self.draw(table, columns))
                self._built[table] = HISTORIES[table](history).finish()
            return self._built[table]


@dataclass(frozen=True)
class Source:
    """Something to read, and the rows that it must give."""

    name: str
    columns: Columns
    build: Callable[[Database], Sequence[Row]]
    """Runs the SQL that the source needs, and returns its rows."""
    options: Mapping[str, str] = field(default_factory=dict)
    """The options of a read, unless the name is a table's. The catalog does not read such a source."""
    write: Callable[[Any, QuestDb], object] | None = None
    """Has the product create the table from the view :data:`EXPECTED`."""
    ordered: bool = False
    """Whether the rows must come in their order without an ORDER BY."""
    real_only: bool = False
    """Whether it needs what the test server's QuestDB lacks."""
    nanos: bool = False
    """Whether it needs the nanosecond types of Spark 4.3."""


def _table(name: str) -> Source:
    columns = rows.STORED_NANOS if name == "nanos" else STORED
    real_only = name.startswith(("posting", "covering")) or name in _BROKEN_ON_THE_TEST_SERVER
    return Source(name, columns, lambda database: database.rows_of(name), real_only=real_only)


def _derived(
    name: str,
    table: str,
    sql: str,
    derive: Callable[[list[Row]], Sequence[Row]],
    columns: Columns = STORED,
    ordered: bool = False,
    kinds: Sequence[str] = ("view", "query"),
) -> list[Source]:
    """Returns a SELECT of a table as a view and as a query. ``derive`` does in Python what it does."""
    sql = sql.format(table)

    def source(kind: str) -> Source:
        own = f"{kind.split(maxsplit=1)[0]}_{name}"

        def build(database: Database) -> Sequence[Row]:
            derived = derive(database.rows_of(table))
            if kind != "query":
                database.server.sql(f"CREATE {kind} {own} AS ({sql})")
            if kind == "materialized view":
                database.server.await_count(own, len(derived))
            return derived

        options = {"query": sql} if kind == "query" else {}
        real_only = _table(table).real_only or kind == "materialized view"
        return Source(own, columns, build, options, ordered=ordered, real_only=real_only)

    return [source(kind) for kind in kinds]


def _where(name: str, value: Any) -> Callable[[list[Row]], list[Row]]:
    return lambda table: [row for row in table if row[name] == value]


def _newest_first(table: list[Row]) -> list[Row]:
    return table[::-1]


def _latest(table: list[Row]) -> list[Row]:
    return list({row["indexed"]: row for row in table}.values())


def _counted(table: list[Row]) -> list[Row]:
    groups = Counter((row["ts"], row["bool"], row["i16"]) for row in table)
    return [dict(zip(_COUNTED, (*key, n), strict=True)) for key, n in groups.items()]


def _filled(table: list[Row]) -> list[Row]:
    """Every second hour has two rows, so the greatest ``n`` rises by one an hour."""
    hours = range(len(table) - 1)
    first = table[0]["ts"]
    return [{"ts": first + h * HOUR_MICROS, "f64": h + 1, "n": 0 if h % 2 else 2} for h in hours]


def _some(*names: str) -> dict[str, Column]:
    return {name: STORED[name] for name in names}


_COUNT = {"n": Column("LONG", "LONG", range(3))}
_COUNTED = _some("ts", "bool", "i16") | _COUNT
_FEW = _some("n", "ts", "indexed", "f64", "text", "ip")
_SELECT_FEW = f"SELECT {', '.join(_FEW)} FROM {{}}"
_DESCENDING = "SELECT * FROM {} ORDER BY ts DESC"
_BY_HOUR = "SELECT ts, bool, i16, count() n FROM {} SAMPLE BY 1h"
_NULL_KEYS = f"{_SELECT_FEW} WHERE indexed IS NULL"
_DERIVED = [
    *_derived("filtered", "added", "SELECT * FROM {} WHERE n >= 7", lambda table: table[7:]),
    *_derived("descending", "plain", _DESCENDING, _newest_first, ordered=True),
    *_derived("descending_parquet", "added_then_parquet", _DESCENDING, _newest_first, ordered=True),
    *_derived("last", "plain", "SELECT * FROM {} LIMIT -50", lambda t: t[-50:], ordered=True),
    *_derived(
        "latest", "bitmap", f"{_SELECT_FEW} LATEST ON ts PARTITION BY indexed", _latest, _FEW
    ),
    *_derived("counted", "plain", _BY_HOUR, _counted, _COUNTED),
    *_derived("counted", "plain", _BY_HOUR, _counted, _COUNTED, kinds=["materialized view"]),
    *_derived(
        "filled",
        "plain",
        "SELECT ts, max(n::DOUBLE) f64, count() n FROM {} SAMPLE BY 1h FILL(LINEAR, 0)",
        _filled,
        _some("ts", "f64") | _COUNT,
    ),
    *_derived(
        "covered", "covering", f"{_SELECT_FEW} WHERE indexed = 'a'", _where("indexed", "a"), _FEW
    ),
    *_derived("covered_nulls", "covering_added", _NULL_KEYS, _where("indexed", None), _FEW),
    *_derived(
        "covered_with",
        "covering_added",
        f"WITH nulls AS ({_NULL_KEYS}) SELECT * FROM nulls",
        _where("indexed", None),
        _FEW,
        kinds=["query"],
    ),
]

_TRUNCATED = replace(
    _table("nanos"),
    name="nanos_truncated",
    options={"table": "nanos", "nanos": "truncate"},
    columns=rows.STORED_NANOS
    | {
        name: replace(rows.STORED_NANOS[name], spark="TIMESTAMP", micros=Decimal("0.001"))
        for name in ("ts", "ns")
    },
)


def _written(name: str, columns: Columns, **options: str) -> Source:
    """Returns a table that the product creates, in the way that its name begins with."""

    def write(spark: Any, server: QuestDb) -> None:
        table = f"{CATALOG}.{name}"
        if name.startswith("sink"):
            writer = spark.table(EXPECTED).write.format("questdb-sf").mode("append")
            writer.options(addr=server.addr, table=name, timestamp="ts", **options)
            writer.option("create_table", "on").save()
        elif name.startswith("selected"):
            spark.sql(f"CREATE TABLE {table} AS SELECT * FROM {EXPECTED}")
        else:
            listed = ", ".join(f"{c} {column.spark}" for c, column in columns.items())
            spark.sql(f"CREATE TABLE {table} ({listed}) PARTITIONED BY (days(ts))")
            spark.sql(f"INSERT INTO {table} SELECT * FROM {EXPECTED}")

    nanos = columns is rows.GIVEN_NANOS
    return Source(name, columns, lambda db: db.draw(name, columns), write=write, nanos=nanos)


_WRITTEN = [
    _written("declared", rows.GIVEN),
    _written("declared_by_clock", rows.GIVEN_BY_CLOCK),
    _written("declared_nanos", rows.GIVEN_NANOS),
    _written("selected_by_day", rows.GIVEN_BY_DAY),
    _written("sink", rows.GIVEN),
    _written("sink_by_day", rows.GIVEN_BY_DAY),
    _written("sink_by_clock", rows.GIVEN_BY_CLOCK, ntz_zone="Asia/Kolkata"),
    _written("sink_nanos", rows.GIVEN_NANOS),
]

SOURCES = {one.name: one for one in (*map(_table, HISTORIES), _TRUNCATED, *_DERIVED, *_WRITTEN)}
