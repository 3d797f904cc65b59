"""The slots of ``make interop``."""

from __future__ import annotations

import itertools
from dataclasses import dataclass

from integration.proofs.interop.senders import JAVA, OURS, PYTHON

KILLED, CLOSED = "killed", "closed"
FRESH, PARTLY, REOPENED, HANDED_OVER, REUSED = (
    "fresh",
    "partly acknowledged",
    "reopened",
    "begun by the reader",
    "reused after the reader's slot was drained",
)


@dataclass(frozen=True)
class Shape:
    """``rows`` are written in each of three steps. ``keys`` go to the client ``keys_of`` alone."""

    name: str
    rows: int
    distinct: int
    segment: str
    keys: str = ""
    keys_of: str = OURS


SHAPES = (
    Shape("one segment", 100, 7, "1m"),
    Shape("many segments", 1000, 700, "8k"),
    Shape("many symbols", 10_000, 20_000, "64k"),
)
OUR_SHAPES = (
    Shape("format 1", 500, 40, "8k", "sf_format=1;"),
    Shape("full dictionary", 1000, 700, "8k", "max_symbols_per_slot=100;"),
    Shape("format 1, full dictionary", 200, 150, "16k", "sf_format=1;max_symbols_per_slot=20;"),
)
TRANSACTIONS = Shape("transactions", 500, 300, "8k", "transaction=on;auto_flush_rows=20;", JAVA)
"""Each flush commits a group of deferred frames."""
JAVA_SHAPES = (
    TRANSACTIONS,
    Shape("dictionary reset", 1000, 700, "8k", "symbol_dict_reset_threshold=100;", JAVA),
)


@dataclass(frozen=True)
class Case:
    """A slot that ``writer`` leaves behind, and that ``reader`` continues and drains."""

    number: int
    writer: str
    reader: str
    ending: str
    history: str
    shape: Shape

    @property
    def direction(self) -> str:
        return f"{self.writer}_to_{self.reader}"

    @property
    def dies_in_transaction(self) -> bool:
        return (self.writer, self.ending, self.shape) == (JAVA, KILLED, TRANSACTIONS)

    def __str__(self) -> str:
        return f"{self.writer} to {self.reader}: {self.shape.name}, {self.history}, {self.ending}"


def every() -> list[Case]:
    endings = (KILLED, CLOSED)
    histories = (FRESH, PARTLY, REOPENED, HANDED_OVER, REUSED)
    ours, theirs = (OURS,), (PYTHON, JAVA)
    chosen = [
        *itertools.product(ours, theirs, endings, histories, SHAPES),
        *itertools.product(theirs, ours, endings, histories, SHAPES),
        *itertools.product(ours, theirs, endings, (PARTLY, REOPENED), OUR_SHAPES),
        *itertools.product(ours, (JAVA,), endings, histories, JAVA_SHAPES),
        *itertools.product((JAVA,), ours, endings, histories, JAVA_SHAPES),
    ]
    return [Case(number, *one) for number, one in enumerate(chosen)]
