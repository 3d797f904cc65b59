"""Says what became of each row, and holds that against what is allowed and against the other ways."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from integration.proofs.fit import oracle
from integration.proofs.fit.agreement import allowed
from integration.proofs.fit.agreement.model import (
    DESIGNATED,
    Absent,
    Case,
    Outcome,
    Row,
    Stored,
    Way,
)
from integration.proofs.fit.findings import Findings

_NAMES_OF_DESIGNATED = rf"\b({DESIGNATED}|designated timestamp|TTL)\b"
"""A TTL concerns no other column."""


class Seen(NamedTuple):
    """The outcome of a row, and what the product said of it."""

    outcome: Outcome
    said: str = ""


def observe(
    rows: Sequence[Row], cells: Mapping[int, list[Any]], refusals: Mapping[int, str], counted: int
) -> Iterator[tuple[Row, Seen]]:
    """Finds the outcomes of one way's rows in one table.

    :param cells: of each copy of a row, by id
    :param counted: the rows that were counted as dropped. The count excuses them only if it is right
    """
    silent = sum(not cells[row.id] and not refusals.get(row.id) for row in rows)
    for row in rows:
        said, copies, column = refusals.get(row.id, ""), cells[row.id], row.case.series.column
        name = _NAMES_OF_DESIGNATED if column == DESIGNATED else rf"\b{column}\b"
        if copies:
            # A doubled row is no allowed outcome.
            yield row, Seen(Stored(copies[0] if len(copies) == 1 else tuple(copies)), said)
        elif said:
            yield row, Seen(Absent.REFUSED if re.search(name, said) else Absent.LOST, said)
        elif counted == silent:
            yield row, Seen(Absent.COUNTED)
        else:
            yield row, Seen(Absent.LOST, f"{counted} of {silent} such rows were counted")


def judge(case: Case, seen: Mapping[Way, Seen], findings: Findings) -> None:
    """Enters a case. The ways disagree if their outcomes differ, unless each is allowed."""
    faults = {way: _fault(one, allowed.outcomes(way, case)) for way, one in seen.items()}
    ways_by_outcome = defaultdict(list)
    for way, (outcome, said) in seen.items():
        findings.cases.add((case, str(way), "agreement"))
        findings.rows += 1
        ways_by_outcome[_shown(outcome) + " and refused" * _is_both(seen[way])].append(str(way))
        if isinstance(outcome, Stored):
            findings.ways.add(str(way))
        if fault := faults[way]:
            wanted = " or ".join(map(_shown, allowed.outcomes(way, case)))
            findings.faults[fault].append(
                f"{case} ({way}): {_shown(outcome)}, but must be {wanted}; {said!r:.300}"
            )
    if any(faults.values()) and len(ways_by_outcome) > 1:
        sides = (f"{shown} by {', '.join(ways)}" for shown, ways in ways_by_outcome.items())
        findings.disagreements.append(f"{case}: {'; '.join(sides)}")


def _fault(seen: Seen, wanted: Sequence[Outcome]) -> str | None:
    outcome = seen.outcome
    if not isinstance(outcome, Stored):
        return (
            None if outcome in wanted else "differing" if outcome is Absent.REFUSED else "stranded"
        )
    if not any(isinstance(one, Stored) and oracle.holds(outcome.cell, one.cell) for one in wanted):
        return "altered"
    return "differing" if _is_both(seen) else None


def _is_both(seen: Seen) -> bool:
    return isinstance(seen.outcome, Stored) and bool(seen.said)


def _shown(outcome: Outcome) -> str:
    return f"stored as {outcome.cell!r}" if isinstance(outcome, Stored) else str(outcome.value)
