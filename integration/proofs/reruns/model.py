"""What each statement must do to a table, on plain lists. It imports nothing of the product."""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass, field
from typing import Any

Row = tuple[Any, ...]
"""The time in microseconds, a symbol, and values. The first two are the keys, if the table has any."""
HOUR = 3_600_000_000
UNITS = {"HOUR": HOUR, "DAY": 24 * HOUR}


@dataclass
class Statement:
    """One job of a user."""

    kind: str
    """range, dynamic, full, append, delete or truncate."""
    spelling: str
    rows: list[Row] = field(default_factory=list)
    ranges: list[tuple[int, int]] = field(default_factory=list)
    """The times whose rows it removes."""
    condition: str = "true"
    correction: int | None = None
    """If set, the job gets its rows by reading the table and setting ``n`` to this."""
    source: str = ""
    """If set, the query that gives its rows, in frames of the default size."""
    fault: str = ""
    mistake: str = ""
    refusal: str = ""
    """A pattern of the error that it must fail with."""

    def removes(self, row: Row) -> bool:
        return not self.refusal and any(start <= row[0] < end for start, end in self.ranges)

    def applied(self, old: list[Row], keyed: bool) -> list[Row]:
        """Returns the table's rows after this statement."""
        if self.refusal:
            return old
        return merged([row for row in old if not self.removes(row)] + self.rows, keyed)

    def differences(self, wanted: list[Row], found: list[Row]) -> dict[str, list[Row]]:
        """Sorts the wrong rows by the keys of the result. An altered row is both missing and surplus."""
        own = set() if self.refusal else {row[:2] for row in self.rows}
        wrong: dict[str, list[Row]] = {}
        for key, more, fewer in (("lost", wanted, found), ("twice", found, wanted)):
            for row in (Counter(more) - Counter(fewer)).elements():
                inside = self.removes(row) or row[:2] in own
                wrong.setdefault(key if inside else "touched_outside", []).append(row)
        return wrong

    def interrupted(
        self, old: list[Row], keyed: bool, found: list[Row], staged: list[list[Row]]
    ) -> dict[str, list[Row]]:
        """Like :meth:`differences`, but the rows may be old, new, or kept in one of the ``staged`` tables."""
        allowed = [old, self.applied(old, keyed)]
        if any(Counter(merged(self.rows, keyed)) <= Counter(rows) for rows in staged):
            allowed.append([row for row in old if not self.removes(row)])
        each = (self.differences(rows, found) for rows in allowed)
        return min(each, key=lambda wrong: sum(map(len, wrong.values())))


def merged(rows: list[Row], keyed: bool) -> list[Row]:
    """With keys, the last row of each stays."""
    return list({row[:2]: row for row in rows}.values()) if keyed else rows
