"""Compares what became of each row with the oracle, and with what the other ways made of the same value."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Any

from integration.proofs.fit import oracle
from integration.proofs.fit.pairs import COLUMNS, KEY, Pair, Row
from integration.proofs.fit.ways import Way
from tests.harness.database import QuestDb

FAULTS = ("altered", "stranded", "differing")
_REFUSED = "a refusal"


def read(server: QuestDb, table: str, pairs: Sequence[Pair]) -> dict[int, list[dict[str, Any]]]:
    """The copies of each row by id, as /exec gives their cells. A row that was sent again has several."""
    server.await_applied(table)
    names = [pair.name for pair in pairs]
    cells = (re.sub(r"\bx\b", pair.name, COLUMNS[pair.column].select) for pair in pairs)
    copies = defaultdict(list)
    for number, *values in server.sql(f"SELECT id, {', '.join(cells)} FROM {table}"):
        copies[number].append(dict(zip(names, values, strict=True)))
    return copies


class Findings:
    """The cases so far, and a line for each row that went wrong."""

    def __init__(self) -> None:
        self.cases: set[tuple[object, str, str]] = set()
        self.rows = 0
        self.faults: dict[str, list[str]] = {name: [] for name in FAULTS}
        self.ways: set[str] = set()
        """The ways of :mod:`.agreement` that have stored a row."""
        self.disagreements: list[str] = []
        self._first: dict[tuple[Pair, str, int], tuple[str, Any]] = {}

    def judge(self, way: Way, row: Row, copies: Sequence[dict[str, Any]]) -> None:
        """Enters one row."""
        pair, where = row.pair, f"{way.name}, {way.setting.situation}"
        self.cases.add((pair, way.name, way.setting.situation))
        self.rows += 1
        cells = [COLUMNS[pair.column].read(copy[pair.name]) for copy in copies]
        for fault, what in self._faults(way, row, cells, where):
            self.faults[fault].append(f"{pair.name} {row.value!r} ({where}): {what}")

    def judge_ordinary(self, way: Way, rows: Sequence[Row]) -> None:
        """Enters the rows that were written before their columns were altered. All of them fit."""
        self.faults["differing"] += [
            f"{row.pair.name} {row.value!r} ({way.name}, not yet altered): {said!r:.300}"
            for row in rows
            if (said := way.refusals.get(row.id))
        ]

    def _faults(
        self, way: Way, row: Row, cells: list[Any], where: str
    ) -> Iterator[tuple[str, str]]:
        pair, unit = row.pair, way.unit(row.pair.column)
        try:
            wanted = _REFUSED if pair.keyed else way.expected(row)
        except oracle.Unfit:
            wanted = _REFUSED
        said = way.refusals.get(row.id, "")
        if wrong := [
            cell for cell in cells if wanted is _REFUSED or not oracle.holds(cell, wanted)
        ]:
            yield "altered", f"stored {wrong[0]!r}, expected {wanted!r}"
        elif not cells and not re.search(rf"\b{KEY if pair.keyed else pair.name}\b", said):
            yield "stranded", f"neither stored nor refused by name; {said!r:.300}"
        elif said and wanted is not _REFUSED:
            yield "differing", f"expected {wanted!r}; {said!r:.300}"
        elif cells:
            # The oracle takes any exact spelling, but all ways must choose the same.
            other, cell = self._first.setdefault((pair, repr(row.value), unit), (where, cells[0]))
            if not oracle.holds(cells[0], cell):
                yield "differing", f"stored {cells[0]!r}, but {cell!r} ({other})"

    def summary(self) -> dict[str, int]:
        """The number of cases, of the rows with each fault, of ways, and of the cases on which these disagree."""
        faults = {name: len(self.faults[name]) for name in FAULTS}
        compared = {"ways": len(self.ways), "disagreements": len(self.disagreements)}
        return {"cases": len(self.cases)} | faults | compared

    def complaints(self) -> dict[str, list[str]]:
        """The lines that fail a run, by their key in the summary."""
        return self.faults | {"disagreements": self.disagreements}
