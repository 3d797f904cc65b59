"""Batch writes of rows that are not narrow: log lines, order books, decimals and 300 doubles.

Each shape also has a timestamp and a symbol. A log line has 700 bytes, an order book has two arrays of 40
doubles, and the decimals are four ``DECIMAL(38,18)`` columns. The database gets a quarter of the rows that are
sent. Memory and the socket limit long texts and arrays: the floor copies a value once, and the sink copies it
five times and scans it three times.
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import dataclass
from functools import partial

import numpy as np
import pyarrow as pa
import pyarrow.compute as pc

from integration.bench import batches, jfr, source
from integration.bench.rig import USUAL, Rig
from integration.bench.rounds import Comparison, Contender, interleave
from integration.bench.source import Source

_LINE_BYTES = 700
_LEVELS = 40
_DATABASE_SHARE = 4
"""The database gets one in so many rows."""
_TYPES = {
    pa.timestamp("us", "UTC"): "TIMESTAMP",
    pa.string(): "VARCHAR",
    pa.float64(): "DOUBLE",
    pa.list_(pa.float64()): "DOUBLE[]",
    pa.decimal128(38, 18): "DECIMAL(38,18)",
}

Columns = dict[str, pa.Array]


def _logs(rows: int, random: np.random.Generator) -> Columns:
    """Each line is different, and most of it compresses, as a stack trace does."""
    frames = (f"at com.example.orders.Step{n}.run(Step{n}.java:{n * 37}) " for n in range(20))
    request = pa.array(random.integers(10**15, 10**16, rows)).cast(pa.string())
    return {"line": pc.binary_join_element_wise(request, "".join(frames)[: _LINE_BYTES - 17], " ")}


def _books(rows: int, random: np.random.Generator) -> Columns:
    offsets = np.arange(rows + 1, dtype=np.int32) * _LEVELS
    return {
        side: pa.ListArray.from_arrays(offsets, random.random(rows * _LEVELS))
        for side in ("bids", "asks")
    }


def _decimals(rows: int, random: np.random.Generator) -> Columns:
    return {
        name: pa.array(100_000 * random.random(rows)).cast(pa.decimal128(38, 18))
        for name in ("price", "amount", "fee", "total")
    }


def _doubles(rows: int, random: np.random.Generator) -> Columns:
    return {f"sensor_{n}": pa.array(random.random(rows)) for n in range(source.WIDE_COLUMNS)}


@dataclass(frozen=True)
class Shape:
    """A kind of row. With a fifth of ``rows``, the ratios do not repeat."""

    rows: int
    columns: Callable[[int, np.random.Generator], Columns]

    def table(self, rows: int) -> pa.Table:
        """A time, a symbol and the shape's columns."""
        trades = source.trades(rows)
        own = self.columns(rows, np.random.default_rng(2))
        return pa.table({"ts": trades["ts"], "symbol": trades["symbol"]} | own)


SHAPES = {
    "logs": Shape(750_000, _logs),
    "books": Shape(750_000, _books),
    "decimals": Shape(2_500_000, _decimals),
    "doubles": Shape(150_000, _doubles),
}
SENDING_KEYS = (
    *("shapes_vs_floor", "logs_vs_released", "books_vs_released"),
    *(f"{name}_vs_{rival}" for name in SHAPES for rival in ("floor", "client")),
)
DATABASE_KEYS = tuple(f"{name}_database_vs_client" for name in SHAPES)


def _source(rig: Rig, name: str, share: int = 1) -> Source:
    rows = SHAPES[name].rows * rig.effort.rows // USUAL.rows // share
    return Source.of(SHAPES[name].table(rows), rig.work / rig.unique(name))


def _writers(sink: batches.Write = batches.with_sink) -> dict[str, batches.Write]:
    return {"sink": sink, "released": batches.with_released, "java": batches.with_java}


def race(
    contenders: dict[str, Contender], rivals: Collection[str], rounds: int
) -> dict[str, Comparison]:
    """Compares ``sink`` with each rival. ``client`` is the faster client in the second of two warm-up rounds."""
    clients = {"released", "java"} if "client" in rivals else set()
    wanted = {"sink", *rivals, *clients}
    warm = interleave({name: turn for name, turn in contenders.items() if name in wanted}, 1, 1)
    names = {rival: rival for rival in rivals}
    if clients:
        names["client"] = min(clients, key=lambda name: warm[name][0].seconds)
    samples = interleave({name: contenders[name] for name in ("sink", *names.values())}, 0, rounds)
    return {rival: Comparison.of_rates(samples["sink"], samples[names[rival]]) for rival in rivals}


def sending(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """To the server that only acknowledges."""
    floors = [f"{name}_vs_floor" for name in SHAPES if "shapes_vs_floor" in keys]
    results = {}
    for name in SHAPES:
        wanted = [key for key in dict.fromkeys([*keys, *floors]) if key.startswith(f"{name}_")]
        if not wanted:
            continue
        data = _source(rig, name)
        frame = rig.spark.read.parquet(str(data.directory))
        contenders: dict[str, Contender] = {
            who: partial(batches.acknowledged, rig, who, write, frame, data)
            for who, write in _writers(batches.without_sql).items()
        }
        contenders["floor"] = partial(batches.floor, rig, frame, data.rows)
        rivals = [key.partition("_vs_")[2] for key in wanted]
        for rival, found in race(contenders, rivals, rig.effort.rounds + 2).items():
            results[f"{name}_vs_{rival}"] = found
        if rig.profile:
            jfr.profile(rig.spark._jvm, name, contenders["sink"])
    if floors:
        results["shapes_vs_floor"] = min((results[key] for key in floors), key=lambda r: r.value)
    return results


def database(rig: Rig, keys: Collection[str]) -> dict[str, Comparison]:
    """Into a new table of the database, until all rows are visible."""
    results = {}
    for key in keys:
        name = key.partition("_")[0]
        data = _source(rig, name, _DATABASE_SHARE)
        frame = rig.spark.read.parquet(str(data.directory))
        columns = ", ".join(
            f"{field.name} {'SYMBOL' if field.name in data.symbols else _TYPES[field.type]}"
            for field in SHAPES[name].table(1).schema
        )
        contenders: dict[str, Contender] = {
            who: partial(batches.visible, rig, who, write, frame, data, columns)
            for who, write in _writers().items()
        }
        results[key] = race(contenders, ["client"], rig.effort.rounds)["client"]
        if rig.profile:
            jfr.profile(rig.spark._jvm, key, contenders["sink"])
    return results
