"""Decides whether a soak run holds."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from integration.rows import Verdict
from integration.soak.footprint import Footprint

HEAP_ALLOWANCE = 4 << 20
"""Bytes by which a JVM's live heap may differ without a leak: classes loaded late, and bounded caches."""
DESCRIPTOR_ALLOWANCE = 8
"""Connections between Spark's processes, and for SQL, come and go."""
NONE_ALLOWED = (
    "lost",
    "altered",
    "heap_growth",
    "descriptor_growth",
    "unexpected_duplicates",
    "problems",
)


@dataclass
class Outcome:
    """What a run saw."""

    faults: list[str] = field(default_factory=list)
    """The kind of each fault."""
    early: dict[str, Footprint] = field(default_factory=dict)
    late: dict[str, Footprint] = field(default_factory=dict)
    problems: list[str] = field(default_factory=list)
    """Failures other than wrong rows and growth."""
    rows: int = 0
    lost: int = 0
    altered: int = 0
    duplicates: int = 0
    unexpected_duplicates: int = 0

    def add(self, table: Verdict, committed: int, keyed: bool) -> list[str]:
        """Counts a table, and returns examples of its mismatches.

        Rows from ``committed`` on belong to a micro-batch that was stopped, and may be missing.
        """
        table = replace(table, lost=[number for number in table.lost if number < committed])
        self.rows += committed
        self.lost += len(table.lost)
        self.altered += len(table.altered)
        if keyed:
            self.unexpected_duplicates += table.surplus
        else:
            self.duplicates += table.surplus
        if not committed:
            self.problems.append(f"no row was committed to {table.table}")
        return table.examples()

    def summary(self) -> dict[str, Any]:
        """Returns the last line. Growth is that beyond the allowance, in the process that grew most."""
        pairs = {
            name: (early, self.late[name])
            for name, early in self.early.items()
            if name in self.late and self.late[name].pid == early.pid
        }
        heap = {name: [one.heap.total() for one in pair] for name, pair in pairs.items()}
        files = {name: [one.descriptors.total() for one in pair] for name, pair in pairs.items()}
        measured = pairs and len(pairs) == len(self.early)
        unmeasured = [] if measured else ["growth is unknown: a process was not measured twice"]
        return {
            "rows": self.rows,
            "faults": len(self.faults),
            "lost": self.lost,
            "altered": self.altered,
            "heap_growth": _beyond(HEAP_ALLOWANCE, heap),
            "descriptor_growth": _beyond(DESCRIPTOR_ALLOWANCE, files),
            "duplicates": self.duplicates,
            "unexpected_duplicates": self.unexpected_duplicates,
            "heap_bytes": {**heap, "allowance": HEAP_ALLOWANCE},
            "descriptors": {**files, "allowance": DESCRIPTOR_ALLOWANCE},
            "faults_by_kind": {kind: self.faults.count(kind) for kind in sorted({*self.faults})},
            "problems": self.problems + unmeasured,
        }


def holds(summary: Mapping[str, Any]) -> bool:
    """Whether the run passed."""
    return not any(summary[name] for name in NONE_ALLOWED)


def _beyond(allowance: int, figures: Mapping[str, list[int]]) -> int:
    return max([0, *(late - early - allowance for early, late in figures.values())])
