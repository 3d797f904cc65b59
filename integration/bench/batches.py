"""Spark's batch writes: the sink, the floor, QuestDB's two clients and JDBC."""

from __future__ import annotations

import itertools
import time
from collections.abc import Callable, Collection, Iterator
from functools import partial
from typing import Any

from integration.bench import jfr, source
from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Contender, Sample, check_rows, interleave, timed
from integration.bench.source import Source
from questdb_sf.spark import parse_messages

_FLOOR = "org.questdbsf.bench.FloorSink"
JAVA_CLIENT = "org.questdbsf.bench.PeerSink"
_QUIET_SECONDS = 2
"""A rewrite of partitions waits until the table's last write is this old."""

Write = Callable[[Any, list[str], str, str], None]
"""Writes a DataFrame with these symbol columns to an address and a table."""


def _save(sink: str, frame: Any, symbols: list[str], addr: str, table: str, **more: str) -> None:
    options = {"addr": addr, "table": table, "timestamp": "ts", "symbols": ",".join(symbols)}
    frame.write.format(sink).mode("append").options(**options, **more).save()


with_defaults, with_java = partial(_save, "questdb-sf"), partial(_save, JAVA_CLIENT)
with_sink = partial(with_defaults, atomic="off")
"""Tasks write directly, as those of the other clients do."""
without_sql = partial(with_sink, sql_path="off")
"""For the server that only acknowledges."""


def with_released(frame: Any, symbols: list[str], addr: str, table: str) -> None:
    """Writes with QuestDB's Python client."""

    def task(batches: Iterator[Any]) -> Iterator[Any]:
        import pyarrow as pa
        import questdb

        # One call for the whole task: a call for each batch would wait for each commit.
        first = next(batches)
        stream = pa.RecordBatchReader.from_batches(first.schema, itertools.chain([first], batches))
        # Without query_pool_min=0 the client also connects for reading.
        with questdb.QuestDB.from_conf(f"ws::addr={addr};query_pool_min=0;") as client:
            types = dict.fromkeys(symbols, "symbol")
            client.dataframe(stream, table_name=table, schema_overrides=types, at="ts")
        yield from ()

    frame.mapInArrow(task, "nothing long").write.format("noop").mode("append").save()


def _jdbc(rig: Rig, frame: Any, symbols: list[str], addr: str, table: str) -> None:
    writer = frame.write.format("jdbc").mode("append")
    writer.options(**rig.jdbc, dbtable=table, batchsize=2000).save()


def floor(rig: Rig, frame: Any, rows: int) -> Sample:
    """Times a write to the floor."""
    sample = timed(rows, frame.write.format(_FLOOR).mode("append").save, rig.spark_cpu)
    check_rows("the floor", rig.spark._jvm.org.questdbsf.bench.FloorSink.takeRows(), rows)
    return sample


def acknowledged(rig: Rig, name: str, write: Write, frame: Any, data: Source) -> Sample:
    """Times a write to the server that only acknowledges."""
    table, server = rig.unique(name), rig.ack_server
    job = partial(write, frame, data.symbols, server.addr, table)
    sample = timed(data.rows, job, rig.spark_cpu)
    check_rows(name, server.received(table).rows, data.rows)
    return sample


def visible(
    rig: Rig,
    name: str,
    write: Write,
    frame: Any,
    data: Source,
    columns: str = source.COLUMNS,
    keys: str = "",
) -> Sample:
    """Times a write into a new table of the database, until its rows are visible."""
    table, server = rig.new_table(name, keys, columns), rig.database

    def job() -> None:
        write(frame, data.symbols, server.addr, table)
        server.await_applied(table, 300)

    sample = timed(data.rows, job, rig.spark_cpu)
    check_rows(name, server.count(table), data.rows)
    server.sql(f"DROP TABLE {table}")
    return sample


def _compare(
    rig: Rig, sink: Contender, others: dict[str, Contender], keys: Collection[str], new_jvm: bool
) -> dict[str, Comparison]:
    """Compares the sink with those ``others`` whose keys are wanted.

    The compiler of a new JVM takes a fifth of the cores for several rounds, so all get twice the turns.
    """
    names = {key: key.partition("_vs_")[2] for key in others if key in keys}
    contenders = {"sink": sink} | {name: others[key] for key, name in names.items()}
    times = 2 if new_jvm else 1
    samples = interleave(contenders, times * rig.effort.warm_up, times * rig.effort.rounds)
    if rig.profile:
        jfr.profile(rig.spark._jvm, next(iter(names)), sink)
    return {key: Comparison.of_rates(samples["sink"], samples[name]) for key, name in names.items()}


def _to_ack_server(
    rig: Rig, data: Source, case: str, keys: Collection[str]
) -> dict[str, Comparison]:
    frame = rig.spark.read.parquet(str(data.directory))
    others: dict[str, Contender] = {
        f"{case}_vs_floor": partial(floor, rig, frame, data.rows),
        f"{case}_vs_java": partial(acknowledged, rig, "java", with_java, frame, data),
        f"{case}_vs_released": partial(acknowledged, rig, "released", with_released, frame, data),
    }
    sink = partial(acknowledged, rig, "sink", without_sql, frame, data)
    return _compare(rig, sink, others, keys, new_jvm=case == "batch")


def batch(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Few symbols, to the server that only acknowledges.

    Spark limits this case: it has seven tenths of the profile's samples.
    """
    return _to_ack_server(rig, rig.trades(rig.effort.rows), "batch", keys)


def symbols(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Many symbols."""
    return _to_ack_server(rig, rig.trades(rig.effort.rows, source.MANY_SYMBOLS), "symbols", keys)


def wide(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Many columns, and about as many cells as in the other cases.

    A round writes 100,000 rows of 300 columns, half of which are null.
    """
    data = Source.of(source.wide(rig.effort.rows // 40), rig.work / "wide")
    return _to_ack_server(rig, data, "wide", keys)


def _as_messages(rig: Rig, data: Source, folder: str) -> tuple[Any, str, Any]:
    """The rows as JSON in a binary column, their schema, and what a bare ``from_json`` makes of them."""
    typed, directory = rig.spark.read.parquet(str(data.directory)), str(rig.work / folder)
    typed.selectExpr("binary(to_json(struct(*))) AS value").write.parquet(directory)
    frame, schema = rig.spark.read.parquet(directory), typed.schema.simpleString()
    parsed = frame.selectExpr(f"from_json(string(value), '{schema}') AS m").select("m.*")
    return frame, schema, parsed


def parser(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """JSON messages, which ``parse_messages`` with its filter or a bare ``from_json`` parses for the floor."""
    data = rig.trades(rig.effort.rows // 4)
    frame, schema, lenient = _as_messages(rig, data, "parser")
    options = {
        "json_column": "value",
        "json_schema": schema,
        "timestamp": "ts",
        "symbols": data.symbols,
    }
    strict = parse_messages(frame, options).where("sf_error IS NULL").select(*lenient.columns)
    ours, other = (partial(floor, rig, rows, data.rows) for rows in (strict, lenient))
    return _compare(rig, ours, {"parse_vs_from_json": other}, keys, new_jvm=False)


def messages(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The same rows as JSON, which the sink or a bare ``from_json`` parses."""
    data = rig.trades(rig.effort.rows // 4)
    frame, schema, parsed = _as_messages(rig, data, "messages")
    parsing = partial(without_sql, json_column="value", json_schema=schema)
    sink = partial(acknowledged, rig, "sink", parsing, frame, data)
    other = partial(acknowledged, rig, "from_json", without_sql, parsed, data)
    return _compare(rig, sink, {"json_vs_from_json": other}, keys, new_jvm=False)


def arrays(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The same rows, ten to a message, which the sink or ``from_json`` with ``explode`` splits."""
    data, directory = rig.trades(rig.effort.rows // 4), str(rig.work / "arrays")
    typed = rig.spark.read.parquet(str(data.directory))
    numbered = typed.selectExpr("monotonically_increasing_id() div 10 AS n", "struct(*) AS row")
    lists = numbered.groupBy("n").agg({"row": "collect_list"}).toDF("n", "data").sort("n")
    lists.selectExpr("binary(to_json(struct(data))) AS value").write.parquet(directory)
    frame, schema = rig.spark.read.parquet(directory), typed.schema.simpleString()
    rows = f"explode(from_json(string(value), 'data array<{schema}>').data) AS m"
    parsing = partial(without_sql, json_column="value", json_schema=schema, json_rows="data")
    sink = partial(acknowledged, rig, "sink", parsing, frame, data)
    exploded = frame.selectExpr(rows).select("m.*")
    other = partial(acknowledged, rig, "explode", without_sql, exploded, data)
    return _compare(rig, sink, {"json_rows_vs_explode": other}, keys, new_jvm=False)


def _to_database(rig: Rig, write: Write, case: str, keys: Collection[str]) -> dict[str, Comparison]:
    data = rig.trades(rig.effort.rows // 4)
    frame = rig.spark.read.parquet(str(data.directory))
    others: dict[str, Contender] = {
        f"{case}_vs_java": partial(visible, rig, "java", with_java, frame, data),
        f"{case}_vs_released": partial(visible, rig, "released", with_released, frame, data),
        f"{case}_vs_jdbc": partial(visible, rig, "jdbc", partial(_jdbc, rig), frame, data),
    }
    sink = partial(visible, rig, "sink", write, frame, data)
    return _compare(rig, sink, others, keys, new_jvm=case == "database")


def database(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """A million rows with ``atomic=off`` into a new table of the database, until all are visible."""
    return _to_database(rig, with_sink, "database", keys)


def default(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """As :func:`database`, with the default, which is exactly once. The other sides are at least once."""
    return _to_database(rig, with_defaults, "default", keys)


ORDERS: dict[str, tuple[int, Callable[[int], Any]]] = {
    "overlap_vs_java": (1, source.overlapping),
    "shuffle_vs_java": (1, source.shuffled),
    "large_vs_java": (10, source.trades),
    "large_overlap_vs_java": (10, source.overlapping),
    "large_shuffle_vs_java": (10, source.shuffled),
}
"""The size in multiples of :func:`default`, and the rows."""


def orders(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """As :func:`default`, with rows that are out of order, or ten times as many."""
    results = {}
    for key in keys:
        times, rows = ORDERS[key]
        data = Source.of(rows(times * rig.effort.rows // 4), rig.work / key)
        frame = rig.spark.read.parquet(str(data.directory))
        sink = partial(visible, rig, "sink", with_defaults, frame, data)
        java = partial(visible, rig, "java", with_java, frame, data)
        results |= _compare(rig, sink, {key: java}, keys, new_jvm=False)
    return results


def upsert(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Ten million rows into a new table with deduplication keys, until all are visible.

    That is the most for which the check of equal keys must be exact.
    """
    data, dedup = rig.trades(10 * rig.effort.rows // 4), "DEDUP UPSERT KEYS(ts, id)"
    frame = rig.spark.read.parquet(str(data.directory))
    writes = {"default": with_defaults, "unchecked": partial(with_defaults, allow="ROWS_MERGED")}
    contenders: dict[str, Contender] = {
        name: partial(visible, rig, name, write, frame, data, keys=dedup)
        for name, write in writes.items()
    }
    samples = interleave(contenders, 1, rig.effort.rounds)
    if rig.profile:
        jfr.profile(rig.spark._jvm, "upsert", contenders["default"])
    return {"upsert_vs_unchecked": Comparison.of_times(samples["default"], samples["unchecked"])}


def _fill(rig: Rig, table: str, first: str, days: int, each: int) -> None:
    """Gives a table so many rows for each of some days, and a catalog of its own name."""
    server = rig.database
    server.sql(
        f"INSERT INTO {table} SELECT timestamp_sequence({first}, {source.DAY_MICROS // each}L),"
        " 'SYM-' || (x % 100), 'venue-' || (x % 8), rnd_double(), rnd_double(), x, x, 'order ' || x"
        f" FROM long_sequence({days * each})"
    )
    server.await_applied(table, 300)
    rig.spark.conf.set(f"spark.sql.catalog.{table}", "org.questdbsf.spark.QuestDbCatalog")
    rig.spark.conf.set(f"spark.sql.catalog.{table}.addr", server.addr)


def _overwrite(rig: Rig, table: str, frame: Any, condition: str, rows: int, others: int) -> Sample:
    """Times an overwrite with ``rows`` rows until they are visible. ``others`` must stay."""
    from pyspark.sql.functions import expr

    def job() -> None:
        frame.writeTo(f"{table}.{table}").overwrite(expr(condition))
        rig.database.await_applied(table, 300)

    sample = timed(rows, job, rig.spark_cpu)
    check_rows(table, rig.database.count(table) - others, rows)
    return sample


def _replacing(rig: Rig, days: int, frame: Any, data: Source) -> Contender:
    """Fills a table with days around that of the rows, and returns the job that replaces that day."""
    table, each = rig.new_table("days"), data.rows // 10
    _fill(rig, table, f"dateadd('d', {-days // 2}, '{source.DAY}'::timestamp)", days, each)
    condition = f"to_date(ts) = '{source.DAY}'"
    return partial(_overwrite, rig, table, frame, condition, data.rows, (days - 1) * each)


def replace(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """One day in the middle of a table, until its new rows are visible.

    The day has a million rows, and the other days 100,000 each. The append writes the same rows to an empty
    table.
    """
    data = rig.trades(rig.effort.rows // 4)
    frame = rig.spark.read.parquet(str(data.directory))
    contenders = {f"{days} days": _replacing(rig, days, frame, data) for days in (100, 10)}
    contenders["append"] = partial(visible, rig, "append", with_sink, frame, data)
    samples = interleave(contenders, rig.effort.warm_up, rig.effort.rounds)
    if rig.profile:
        jfr.profile(rig.spark._jvm, "replace", contenders["100 days"])
    others = {"replace_100_vs_10": "10 days", "replace_vs_append": "append"}
    return {key: Comparison.of_times(samples["100 days"], samples[others[key]]) for key in keys}


def _whole_day(rig: Rig, hours_ahead: int) -> tuple[Any, Source]:
    rows = source.whole_day(rig.effort.rows // 2, hours_ahead)
    data = Source.of(rows, rig.work / rig.unique("day"))
    return rig.spark.read.parquet(str(data.directory)), data


def _upserting(rig: Rig, frame: Any, data: Source) -> Contender:
    """Returns the job that gives each row of a day a new price. The server skips unchanged rows."""
    table, turns = rig.new_table("keys", "DEDUP UPSERT KEYS(ts, symbol)"), itertools.count(1)
    each = data.rows // 10
    _fill(rig, table, f"dateadd('d', 1, '{source.DAY}'::timestamp)", 1, each)
    with_sink(frame, data.symbols, rig.database.addr, table)
    rig.database.await_applied(table, 300)

    def turn() -> Sample:
        changed = frame.withColumn("price", frame.price + next(turns))
        return _overwrite(rig, table, changed, f"to_date(ts) = '{source.DAY}'", data.rows, each)

    return turn


def _rewriting(rig: Rig) -> Contender:
    """Returns the job that replaces a day in Berlin, which shares its partitions with two full days."""
    (frame, data), table = _whole_day(rig, hours_ahead=1), rig.new_table("local")
    _fill(rig, table, f"dateadd('h', -25, '{source.DAY}'::timestamp)", 3, data.rows)
    start = f"TIMESTAMP '{source.DAY} 00:00:00 Europe/Berlin'"
    condition = f"ts >= {start} AND ts < {start} + INTERVAL 24 HOURS"
    written = time.monotonic()

    def turn() -> Sample:
        nonlocal written
        time.sleep(max(0, written + _QUIET_SECONDS - time.monotonic()))
        sample = _overwrite(rig, table, frame, condition, data.rows, 2 * data.rows)
        written = time.monotonic()
        return sample

    return turn


def rerun(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """A full day again, by an upsert or by a rewrite of its partitions, until its rows are visible.

    The day has two million rows. The local day lies between two days of that size, so two million rows survive
    its rewrite. The server limits the upsert, because it stores each row twice. The append's own time varies by
    half between rounds.
    """
    frame, data = _whole_day(rig, hours_ahead=0)
    offered = {
        "replace_keys_vs_append": ("keys", partial(_upserting, rig, frame, data)),
        "replace_local_vs_append": ("local day", partial(_rewriting, rig)),
    }
    contenders = {name: prepare() for name, prepare in map(offered.__getitem__, keys)}
    contenders["append"] = partial(visible, rig, "append", with_sink, frame, data)
    samples = interleave(contenders, rig.effort.warm_up, rig.effort.rounds)
    if rig.profile:
        jfr.profile(rig.spark._jvm, "rerun", next(iter(contenders.values())))
    return {key: Comparison.of_times(samples[offered[key][0]], samples["append"]) for key in keys}
