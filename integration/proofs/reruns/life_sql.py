"""The SQL and the Python text of a life's program."""

from __future__ import annotations

from collections.abc import Iterable

from integration.proofs.reruns.life_model import Reading
from integration.proofs.reruns.life_plan import TTL_DAYS, Design, utc

TOO_LARGE = 2**40
"""Added to ``n``, it makes a row an invalid record."""
SCHEMA = "ts TIMESTAMP, k STRING, n LONG, x DOUBLE"
_KEYS = {"keys": "k", "ids": "sf_row_id"}
_PREAMBLE = """\
import json
from questdb_sf import dead_letters
from questdb_sf.spark import Repair, execute

spark.conf.set("spark.sql.session.timeZone", {zone!r})
options = {{"addr": addr, "table": {table!r}}}
sink = options | {{"timestamp": "ts", "exactly_once": {once!r}}}
sink |= {{"on_row_error": "dead_letter", "dead_letter_dir": str(home / "letters")}}

def save(query, mode, allow="", **more):
    more["allow"] = ",".join(filter(None, [options.get("allow"), allow]))
    spark.sql(query).write.format("questdb-sf").save(mode=mode, **options | more)

def run_stream():
    writer = feed.stream(spark).writeStream.format("questdb-sf").trigger(availableNow=True)
    writer.start(checkpointLocation=str(home / "checkpoint"), **sink).awaitTermination()

def forget_commit(batch):
    for file in home.glob(f"checkpoint/commits/*{{batch}}*"):
        if file.name in (str(batch), f".{{batch}}.crc"):
            file.unlink()

def delete_alert():
    (alert,) = home.glob("checkpoint/questdb-sf/outcome-unknown-*.txt")
    alert.unlink()

def repair():
    (home / "lost.json").write_text('{{"batch": 0, "offsets": [null]}}')
    job = Repair(spark, home / "checkpoint", home / "lost.json", sink)
    job.write(job.read(spark.read.format("json").schema(feed.schema), job.files()))

def replay_letters():
    for file in home.glob("letters/*.jsonl"):
        records = [json.loads(line) for line in file.read_text().splitlines()]
        for record in records:
            record["row"]["n"] %= {too_large}
        file.write_text("".join(json.dumps(record) + "\\n" for record in records))
    outcomes = dead_letters.replay(home / "letters", addr, replace=True)
    left = [line for file in outcomes for line in file.left]
    assert not left, left
"""


def preamble(design: Design, table: str) -> str:
    once = "on" if design.identity == "ids" else "off"
    return _PREAMBLE.format(zone=design.zone, table=table, once=once, too_large=TOO_LARGE)


def execute(statement: str) -> str:
    return f"execute(spark, {statement!r}, options)"


def guarded(call: str, choice: str = "VIEW_LEFT_STALE") -> str:
    """A call that a view may reject. It then runs again with this code in ``allow``, if the error offers it."""
    return f"guarded(lambda: {call}, {choice!r})"


def iso(time: int) -> str:
    return f"{utc(time):%Y-%m-%dT%H:%M:%S.%f}Z"


def create_table(design: Design, table: str) -> str:
    key = _KEYS.get(design.identity)
    return (
        f"CREATE TABLE {table} (ts TIMESTAMP, k SYMBOL{' INDEX' * design.has_index}, n INT, x DOUBLE"
        f"{', sf_row_id UUID' * (key == 'sf_row_id')}) TIMESTAMP(ts) PARTITION BY DAY"
        f"{f' TTL {TTL_DAYS} DAYS' * design.has_ttl} WAL{f' DEDUP UPSERT KEYS(ts, {key})' * bool(key)}"
    )


def create_view(design: Design, table: str, view: str) -> str:
    base, count = (f"{table}_hours", "sum(c)") if view == "days" else (table, "count()")
    in_zone = f"ALIGN TO CALENDAR TIME ZONE '{design.zone}'"
    bucket = {"hours": "1h", "days": f"1d {in_zone}", "months": f"1M {in_zone}"}[view]
    return (
        f"CREATE MATERIALIZED VIEW {table}_{view} AS (SELECT ts, k, sum(n) n, {count} c FROM {base}"
        f" SAMPLE BY {bucket}) PARTITION BY {'DAY' if view == 'hours' else 'YEAR'}"
    )


def create_stale_view(table: str, view: str) -> list[str]:
    name = f"{table}_{view}"
    if view == "frozen":
        return [
            f"CREATE MATERIALIZED VIEW {name} AS (SELECT ts, sum(n) n FROM {table} SAMPLE BY 1d)",
            f"SELECT count() FROM {name}",
            f"ALTER MATERIALIZED VIEW {name} SET REFRESH LIMIT 1 DAY",
        ]
    return [
        f"CREATE TABLE {table}_base AS (SELECT ts, k FROM {table}) TIMESTAMP(ts) PARTITION BY YEAR WAL",
        f"CREATE MATERIALIZED VIEW {name} WITH BASE {table}_base AS (SELECT b.ts, sum(t.n) n"
        f" FROM {table}_base b JOIN {table} t ON k SAMPLE BY 1d)",
    ]


def create_priced_view(design: Design, table: str, new_rate_day: int) -> list[str]:
    """Fills the view with the rate 1, and then lets that rate expire."""
    name, rates = f"{table}_priced", f"{table}_rates"
    old = ", ".join(f"('{iso(design.midnight(-40))}', '{key}', 1)" for key in "abcd")
    return [
        f"CREATE TABLE {rates} (ts TIMESTAMP, k SYMBOL, rate INT) TIMESTAMP(ts)"
        " PARTITION BY DAY TTL 30 DAYS WAL",
        f"INSERT INTO {rates} VALUES {old}",
        f"CREATE MATERIALIZED VIEW {name} WITH BASE {table} AS (SELECT t.ts, max(r.rate) rate"
        f" FROM {table} t ASOF JOIN {rates} r ON k SAMPLE BY 1d)",
        f"SELECT count() FROM {name}",
        f"INSERT INTO {rates} VALUES ('{iso(design.midnight(new_rate_day))}', 'z', 2)",
    ]


def insert(design: Design, table: str, rows: Iterable[Reading]) -> str:
    """In QuestDB's SQL."""
    name, value = (", sf_row_id", ", rnd_uuid4()") if design.identity == "ids" else ("", "")
    values = ", ".join(f"('{iso(row.ts)}', '{row.k}', {row.n}, {row.x}{value})" for row in rows)
    return f"INSERT INTO {table} (ts, k, n, x{name}) VALUES {values.replace('None', 'NULL')}"


def select(rows: Iterable[Reading], more: Iterable[str], local_in: Design | None = None) -> str:
    """In Spark's SQL, with ``more`` columns. With ``local_in``, the times have no offset."""

    def time(row: Reading) -> str:
        if local_in:
            return f"TIMESTAMP_NTZ '{local_in.local(row.ts):%Y-%m-%d %H:%M:%S.%f}'"
        return f"TIMESTAMP '{iso(row.ts)}'"

    values = ", ".join(f"({time(row)}, '{row.k}', {row.n}, double({row.x}))" for row in rows)
    columns = ", ".join(["*", *more])
    return f"SELECT {columns} FROM VALUES {values.replace('None', 'NULL')} AS t(ts, k, n, x)"


def add_file(valid: Iterable[Reading], invalid: Iterable[Reading]) -> str:
    rows = [*valid, *(row._replace(n=row.n + TOO_LARGE) for row in invalid)]
    return f"feed.add({[{'ts': iso(row.ts), 'k': row.k, 'n': row.n, 'x': row.x} for row in rows]})"
