"""Streams: ``store`` against ``ack``, ``exactly_once`` against keys, and small micro-batches against ``noop``."""

from __future__ import annotations

import itertools
import os
import shutil
import sys
from collections.abc import Callable, Collection
from datetime import datetime
from functools import partial
from typing import Any

from integration.bench import jfr, source
from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Contender, Sample, check_rows, interleave, timed
from integration.bench.source import Source
from tests.harness.spark import await_acknowledged, end_writes, last_progress

_SMALL_ROWS = 100
_DIRECT = {"atomic": "off"}


class Stream:
    """A running query that is given one micro-batch at a time. ``change`` makes its rows from those.

    ``sink`` is a format, or a function for ``foreachBatch``.
    """

    def __init__(
        self,
        rig: Rig,
        like: Source,
        sink: str | Callable[[Any, int], None],
        change: Callable[[Any], Any] = lambda frame: frame,
        /,
        **options: str,
    ) -> None:
        self.rows = 0
        self._last_batch = -1
        self._rig = rig
        self._home = rig.work / rig.unique("stream")
        (self._home / "in").mkdir(parents=True)
        schema = rig.spark.read.parquet(str(like.directory)).schema
        frame = rig.spark.readStream.schema(schema).parquet(str(self._home / "in/*"))
        writer = change(frame).writeStream.options(**options)
        writer = writer.foreachBatch(sink) if callable(sink) else writer.format(sink)
        self._query = writer.start(checkpointLocation=str(self._home / "checkpoint"))

    def run(self, data: Source) -> dict[str, Any]:
        """Runs one micro-batch and returns its progress."""
        staged = self._home / self._rig.unique("batch")
        shutil.copytree(data.directory, staged, copy_function=os.link)
        staged.rename(self._home / "in" / staged.name)
        self.rows += data.rows
        # A call may return for a listing that began before the files were there.
        for _ in range(3):
            self._query.processAllAvailable()
            if progress := self._unseen_progress():
                check_rows("a micro-batch", progress["numInputRows"], data.rows)
                return progress
        raise TimeoutError(f"the stream did not read {staged.name}: {last_progress(self._query)}")

    def _unseen_progress(self) -> dict[str, Any] | None:
        progress = last_progress(self._query)
        if not progress or not progress["numInputRows"] or progress["batchId"] <= self._last_batch:
            return None
        self._last_batch = progress["batchId"]
        return progress


def _sink(rig: Rig, like: Source, addr: str, table: str, **options: str) -> Stream:
    columns = {"timestamp": "ts", "symbols": ",".join(like.symbols)}
    return Stream(rig, like, "questdb-sf", addr=addr, table=table, **columns, **options)


def _delivered(rig: Rig, stream: Stream, table: str, data: Source) -> Sample:
    """Times a micro-batch from its trigger until it is both committed and acknowledged."""
    used = rig.spark_cpu()
    progress = stream.run(data)
    await_acknowledged(rig.spark)
    received = rig.ack_server.received(table)
    check_rows(table, received.rows, stream.rows)
    started = datetime.fromisoformat(progress["timestamp"].replace("Z", "+00:00")).timestamp()
    seconds = max(progress["durationMs"]["triggerExecution"] / 1000, received.last_at - started)
    return Sample(data.rows, seconds, rig.spark_cpu() - used)


def _store_against_ack(rig: Rig, symbols: int) -> Comparison:
    print(f"  {symbols:,} symbols", file=sys.stderr)
    data = rig.trades(rig.effort.rows, symbols)
    contenders = {}
    for mode, options in (("store", {"sf_dir": str(rig.work / "slots")}), ("ack", _DIRECT)):
        table = rig.unique(mode)
        addr = rig.ack_server.addr
        stream = _sink(rig, data, addr, table, commit_on=mode, sql_path="off", **options)
        contenders[mode] = partial(_delivered, rig, stream, table, data)
    # The two differ by less than one round differs from the next.
    samples = interleave(contenders, rig.effort.warm_up, 3 * rig.effort.rounds)
    if rig.profile:
        jfr.profile(rig.spark._jvm, f"store_vs_ack-{symbols}", contenders["store"])
    end_writes(rig.spark)
    return Comparison.of_rates(samples["store"], samples["ack"])


def store(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """The lower ratio of few and of many symbols, to the server that only acknowledges."""
    both = [_store_against_ack(rig, count) for count in (source.FEW_SYMBOLS, source.MANY_SYMBOLS)]
    return {"store_vs_ack": min(both, key=lambda comparison: comparison.value)}


def small_batch(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Spark's own ``addBatch`` time, into the database."""
    firsts = itertools.count(0, _SMALL_ROWS)

    def next_rows() -> Source:
        rows = source.trades(_SMALL_ROWS, first=next(firsts))
        return Source.of(rows, rig.work / rig.unique("small"), tasks=1)

    def add_batch(stream: Stream) -> Sample:
        return Sample(_SMALL_ROWS, stream.run(next_rows())["durationMs"]["addBatch"] / 1000)

    like, table = next_rows(), rig.new_table("small")
    sink = _sink(rig, like, rig.database.addr, table, **_DIRECT)
    contenders = {
        "sink": partial(add_batch, sink),
        "noop": partial(add_batch, Stream(rig, like, "noop")),
    }
    samples = interleave(contenders, rig.effort.samples // 2, rig.effort.samples, alternate=False)
    if rig.profile:
        jfr.profile(rig.spark._jvm, "small_batch_vs_noop", contenders["sink"])
    end_writes(rig.spark)
    check_rows("the sink", rig.database.settled_count(table), sink.rows)
    return {"small_batch_vs_noop": Comparison.of_times(samples["sink"], samples["noop"])}


def once(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """A large micro-batch into an empty table of the database, until its rows are visible.

    It has a million rows, and the other side has the deduplication key ``id``. ``exactly_once`` pays for
    Spark's shuffle and sort, and the server gets no row until they have ended.
    """
    data, server = rig.trades(rig.effort.rows // 4), rig.database

    def contender(**options: str) -> Contender:
        table = rig.unique("once")
        stream = _sink(rig, data, server.addr, table, create_table="on", **options)

        def job() -> None:
            stream.run(data)
            server.await_applied(table, 300)

        def turn() -> Sample:
            sample = timed(data.rows, job, rig.spark_cpu)
            check_rows(table, server.count(table), data.rows)
            server.sql(f"TRUNCATE TABLE {table}")
            server.await_applied(table)
            return sample

        return turn

    contenders = {"once": contender(exactly_once="on"), "keys": contender(dedup_keys="id")}
    samples = interleave(contenders, rig.effort.warm_up, rig.effort.rounds)
    if rig.profile:
        jfr.profile(rig.spark._jvm, "once_vs_keys", contenders["once"])
    end_writes(rig.spark)
    return {"once_vs_keys": Comparison.of_rates(samples["once"], samples["keys"])}
