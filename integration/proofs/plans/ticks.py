"""The input of the queries: three micro-batches of ticks, and the static tables that they are joined with."""

from __future__ import annotations

import json
import os
import random
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from integration.proofs.combinations.model import Row

TIMES = ("constant", "few", "skewed", "unique")
BATCHES, ROWS = 3, 600
_KEYS = 60
_START = 1_793_511_000
"""2026-11-01T05:30:00Z, half an hour before New York's clocks go back."""
_SCHEMA = "ts TIMESTAMP, key LONG, id LONG, batch LONG, price DOUBLE, note STRING"


class Ticks:
    """The files of one query. Ids are unique, and grow from batch to batch."""

    def __init__(self, spark: Any, times: str, folder: Path) -> None:
        self._spark, self._folder = spark, folder
        self._chance = random.Random(times)
        self._rows = [self._tick(times, number) for number in range(BATCHES * ROWS)]
        (folder / "input").mkdir(parents=True)

    def _tick(self, times: str, number: int) -> Row:
        batch, draw = number // ROWS, self._chance.randrange
        step = {"constant": 0, "few": draw(5), "skewed": draw(150), "unique": number}[times]
        key = batch * _KEYS // 2 + draw(_KEYS)
        if times == "skewed" and draw(2):
            step = key = 0
        return {
            "ts": _START + 20 * step,
            "key": key,
            "id": number,
            "batch": batch,
            "price": draw(10_000) / 8 if draw(10) else None,
            "note": f"é{draw(2**40):x}",
        }

    def write(self, *batches: int) -> None:
        """Each call gives a batch another order, so that its rows fall to other tasks when it is repeated."""
        for batch in batches:
            file = self._folder / f"input/{batch}.json"
            _save(file, self._chance.sample(self._rows[batch * ROWS : (batch + 1) * ROWS], ROWS))
            os.utime(file, (_START + batch, _START + batch))  # A stream reads in this order.

    def stream(self) -> Any:
        reader = self._spark.readStream.option("maxFilesPerTrigger", 1)
        return reader.json(str(self._folder / "input"), _SCHEMA)

    def whole(self) -> Any:
        return self._spark.read.json(str(self._folder / "input"), _SCHEMA)

    def firsts(self, *columns: str) -> list[Row]:
        """The first tick with each value of the columns."""
        found: dict[tuple[int, ...], Row] = {}
        for row in self._rows:
            found.setdefault(tuple(row[name] for name in columns), row)
        return list(found.values())

    def rates(self, *columns: str) -> Any:
        """A static table with one row for each value of the columns, except for a tenth of the values."""
        file = self._folder / f"rates_{'_'.join(columns)}.json"
        if not file.exists():
            kept = (row for row in self.firsts(*columns) if row["id"] % 10 != 9)
            _save(file, ({name: row[name] for name in (*columns, "id")} for row in kept))
        return self._spark.read.json(str(file), _SCHEMA).selectExpr(*columns, "id / 4 AS rate")


def _save(file: Path, rows: Iterable[Row]) -> None:
    file.write_text("\n".join(map(json.dumps, rows)), encoding="utf-8")
