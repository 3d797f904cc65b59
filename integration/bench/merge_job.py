"""Merges the same rows into a QuestDB table and a Delta table, and prints the samples as JSON. It needs Delta's Spark.

Arguments: the QuestDB table, a folder, the rows of a day, and for each size ``KIND:ROWS:WARM_UP:ROUNDS``.
"""

from __future__ import annotations

import itertools
import json
import os
import sys
from collections.abc import Iterator
from dataclasses import astuple
from functools import cached_property
from typing import Any

from integration.bench.rounds import Contender, Sample, check_rows, interleave, timed
from tests.harness import delta

DAYS = 10
_START_MICROS, _DAY_MICROS = 1_704_067_200_000_000, 86_400_000_000
_LAST_DAY = "DATE '2024-01-10'"
_SIDES = ("sink", "delta")


def _trades(numbers: Any, each_day: int, turn: int, is_new: str = "false") -> Any:
    """Each turn has its own prices, and its new rows lie that many microseconds after stored ones."""
    return numbers.selectExpr(
        f"timestamp_micros({_START_MICROS} + id * {_DAY_MICROS // each_day}"
        f" + if({is_new}, {turn}, 0)) AS ts",
        "concat('SYM-', id % 100) AS symbol",
        "concat('venue-', id % 8) AS venue",
        f"abs(hash(id)) / 1e6 + {turn} AS price",
        "abs(hash(id, 1)) / 1e9 AS amount",
        "id",
        "xxhash64(id) >> 24 AS account",
        "concat('order ', abs(hash(id, 2))) AS note",
    ).selectExpr("*", "to_date(ts) AS day")


def _customers(numbers: Any, turn: int, key: str = "id") -> Any:
    return numbers.selectExpr(
        f"{key} AS id",
        "concat('customer ', abs(hash(id))) AS name",
        "concat('region-', id % 8) AS region",
        f"abs(hash(id, 1)) / 1e6 + {turn} AS balance",
    )


class Race:
    """Tables with the same rows in QuestDB and in Delta: ten days of trades, or a dimension."""

    def __init__(self, spark: Any, table: str, folder: str, each_day: int) -> None:
        self._spark, self._folder, self._each_day = spark, folder, each_day
        self._table = table
        self._turns: dict[str, Iterator[int]] = {name: itertools.count(1) for name in _SIDES}

    @cached_property
    def _days(self) -> dict[str, str]:
        numbers = self._spark.range(0, DAYS * self._each_day, 1, DAYS)
        rows, path = _trades(numbers, self._each_day, 0), f"{self._folder}/delta"
        rows.drop("day").writeTo(f"questdb.{self._table}").append()
        rows.write.format("delta").partitionBy("day").save(path)
        return {"sink": f"questdb.{self._table}", "delta": f"delta.`{path}`"}

    @cached_property
    def _dimension(self) -> dict[str, str]:
        rows = _customers(self._spark.range(0, self._each_day, 1, 2), 0)
        table, path = f"questdb.{self._table}_keys", f"{self._folder}/dimension"
        rows.write.saveAsTable(table, timestamp="none", dedup_keys="id")
        rows.write.format("delta").save(path)
        return {"sink": table, "delta": f"delta.`{path}`"}

    def contender(self, name: str, kind: str, rows: int) -> Contender:
        """Merges so many rows, of which half are new. The kind ``delete`` deletes the others."""
        spark, step = self._spark, self._each_day // rows
        is_new = f"id div {step} % 2 = 1"
        table = (self._dimension if kind == "dimension" else self._days)[name]
        on = "t.id = s.id" if kind == "dimension" else "t.ts = s.ts AND t.symbol = s.symbol"
        if name == "delta" and kind != "dimension":  # so that it reads no other day
            on += f" AND t.day = {_LAST_DAY}"
        action = "DELETE" if kind == "delete" else "UPDATE SET *"
        statement = (
            f"MERGE INTO {table} t USING changes s ON {on}"
            f" WHEN MATCHED THEN {action} WHEN NOT MATCHED THEN INSERT *"
        )

        def source(turn: int) -> Any:
            if kind == "dimension":
                key = f"id + if({is_new}, {turn * self._each_day}, 0)"
                return _customers(spark.range(0, rows * step, step, 2), turn, key)
            # Only odd IDs are deleted, because the largest merge updates each even one.
            first = (DAYS - 1) * self._each_day + (2 * turn - 1) * (kind == "delete")
            numbers = spark.range(first, first + rows * step, step, 2)
            return _trades(numbers, self._each_day, turn, is_new)

        def turn() -> Sample:
            number = next(self._turns[name])
            path = f"{self._folder}/source_{number}"
            source(number).write.mode("ignore").parquet(path)
            spark.read.parquet(path).createOrReplaceTempView("changes")
            before = spark.table(table).count()
            sample = timed(rows, lambda: spark.sql(statement), lambda: 0)
            after = spark.table(table).count()
            check_rows(name, after, before + (0 if kind == "delete" else rows // 2))
            return sample

        return turn


def main(table: str, folder: str, each_day: str, *sizes: str) -> None:
    settings = {
        "spark.driver.memory": "3g",
        "spark.sql.session.timeZone": "UTC",
        "spark.sql.shuffle.partitions": "2",
    }
    spark = delta.session(settings, catalog={"addr": os.environ["QUESTDB_ADDR"]})
    race, results = Race(spark, table, folder, int(each_day)), []
    for size in sizes:
        kind, *numbers = size.split(":")
        rows, warm_up, rounds = map(int, numbers)
        contenders = {name: race.contender(name, kind, rows) for name in _SIDES}
        samples = interleave(contenders, warm_up, rounds)
        results.append([list(map(astuple, samples[name])) for name in contenders])
    spark.sql(f"DROP TABLE IF EXISTS questdb.{table}_keys")
    print(json.dumps(results))


if __name__ == "__main__":
    main(*sys.argv[1:])
