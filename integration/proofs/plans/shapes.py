"""What the queries do with the ticks. Each keeps ``ts``, ``key`` and ``id``, and rows with one id are equal."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from pyspark.sql import functions

from integration.proofs.combinations.model import Row
from integration.proofs.plans.ticks import Ticks

Transformation = Callable[[Any, Ticks], Any]


@dataclass(frozen=True)
class Shape:
    """A transformation. Unless it is ``in_stream``, its result does not depend on where the micro-batches end.

    :param operator: a pattern for its place in a physical plan
    :param in_stream: it comes before a ``foreachBatch``, as one with state must; the others run in the function
    :param batch_only: Spark refuses it on a stream
    :param steady: if Spark's own result may vary, this gives the part of a row that may not
    :param routed: a stream deals its rows to two tables, where a row whose id has shifted is stored twice
    """

    apply: Transformation
    operator: str
    in_stream: bool = False
    batch_only: bool = False
    steady: Callable[[Row], Row] | None = None
    routed: bool = False


def _static_join(*columns: str) -> Shape:
    return Shape(lambda rows, ticks: rows.join(ticks.rates(*columns), [*columns], "left"), "Join")


def _stream_join(column: str) -> Shape:
    def join(rows: Any, ticks: Ticks) -> Any:
        ids = ", ".join(str(row["id"]) for row in ticks.firsts(column))
        return rows.join(rows.where(f"id IN ({ids})").selectExpr(column, "price AS open"), column)

    return Shape(join, "StreamingSymmetricHashJoin", in_stream=True)


def _union(rows: Any, _: Ticks) -> Any:
    """Has equal rows, and both sides are already distributed by the time."""
    return rows.repartition("ts").union(rows.where("id % 3 = 0").repartition("ts"))


def _explode(rows: Any, _: Ticks) -> Any:
    return rows.withColumn("id", functions.expr("explode(sequence(3 * id, 3 * id + id % 3))"))


def _time_window(rows: Any, _: Ticks) -> Any:
    """The windows have a clock of their own, because a constant time would close none."""
    return (
        rows.selectExpr("*", "timestamp_seconds(id + 1) AS arrived")
        .withWatermark("arrived", "0 seconds")
        .groupBy(functions.window("arrived", "1 minute"), "ts", "key")
        .agg(functions.expr("max(id) AS id"), functions.expr("sum(price) AS price"))
        .drop("window")
    )


def _window_function(rows: Any, _: Ticks) -> Any:
    frame = "PARTITION BY ts ORDER BY batch RANGE BETWEEN CURRENT ROW AND CURRENT ROW"
    return rows.selectExpr("*", f"sum(price) OVER ({frame}) AS total")


def _distinct(rows: Any, _: Ticks) -> Any:
    return rows.selectExpr("ts", "key", "1000 * batch + key AS id").dropDuplicates()


def _any_copy(rows: Any, _: Ticks) -> Any:
    """The three copies of a row are a microsecond apart, and Spark may keep any of them."""
    time = "timestamp_micros(unix_micros(ts) + id % 3) AS ts"
    copies = rows.selectExpr(time, "unix_seconds(ts) AS key", "id DIV 3 AS id")
    return copies.dropDuplicates(["key", "id"])


def _in_seconds(row: Row) -> Row:
    return row | {"ts": row["ts"].replace(microsecond=0)}


def _uuid(rows: Any, _: Ticks) -> Any:
    return rows.selectExpr("uuid() AS event", "*")


def _any_uuid(row: Row) -> Row:
    return row | {"event": len(row["event"])}


def _cached_join(rows: Any, ticks: Ticks) -> Any:
    return rows.join(ticks.rates("ts").repartition("ts").cache(), "ts")


def _python(rows: Any, _: Ticks) -> Any:
    return rows.withColumn("note", functions.udf(lambda note: note[::-1], useArrow=False)("note"))


SHAPES = {
    "join_time": _static_join("ts"),
    "join_key": _static_join("key"),
    "join_both": _static_join("ts", "key"),
    "streams_time": _stream_join("ts"),
    "streams_key": _stream_join("key"),
    "union": Shape(_union, "Union"),
    "explode": Shape(_explode, "Generate explode"),
    "time_window": Shape(_time_window, "StateStoreSave", in_stream=True),
    "window_function": Shape(_window_function, r"Window \[", batch_only=True),
    "distinct": Shape(_distinct, "StreamingDeduplicate", in_stream=True),
    "repartition": Shape(lambda rows, _: rows.repartition(19), r"RoundRobinPartitioning\(19"),
    "coalesce": Shape(lambda rows, _: rows.repartition(16, "ts").coalesce(3), "Coalesce 3"),
    "sort": Shape(lambda rows, _: rows.sort("ts", "note"), "rangepartitioning", batch_only=True),
    "cached_join": Shape(_cached_join, "InMemoryTableScan"),
    "cached": Shape(
        lambda rows, _: rows.repartition("ts").cache(), "InMemoryTableScan", batch_only=True
    ),
    "python": Shape(_python, "EvalPython"),
    "any_copy": Shape(_any_copy, "Deduplicate|Aggregate", steady=_in_seconds),
    "uuid": Shape(_uuid, r"uuid\(", steady=_any_uuid, routed=True),
    "early_uuid": Shape(_uuid, r"uuid\(", in_stream=True, steady=_any_uuid, routed=True),
}
