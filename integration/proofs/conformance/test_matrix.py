"""For every pair of wire type and column type, the server's reply and stored value match the recording."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from itertools import product

import pytest

from integration.proofs.conformance import matrix
from integration.proofs.conformance.matrix import COLUMNS, Cell, Prober
from integration.proofs.conformance.wire import Wire
from tests.harness.database import QuestDb

RECORD: dict[tuple[str, str], list[Cell]] = {}
for cell in matrix.read():
    RECORD.setdefault((cell.wire, cell.column), []).append(cell)


@pytest.fixture(scope="module")
def prober(module_server: QuestDb) -> Iterator[Prober]:
    with matrix.prober(module_server) as made:
        yield made


@pytest.mark.parametrize(("wire", "column"), list(product([wire.name for wire in Wire], COLUMNS)))
def test_coercion(prober: Prober, wire: str, column: str) -> None:
    recorded = RECORD[wire, column]
    seen = prober.cells(Wire[wire], [cell.value for cell in recorded], column)
    assert _comparable(seen) == _comparable(recorded)


def _comparable(cells: list[Cell]) -> list[Cell]:
    """Removes the text of parse errors, because the test server's version includes an offset."""
    return [replace(cell, answer="") if cell.status == "PARSE_ERROR" else cell for cell in cells]
