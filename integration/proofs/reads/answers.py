"""Runs a query whose text is given, and compares two answers."""

from __future__ import annotations

import time
from collections import Counter
from dataclasses import dataclass, field
from typing import Any

from integration.proofs.reads.driver import Driver
from integration.proofs.reads.trial import reason


@dataclass
class Answer:
    """A query's types and its rows in any order, or else its error."""

    types: list[str] = field(default_factory=list)
    rows: Counter[str] = field(default_factory=Counter)
    seconds: float = 0
    error: str = ""

    def difference(self, right: Answer) -> str:
        """Says how this answer differs from the right one, if it does. An error is never right."""
        if self.error or right.error:
            return self.error or f"it fails on Parquet: {right.error}"
        if self.types != right.types:
            return f"the types are {self.types}, not {right.types}"
        if self.rows != right.rows:
            wrong, lost = list(self.rows - right.rows)[:1], list(right.rows - self.rows)[:1]
            return f"first wrong {wrong!s:.400}, first lost {lost!s:.400}"
        return ""


def ask(driver: Driver, spark: Any, query: str) -> Answer:
    """Runs a query. Its time includes the planning."""
    with driver.bounded(spark):
        began = time.monotonic()
        try:
            frame = spark.sql(query)
            rows = frame.collect()
        except Exception as error:
            return Answer(error=reason(error) or repr(error))
        seconds = time.monotonic() - began
        return Answer([kind for _, kind in frame.dtypes], Counter(map(_text, rows)), seconds)


def _text(value: Any) -> str:
    if isinstance(value, tuple | list):
        return f"({', '.join(map(_text, value))})"
    # The last digits of a sum of doubles depend on the order of adding.
    return f"{value:.10g}" if isinstance(value, float) else repr(value)
