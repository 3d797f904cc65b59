"""The example job against the one written by hand, as running streams in a warm session."""

from __future__ import annotations

import itertools
import time
from collections.abc import Callable, Collection
from functools import cache, partial

import numpy as np
import pyarrow as pa

from integration.bench import view_job_by_hand as by_hand
from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Sample, check_rows, interleave, tree_cpu_seconds
from integration.bench.source import TASKS, Source
from integration.bench.streams import Stream
from questdb_sf.spark import prepare
from tests.harness.spark import end_writes
from tests.harness.waiting import eventually

_CITIES = 20
_WAIT_SECONDS = 300
SIDES = {
    "warm_keys_vs_by_hand": ("keys", "by hand", Comparison.of_rates),
    "warm_once_vs_by_hand": ("once", "by hand", Comparison.of_rates),
    "warm_keys_vs_unchecked": ("keys", "unchecked", Comparison.of_times),
}
"""The two streams of each key, and how they are compared."""


def _messages(rig: Rig, number: int) -> Source:
    """Returns a micro-batch with Kafka's columns: fifty rides for each second, up to a second out of order."""
    count, random = rig.effort.rows // 4, np.random.default_rng(number)
    offsets = np.arange(number * count, (number + 1) * count)
    millis = 20 * offsets + random.integers(0, 1000, count)
    times = np.datetime_as_string(np.datetime64("2024-01-01T08:00", "ms") + millis).tolist()
    cities, cents = random.integers(0, _CITIES, count), random.integers(300, 9000, count)
    values = [
        f'{{"at": "{at}+01:00", "city": "City {city}", "fare": {fare / 100}}}'
        for at, city, fare in zip(times, cities.tolist(), cents.tolist(), strict=True)
    ]
    partitions = (np.arange(count) * TASKS // count).astype(np.int32)
    columns = {"value": values, "topic": ["rides"] * count, "partition": partitions}
    return Source.of(pa.table(columns | {"offset": offsets}), rig.work / rig.unique("messages"))


def _example(rig: Rig, like: Source, table: str, columns: list[str], **choice: str) -> Stream:
    options = {"addr": rig.database.addr, "table": table, "create_table": "on", "timestamp": "at"}
    options |= {"json_column": "value", "symbols": "city"}
    options |= {"json_schema": "at TIMESTAMP NOT NULL, city STRING, fare DOUBLE"}
    options |= {"on_row_error": "dead_letter", "dead_letter_dir": str(rig.work / table)}
    options |= choice

    def prepared(messages):
        chosen = messages.select(columns)
        prepare(chosen, options, views={f"{table}_minutes": by_hand.VIEW.format(table)})
        return chosen

    return Stream(rig, like, "questdb-sf", prepared, **options)


def _by_hand(rig: Rig, like: Source, table: str) -> Stream:
    by_hand.create(rig.database.addr, table, f"{table}_minutes")
    return Stream(rig, like, by_hand.writer(rig.database.addr, table), by_hand.parse)


def _turn(rig: Rig, stream: Stream, table: str, next_batch: Callable[[], Source]) -> Sample:
    """Times a micro-batch from the arrival of its files until the view counts its messages."""
    server, data = rig.database, next_batch()
    counted = partial(server.sql, f"SELECT sum(rides) FROM {table}_minutes")
    spark_used, server_used = rig.spark_cpu(), tree_cpu_seconds(server.pid)
    started = time.perf_counter()
    stream.run(data)
    server.await_applied(table, _WAIT_SECONDS)
    eventually("a current view", lambda: counted()[0][0] == stream.rows, _WAIT_SECONDS, 0.05)
    seconds = time.perf_counter() - started
    sample = Sample(
        data.rows, seconds, rig.spark_cpu() - spark_used, tree_cpu_seconds(server.pid) - server_used
    )
    check_rows(table, server.count(table), stream.rows)
    return sample


def warm(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """With Kafka's coordinates as keys, and with ``exactly_once``. All views must agree at the end.

    A micro-batch of a million messages is timed until the view counts them. The source is Parquet with Kafka's
    columns. The stream by hand stores no keys.
    """
    batch = cache(partial(_messages, rig))
    names = dict.fromkeys(name for key in keys for name in SIDES[key][:2])
    tables = {name: rig.unique("rides") for name in names}
    kafka = {"dedup_keys": "topic,partition,offset", "symbols": "city,topic"}
    starts: dict[str, Callable[..., Stream]] = {
        "keys": partial(_example, columns=["*"], **kafka),
        "unchecked": partial(_example, columns=["*"], allow="ROWS_MERGED", **kafka),
        "once": partial(_example, columns=["value"], exactly_once="on"),
        "by hand": _by_hand,
    }
    streams = {name: starts[name](rig, batch(0), table) for name, table in tables.items()}
    contenders = {
        name: partial(_turn, rig, stream, tables[name], map(batch, itertools.count()).__next__)
        for name, stream in streams.items()
    }
    samples = interleave(contenders, rig.effort.warm_up, rig.effort.rounds)
    end_writes(rig.spark)
    aggregates = 'SELECT "at", city, high, low, rides FROM {}_minutes ORDER BY "at", city'
    first, *others = (rig.database.sql(aggregates.format(table)) for table in tables.values())
    if any(other != first for other in others):
        raise ValueError("the views of the running jobs differ")
    return {
        key: compare(samples[ours], samples[theirs])
        for key, (ours, theirs, compare) in SIDES.items()
        if key in keys
    }
