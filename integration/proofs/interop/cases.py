"""The slots of ``make interop``."""

from __future__ import annotations

import itertools
from dataclasses import dataclass

from integration.proofs.interop.client import OURS, THEIRS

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
    """``rows`` are written in each of three steps. ``our_keys`` go to this project's sender alone."""

    name: str
    rows: int
    distinct: int
    segment: str
    our_keys: str = ""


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


@dataclass(frozen=True)
class Case:
    """A slot that ``writer`` leaves behind, and that the other client continues and drains."""

    number: int
    writer: str
    ending: str
    history: str
    shape: Shape

    @property
    def reader(self) -> str:
        return THEIRS if self.writer == OURS else OURS

    def __str__(self) -> str:
        return f"{self.writer} to {self.reader}: {self.shape.name}, {self.history}, {self.ending}"


def every() -> list[Case]:
    endings = (KILLED, CLOSED)
    histories = (FRESH, PARTLY, REOPENED, HANDED_OVER, REUSED)
    chosen = [
        *itertools.product((OURS, THEIRS), endings, histories, SHAPES),
        *itertools.product((OURS,), endings, (PARTLY, REOPENED), OUR_SHAPES),
    ]
    return [Case(number, *one) for number, one in enumerate(chosen)]
