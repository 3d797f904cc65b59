"""Reads a life's table and views through the connector while a step runs."""

from __future__ import annotations

import itertools
import operator
import threading
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import reduce
from typing import Any, NamedTuple

from integration.proofs.reruns.model import Row

PAUSE_SECONDS = 0.05


class Read(NamedTuple):
    source: str
    """A view, or ``""`` for the table."""
    rows: Counter[Row] | None
    """None if it has failed."""


class Reader(ThreadPoolExecutor):
    """One thread serves a whole life, because each gets a connection to the JVM."""

    def __init__(self, spark: Any) -> None:
        super().__init__(1)
        self._spark = spark
        self._turns = itertools.count()

    @contextmanager
    def beside(self, queries: dict[str, str]) -> Iterator[list[Read]]:
        """Takes the query of each source. The list is complete when the block has ended."""
        reads: list[Read] = []
        ended, sources = threading.Event(), list(queries)

        def keep_reading() -> None:
            self._spark._jvm.SparkSession.setActiveSession(self._spark._jsparkSession)
            while True:
                source = sources[next(self._turns) % len(sources)]
                reads.append(Read(source, self._rows(queries[source])))
                if ended.wait(PAUSE_SECONDS):
                    return

        reading = self.submit(keep_reading)
        try:
            yield reads
        finally:
            ended.set()
            reading.result()

    def _rows(self, query: str) -> Counter[Row] | None:
        try:
            return Counter(map(tuple, self._spark.sql(query).collect()))
        except Exception:
            return None


def wrong_reads(
    reads: list[Read], states: list[dict[str, Counter[Row] | None]], in_parts: bool
) -> list[Read]:
    """Returns those that equal no state. A state that is None for a view is unknown.

    :param in_parts: whether the step appends rows one task at a time, so that a read may lie between two states
    """

    def is_right(read: Read) -> bool:
        seen = [state[read.source] for state in states]
        known = [rows for rows in seen if rows is not None]
        if read.rows is None or read.rows in known or len(known) < len(seen):
            return True
        if not (in_parts and known):
            return False
        return bool(read.source) or (
            reduce(operator.and_, known) <= read.rows <= reduce(operator.or_, known)
        )

    return [read for read in reads if not is_right(read)]
