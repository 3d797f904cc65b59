"""The default, which is exactly once, against ``atomic=off``, into tables without keys until the rows are visible."""

from __future__ import annotations

import time
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from functools import partial
from typing import NamedTuple

from integration.bench import batches, jfr, source
from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Contender, Sample, check_rows, interleave
from integration.bench.source import Source
from integration.bench.streams import Stream
from tests.harness.spark import end_writes
from tests.harness.waiting import eventually

_SIDES: dict[str, dict[str, str]] = {"default": {}, "direct": {"atomic": "off"}}
_POLL_SECONDS = 0.005


class _MicroBatch(NamedTuple):
    rows: int
    tasks: int
    share: int
    """It gets one in so many of a latency's samples."""


_MICRO_BATCHES = {
    "exact_small_vs_direct": _MicroBatch(100, 1, 1),
    "exact_large_vs_direct": _MicroBatch(100_000, source.TASKS, 2),
    "exact_tasks_vs_direct": _MicroBatch(2000, 200, 5),
}
STREAM_KEYS = tuple(_MICRO_BATCHES)


class _Side:
    """A stream into a table of its own."""

    def __init__(self, rig: Rig, batch: _MicroBatch, options: dict[str, str]) -> None:
        self._rig, self._batch, self._table = rig, batch, rig.new_table("exact")
        place = {"addr": rig.database.addr, "table": self._table}
        columns = {"timestamp": "ts", "symbols": ",".join(source.SYMBOLS)}
        self._stream = Stream(rig, self._rows_from(0), "questdb-sf", **place, **columns, **options)

    def _rows_from(self, first: int) -> Source:
        rows = source.trades(self._batch.rows, first=first)
        return Source.of(rows, self._rig.work / self._rig.unique("exact"), self._batch.tasks)

    def _visible_at(self, rows: int) -> float:
        count = partial(self._rig.database.count, self._table)
        eventually("the rows", lambda: count() >= rows, pause=_POLL_SECONDS)
        return time.time()

    def turn(self) -> Sample:
        """From the start of Spark's ``addBatch`` until it has ended and its rows are visible."""
        data = self._rows_from(self._stream.rows)
        with ThreadPoolExecutor(1) as reader:
            visible_at = reader.submit(self._visible_at, self._stream.rows + data.rows)
            progress = self._stream.run(data)
        check_rows(self._table, self._rig.database.settled_count(self._table), self._stream.rows)
        seconds = {step: millis / 1000 for step, millis in progress["durationMs"].items()}
        trigger = datetime.fromisoformat(progress["timestamp"].replace("Z", "+00:00")).timestamp()
        ended = trigger + seconds["triggerExecution"] - seconds["commitOffsets"]
        return Sample(data.rows, seconds["addBatch"] + max(0, visible_at.result() - ended))


def _compare(
    rig: Rig, key: str, contenders: dict[str, Contender], warm_up: int, rounds: int
) -> Comparison:
    samples = interleave(contenders, warm_up, rounds)
    if rig.profile:
        jfr.profile(rig.spark._jvm, key, contenders["default"])
    end_writes(rig.spark)
    return Comparison.of_times(samples["default"], samples["direct"])


def micro_batches(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The driver holds all of them.

    They have 100 rows of one task, 100,000 of two, and 2,000 of 200.
    """
    results = {}
    for key in keys:
        batch = _MICRO_BATCHES[key]
        rounds = rig.effort.samples // batch.share
        sides: dict[str, Contender] = {
            name: _Side(rig, batch, options).turn for name, options in _SIDES.items()
        }
        results[key] = _compare(rig, key, sides, max(rig.effort.warm_up, rounds // 2), rounds)
    return results


def bulk(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Five million rows, which go in groups."""
    data, key = rig.trades(rig.effort.rows * 5 // 4), "exact_bulk_vs_direct"
    frame = rig.spark.read.parquet(str(data.directory))
    writes = {"default": batches.with_defaults, "direct": batches.with_sink}
    sides: dict[str, Contender] = {
        name: partial(batches.visible, rig, name, write, frame, data)
        for name, write in writes.items()
    }
    return {key: _compare(rig, key, sides, 1, rig.effort.rounds)}
