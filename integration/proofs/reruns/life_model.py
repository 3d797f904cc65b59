"""A table and its views through a whole life, as the manual describes them. It imports nothing of the product."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import NamedTuple

from integration.proofs.reruns.life_plan import DAY, FIRST_LIVE_DAY, TTL_DAYS, Design, micros
from integration.proofs.reruns.model import HOUR, Row, merged


class Reading(NamedTuple):
    ts: int
    key: str | int
    """``k`` in a table with keys. Otherwise a number that stands for the row, as its ID does."""
    k: str
    n: int
    x: float | None

    @property
    def values(self) -> Row:
        """What a query returns."""
        return self.ts, self.k, self.n, self.x


Condition = Callable[[Reading], bool]


def _first_kept(rows: list[Reading]) -> int:
    return (max(row.ts for row in rows) // DAY - TTL_DAYS) * DAY


@dataclass
class LifeModel:
    design: Design
    rows: list[Reading] = field(default_factory=list)
    gap: list[Reading] | None = None
    """The survivors of an interrupted rewrite, while only its staging table has them."""
    history: list[Reading] = field(default_factory=list)
    """The expired rows that the views still count."""
    expired_while_stopped: list[Reading] = field(default_factory=list)
    """They are history too if their step had first restarted the views, as a recovery does."""
    has_expired: bool = False
    """Whether any row has expired since the last full refresh."""
    stopped: set[str] = field(default_factory=set)
    """The views that do not follow the table. A message has named each."""
    batches: list[list[Reading]] = field(default_factory=list)
    """The valid rows of each micro-batch."""
    letters: list[Reading] = field(default_factory=list)
    """The rows in the dead-letter queue, once they are corrected."""
    states: list[dict[str, Counter[Row] | None]] = field(default_factory=list)
    """What a reader may have seen during this step, of the table ``""`` and of each view."""

    def note_state(self) -> None:
        """A table that lacks survivors must not be read."""
        if not self.survivors_missing():
            self.states.append({"": self.table()} | {v: self.view(v) for v in self.design.views})

    def write(self, new: Iterable[Reading] = (), removes: Condition = lambda row: False) -> None:
        """Removes rows, adds others, and applies the TTL."""
        kept = [row for row in self.rows if not removes(row)]
        rows = merged([*kept, *new], self.design.identity != "nothing")
        if rows and self.design.has_ttl:
            first_kept = _first_kept(rows)
            expired = [row for row in rows if row.ts < first_kept]
            rows = [row for row in rows if row.ts >= first_kept]
            self.has_expired |= bool(expired)
            (self.expired_while_stopped if "hours" in self.stopped else self.history).extend(
                expired
            )
        self.rows = rows
        self.note_state()

    def see_hours(self, found: Counter[Row]) -> None:
        """Takes the rows of the valid view, which show whether it was restarted before the last rows expired."""
        history = self.history + self.expired_while_stopped
        if found == self.aggregates("hours", self.rows + history):
            self.history, self.expired_while_stopped = history, []

    def times_of_history(self) -> list[int]:
        """The expired times that only the views still count, while all of them follow the table."""
        if self.stopped or self.gap is not None or not (self.design.views and self.rows):
            return []
        return sorted({row.ts for row in self.history if row.ts < _first_kept(self.rows)})

    def priced_day(self) -> int | None:
        """The start of a day that no step writes to, so that it must keep its expired rate while it has rows."""
        start = self.design.midnight(FIRST_LIVE_DAY - 1)
        has_rows = any(row.ts // DAY == start // DAY for row in self.rows)
        return start if has_rows and self.design.new_rate_day is not None else None

    def forget_hour(self, time: int) -> None:
        self.history = [row for row in self.history if row.ts // HOUR != time // HOUR]

    def lacks(self, rows: Iterable[Reading]) -> list[Reading]:
        """Returns those of some earlier rows that have been removed."""
        present = {row[:2] for row in self.rows}
        return [row for row in rows if row[:2] not in present]

    def count_equal(self, rows: Iterable[Reading]) -> int:
        """Counts those of some earlier rows that the table still has with the same values."""
        return (Counter(row.values for row in rows) & self.table()).total()

    def interrupt(self, day: int, removes: Condition) -> None:
        """A rewrite has dropped the partition of this day, and inserted nothing."""
        self.gap = [row for row in self.rows if row.ts // DAY == day and not removes(row)]
        self.write(removes=lambda row: row.ts // DAY == day)
        self.stopped |= set(self.design.views)

    def survivors_missing(self) -> list[Reading]:
        """With keys or IDs, a row that was written since wins. Otherwise identical rows are counted."""
        if self.design.identity != "nothing":
            return self.lacks(self.gap or [])
        present, missing = Counter(row.values for row in self.rows), []
        for row in self.gap or []:
            present[row.values] -= 1
            missing += [row] if present[row.values] < 0 else []
        return missing

    def is_gap_in_doubt(self) -> bool:
        """Whether the table has other rows that may be changed versions of the survivors."""
        if self.design.identity != "nothing" or not self.gap:
            return False
        others = Counter(row.values for row in self.rows) - Counter(row.values for row in self.gap)
        return bool({values[0] for values in others} & {row.ts for row in self.gap})

    def close_gap(self) -> None:
        self.write(self.survivors_missing())
        self.gap = None

    def refresh_in_full(self) -> None:
        self.history, self.expired_while_stopped = [], []
        self.has_expired, self.stopped = False, set()

    def table(self) -> Counter[Row]:
        return Counter(row.values for row in self.rows)

    def view(self, name: str) -> Counter[Row] | None:
        """Returns None for buckets that are longer than the TTL, once rows have expired."""
        if name == "months" and self.has_expired:
            return None
        return self.aggregates(name, self.rows + self.history)

    def aggregates(self, view: str, rows: list[Reading]) -> Counter[Row]:
        """Returns the sum of ``n`` and the number of rows, for each bucket and ``k``."""
        groups = defaultdict(list)
        for row in rows:
            groups[self._bucket(view, row.ts), row.k].append(row.n)
        return Counter((*group, sum(numbers), len(numbers)) for group, numbers in groups.items())

    def _bucket(self, view: str, time: int) -> int:
        if view == "hours":
            return time // HOUR * HOUR
        day = self.design.local(time).replace(hour=0, minute=0, second=0, microsecond=0, fold=0)
        return micros(day if view == "days" else day.replace(day=1))
