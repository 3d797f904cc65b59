"""Streams in the shape of a topic or an aggregation: many tasks, each of which spans its micro-batch's whole time.

The table has deduplication keys. The 200 tasks have 2,000 rows in all, and the 32 have 400,000. The time is
Spark's ``addBatch`` time, plus the wait until the rows are visible. CPU time is that of the whole process, so
Spark's includes making the rows. Spark's shuffle limits these cases, because each task writes shuffle files
however few rows it has.
"""

from __future__ import annotations

import time
from collections.abc import Collection
from functools import partial
from typing import Any

import pyarrow as pa

from integration.bench import jfr, source
from integration.bench.batches import JAVA_CLIENT
from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Sample, check_rows, interleave, tree_cpu_seconds
from integration.bench.source import Source
from integration.bench.streams import Stream
from tests.harness.spark import end_writes
from tests.harness.waiting import eventually

_SMALL_ROWS = 2000
_SMALL_BATCHES = 4
"""In a turn, because the system counts CPU time in hundredths of a second."""


def _trades(spark: Any, rows: int, tasks: int, firsts: Any) -> Any:
    """Makes a micro-batch from the number of its first row. The tasks take its times in turn."""
    share = rows // tasks
    numbers = spark.range(0, rows, 1, tasks).crossJoin(firsts.hint("broadcast"))
    return numbers.selectExpr(f"first + id % {share} * {tasks} + id div {share} AS n").selectExpr(
        "timestamp_millis(1704067200000 + n) ts",
        *(f"'SYM-' || pmod(hash(n), {source.FEW_SYMBOLS}) symbol", "'venue-' || n % 8 venue"),
        *("hash(n) / 7 price", "n / 3 amount", "n id", "xxhash64(n) div 2 account"),
        "'order ' || hash(n) note",
    )


class _Tasks:
    """A stream into a table with keys, or into ``noop``."""

    def __init__(
        self, rig: Rig, rows: int, tasks: int, sink: str = "questdb-sf", **options: str
    ) -> None:
        self._rig, self._rows, self._first = rig, rows, 0
        self._table = None
        if sink != "noop":
            self._table = rig.new_table("tasks", "DEDUP UPSERT KEYS(ts, id)")
            options |= {"addr": rig.database.addr, "table": self._table, "timestamp": "ts"}
            options["symbols"] = ",".join(source.SYMBOLS)
        change = partial(_trades, rig.spark, rows, tasks)
        self._stream = Stream(rig, self._next(), sink, change, **options)

    def _next(self) -> Source:
        firsts = pa.table({"first": [self._first]})
        return Source.of(firsts, self._rig.work / self._rig.unique("first"), tasks=1)

    def turn(self, batches: int) -> Sample:
        """The mean ``addBatch`` time of some micro-batches, with the wait until their rows are visible."""
        rig, seconds = self._rig, 0.0
        spark_used, server_used = rig.spark_cpu(), tree_cpu_seconds(rig.database.pid)
        for _ in range(batches):
            seconds += self._stream.run(self._next())["durationMs"]["addBatch"] / 1000
            self._first += self._rows
        ended = time.perf_counter()
        if table := self._table:
            eventually("the rows", lambda: rig.database.count(table) >= self._first, 300, 0.01)
            check_rows(table, rig.database.count(table), self._first)
        return Sample(
            self._rows,
            (seconds + time.perf_counter() - ended) / batches,
            (rig.spark_cpu() - spark_used) / batches,
            (tree_cpu_seconds(rig.database.pid) - server_used) / batches,
        )


def _race(rig: Rig, key: str, batches: int, **streams: _Tasks) -> dict[str, list[Sample]]:
    contenders = {name: partial(stream.turn, batches) for name, stream in streams.items()}
    samples = interleave(contenders, rig.effort.warm_up, rig.effort.rounds)
    if rig.profile:
        jfr.profile(rig.spark._jvm, key, contenders["many"])
    end_writes(rig.spark)
    return samples


def small(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """``server_cpu_200_vs_2`` is the higher ratio of ``ack`` and ``store``."""
    stream = partial(_Tasks, rig, _SMALL_ROWS)
    stored = partial(stream, commit_on="store", sf_dir=str(rig.work / "tasks"))
    samples = _race(
        rig,
        "many_tasks_vs_noop",
        _SMALL_BATCHES,
        many=stream(200),
        two=stream(2),
        many_store=stored(200),
        two_store=stored(2),
        noop=stream(200, "noop"),
    )
    costs = [
        Comparison.of_server_cpu(samples[f"many{mode}"], samples[f"two{mode}"])
        for mode in ("", "_store")
    ]
    results = {
        "server_cpu_200_vs_2": max(costs, key=lambda comparison: comparison.value),
        "many_tasks_vs_noop": Comparison.of_times(samples["many"], samples["noop"]),
    }
    return {key: results[key] for key in keys}


def large(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """As from a topic with 32 partitions."""
    stream = partial(_Tasks, rig, rig.effort.rows // 10)
    rivals = {"java": stream(32, JAVA_CLIENT)} if "kafka_shape_vs_java" in keys else {}
    samples = _race(rig, "server_cpu_32_vs_2", 1, many=stream(32), two=stream(2), **rivals)
    many = samples["many"]
    results = {
        "server_cpu_32_vs_2": Comparison.of_server_cpu(many, samples["two"]),
        "spark_cpu_vs_server": Comparison(
            [s.cpu_a_million for s in many], [s.server_cpu_a_million for s in many]
        ),
    }
    if rivals:
        results["kafka_shape_vs_java"] = Comparison.of_rates(many, samples["java"])
    return {key: results[key] for key in keys}
