"""Compares what the processes of a soak run hold early and late."""

from __future__ import annotations

from collections.abc import Mapping

from integration.proofs.soak.footprint import Footprint
from integration.proofs.verdict import Verdict

HEAP_ALLOWANCE = 4 << 20
"""Bytes by which a JVM's live heap may differ without a leak: classes loaded late, and bounded caches."""
DESCRIPTOR_ALLOWANCE = 8
"""Connections between Spark's processes, and for SQL, come and go."""


def enter(verdict: Verdict, early: Mapping[str, Footprint], late: Mapping[str, Footprint]) -> None:
    """Growth is that beyond the allowance, in the process that grew most."""
    pairs = {
        name: (before, late[name])
        for name, before in early.items()
        if name in late and late[name].pid == before.pid
    }
    if not pairs or len(pairs) != len(early):
        verdict.fail("growth is unknown: a process was not measured twice")
    heap = {name: [one.heap.total() for one in pair] for name, pair in pairs.items()}
    files = {name: [one.descriptors.total() for one in pair] for name, pair in pairs.items()}
    verdict.none_of("heap_growth", "descriptor_growth")
    verdict.figures |= {
        "heap_growth": _beyond(HEAP_ALLOWANCE, heap),
        "descriptor_growth": _beyond(DESCRIPTOR_ALLOWANCE, files),
        "heap_bytes": {**heap, "allowance": HEAP_ALLOWANCE},
        "descriptors": {**files, "allowance": DESCRIPTOR_ALLOWANCE},
    }


def _beyond(allowance: int, figures: Mapping[str, list[int]]) -> int:
    return max([0, *(late - early - allowance for early, late in figures.values())])
