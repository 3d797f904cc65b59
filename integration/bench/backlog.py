"""How fast ``store`` catches up after an outage.

The writes run in a Spark process of their own. A backlog is made once, and each round sends a copy of its slots.
"""

from __future__ import annotations

import multiprocessing
import shutil
import time
from collections.abc import Callable, Collection
from concurrent.futures import ProcessPoolExecutor
from functools import cache, partial
from pathlib import Path
from typing import Any

from integration.bench.rig import Rig
from integration.bench.rounds import Comparison, Sample, check_rows, interleave
from tests.harness.gateway import Gateway
from tests.harness.ports import free_port
from tests.harness.spark import end_writes, fast_settings, write_stream
from tests.harness.waiting import eventually

BATCH_ROWS = 1000
FAR_BATCHES, FAR_STREAM = 100, 5
COLUMNS = "ts TIMESTAMP, id LONG, symbol SYMBOL, price DOUBLE"
TICKS = "value * 1000"
"""The microseconds of rows whose times never repeat."""
OVERLAPPING = f"value * 1000 + value % 2 * {2000 * BATCH_ROWS}"
"""Those of rows whose range in each batch overlaps with that in the next."""


@cache
def _spark() -> Any:
    from pyspark.sql import SparkSession

    from questdb_sf.spark import configure

    builder = SparkSession.builder.master("local[2]")
    quiet = {"spark.ui.enabled": "false", "spark.ui.showConsoleProgress": "false"}
    for key, value in (fast_settings() | quiet).items():
        builder = builder.config(key, value)
    spark = configure(builder).getOrCreate()
    spark.sparkContext.setLogLevel("ERROR")
    return spark


def _rows(numbers: Any, micros: str) -> Any:
    return numbers.selectExpr(
        f"timestamp_micros(1704067200000000 + {micros}) ts",
        *("value id", "'SYM-' || value % 100 symbol", "value / 7 price"),
    )


def _stream(spark: Any, batches: int, micros: str, options: dict[str, str], home: Path) -> None:
    source = spark.readStream.format("rate-micro-batch")
    numbers = source.options(rowsPerBatch=BATCH_ROWS, numPartitions=2).load()
    rows = _rows(numbers.where(f"value < {batches * BATCH_ROWS}"), micros)
    query = write_stream(rows, home / "checkpoint", options)
    eventually("the micro-batches", (home / f"checkpoint/commits/{batches - 1}").exists, 1800, 0.01)
    query.stop()


def _write(spark: Any, numbers: range, micros: str, options: dict[str, str]) -> None:
    rows = _rows(spark.range(numbers.start, numbers.stop, 1, 2).toDF("value"), micros)
    rows.write.format("questdb-sf").mode("append").options(**options).save()


def _call(function: Callable[..., None], *arguments: Any) -> None:
    function(_spark(), *arguments)


class _Writer:
    """A Spark process."""

    def __init__(self, rig: Rig) -> None:
        self._rig = rig
        self._process = ProcessPoolExecutor(1, multiprocessing.get_context("spawn"))
        rig.callback(self._process.shutdown)

    def run(self, function: Callable[..., None], *arguments: Any) -> None:
        self._process.submit(_call, function, *arguments).result()

    def visible(self, rows: int, function: Callable[..., None], *arguments: Any) -> Sample:
        """Times a function until a new table has all its rows."""
        server = self._rig.database
        server.sql(
            f"CREATE TABLE backlog ({COLUMNS}) TIMESTAMP(ts) PARTITION BY DAY WAL"
            " DEDUP UPSERT KEYS(ts, id)"
        )
        started = time.perf_counter()
        self.run(function, *arguments)
        eventually("the rows", lambda: server.count("backlog") >= rows, 300, 0.02)
        sample = Sample(rows, time.perf_counter() - started)
        self.run(end_writes)
        check_rows("the backlog", server.settled_count("backlog"), rows)
        server.sql("DROP TABLE backlog")
        return sample

    def backlog(self, batches: int, micros: str) -> Path:
        """Returns the ``sf_dir`` of a stream that has never reached its server."""
        home = self._rig.work / self._rig.unique("backlog")
        options = _store(f"127.0.0.1:{free_port()}", home) | {"sf_durability": "memory"}
        self.run(_stream, batches, micros, options, home)
        self.run(end_writes)
        return home / "sf"

    def catch_up(self, slots: Path, batches: int, addr: str) -> Sample:
        """A write of one more row adopts the slots."""
        home, rows = self._rig.work / self._rig.unique("copy"), batches * BATCH_ROWS
        shutil.copytree(slots, home / "sf")
        return self.visible(rows + 1, _write, range(rows, rows + 1), TICKS, _store(addr, home))


def _ack(addr: str) -> dict[str, str]:
    return {"addr": addr, "table": "backlog", "timestamp": "ts", "symbols": "symbol"}


def _store(addr: str, home: Path) -> dict[str, str]:
    slots = {"sf_dir": str(home / "sf"), "sender_id": "bench", "target_id": "bench"}
    return _ack(addr) | {"commit_on": "store"} | slots


def catch_up(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Ticks, until they are visible.

    The backlog has 1,000 micro-batches of 1,000 ticks in two slots, and the table has deduplication keys. The
    time starts with the write that adopts the slots. The server limits it, because each task of each
    micro-batch is a transaction.
    """
    ours, addr, effort = _Writer(rig), rig.database.addr, rig.effort
    batches = effort.rows // 4 // BATCH_ROWS
    slots, rows = ours.backlog(batches, TICKS), range(batches * BATCH_ROWS)
    contenders = {
        "ordered": partial(ours.catch_up, slots, batches, addr),
        "batch": partial(ours.visible, len(rows), _write, rows, TICKS, _ack(addr)),
    }
    samples = interleave(contenders, effort.warm_up, effort.rounds)
    return {"catch_up_vs_batch": Comparison.of_rates(samples["ordered"], samples["batch"])}


def far(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Through a relay of 80 ms, with overlapping times, so that each batch waits for the one before."""
    ours = _Writer(rig)
    slots = ours.backlog(FAR_BATCHES, OVERLAPPING)
    with Gateway(rig.database, 0.08) as gateway:
        contender = partial(ours.catch_up, slots, FAR_BATCHES, gateway.addr)
        samples = interleave({"far": contender}, 0, 3)["far"]
    stream = [Sample(FAR_STREAM * BATCH_ROWS, 1)] * len(samples)
    return {"far_catch_up_vs_stream": Comparison.of_rates(samples, stream)}
