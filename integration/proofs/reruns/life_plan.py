"""What a seed chooses for one life: a table, and the kinds of its steps.

A life has six UTC days, the fifth of which has the clock change. The first four begin with rows. Later steps write only
to the last three, so a TTL of three days expires the first two, and rejects no new row. The exception is one late row
for which the TTL is raised.
"""

from __future__ import annotations

import itertools
import random
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import NamedTuple
from zoneinfo import ZoneInfo

from integration.proofs.reruns.model import HOUR, UNITS

DAY = UNITS["DAY"]
TTL_DAYS = FIRST_LIVE_DAY = 3
LIFE_STEPS = 30
KINDS = {
    **{"append": 3, "stream": 2, "replay": 2, "overwrite": 3, "delete": 3, "write back": 2},
    **{"execute": 3, "alter": 2, "letters": 1, "repair": 1, "interrupt": 1, "restart": 1},
    **{"merge": 2, "update": 2},
}
"""The kinds of steps, with their weights. Those of weight 1 take seconds."""
CLOCK_CHANGES = {
    "America/New_York": "2025-11-02T06:00Z",
    "Australia/Sydney": "2025-04-05T16:00Z",
    "Europe/Berlin": "2025-03-30T01:00Z",
}
_EPOCH = datetime.fromtimestamp(0, UTC)


def micros(moment: datetime) -> int:
    return (moment - _EPOCH) // timedelta(microseconds=1)


def utc(time: int) -> datetime:
    return _EPOCH + timedelta(microseconds=time)


@dataclass(frozen=True)
class Design:
    """A table, and the time zone of its users."""

    identity: str
    """What makes two rows the same: ``keys``, ``ids`` or ``nothing``."""
    zone: str
    has_ttl: bool
    views: tuple[str, ...]
    """``hours`` and ``months`` aggregate the table, and ``days`` aggregates ``hours``."""
    has_index: bool
    has_parquet: bool
    stale_views: tuple[str, ...] = ()
    """Views that by design do not follow: ``joined`` has another base, and ``frozen`` has a REFRESH LIMIT."""
    new_rate_day: int | None = None
    """If set, the view ``priced`` joins a table of rates, whose TTL removes the old ones when this day gets a rate."""

    def midnight(self, day: int) -> int:
        """Returns the start of one of the six days."""
        return (self._change() // DAY + day - 4) * DAY

    def times(self, days: Iterable[int]) -> list[int]:
        """Returns few times for each day, so that rows meet. Two of them enclose the clock change."""
        change = self._change() % DAY
        of_day = (0, change - HOUR // 2, change + HOUR // 2, DAY - 1)
        return [self.midnight(day) + time for day in days for time in of_day]

    def local(self, time: int) -> datetime:
        return utc(time).astimezone(ZoneInfo(self.zone))

    def _change(self) -> int:
        return micros(datetime.fromisoformat(CLOCK_CHANGES[self.zone]))


class Move(NamedTuple):
    """One step. It has a seed of its own, so it makes the same choices when other steps are left out."""

    kind: str
    seed: int
    last_day: int
    """The newest day that it may write to."""


def life_of(seed: int, number: int, steps: int = LIFE_STEPS) -> tuple[Design, list[Move]]:
    draw = random.Random(f"life {seed} {number}")
    design = Design(
        identity=("keys", "ids", "nothing")[number % 3],
        zone=draw.choice(list(CLOCK_CHANGES)),
        has_ttl=draw.random() < 0.5,
        views=draw.choice([(), ("hours",), ("hours", "days"), ("hours", "days", "months")]),
        has_index=draw.random() < 0.5,
        has_parquet=draw.random() < 0.5,
        stale_views={1: ("joined",), 4: ("frozen",)}.get(number % 7, ()),
        # A rate before the first row leaves no sign that others have expired.
        new_rate_day={3: 40, 6: -1}.get(number % 7),
    )
    kinds = draw.choices(list(KINDS), list(KINDS.values()), k=steps)
    last_days = (min(5, FIRST_LIVE_DAY + 5 * at // steps) for at in range(steps))
    return design, [
        Move(kind, draw.getrandbits(32), day) for kind, day in zip(kinds, last_days, strict=True)
    ]


def pairs_missed(lives: Iterable[list[str]]) -> list[str]:
    """Takes the kinds of the steps that each life has run, and returns the pairs that never followed each other."""
    met = {pair for kinds in lives for pair in itertools.pairwise(kinds)}
    return [" then ".join(pair) for pair in itertools.product(KINDS, KINDS) if pair not in met]
