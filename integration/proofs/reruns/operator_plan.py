"""The runs of the operator: a rewrite, the moment at which it is cut off, and what the operator does next."""

from __future__ import annotations

import itertools
import zlib
from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any, NamedTuple

from integration.proofs.reruns.fault_scenarios import BERLIN_DAY, EVERYTHING, JOB, Scenario, at

Row = tuple[Any, ...]
"""A row of the fault sweep, and its column ``loaded``. The first three values identify it."""

DAYS = 6
"""A DELETE rewrites so many partitions in three batches, newest first."""
BEFORE_DROP, AFTER_DROP, AFTER_INSERT = MOMENTS = (
    "before the drop",
    "after the drop",
    "after the insert",
)


@dataclass(frozen=True)
class Rewrite(Scenario):
    """A write whose partitions have rows that must survive."""

    rewrites: bool = True
    days: tuple[int, int] = (0, 1)
    """The partitions of the batch that is cut off."""
    batch: int = 1

    def leaves_gap(self, moment: str) -> bool:
        """With keys, survivors that share a timestamp take several inserts, and the cut follows the first."""
        has_rounds = self.keys and not self.key
        return moment == AFTER_DROP or (moment == AFTER_INSERT and has_rounds)

    @property
    def old(self) -> list[Row]:
        """Two rows of each day share a timestamp. Without keys, two more are equal in every column."""
        places = [(10, 0, "a"), (10, 0, "b"), (12, 0, "c"), (23, 30, "a")]
        places += [] if self.keys else [(12, 0, "c")]
        return sorted(
            (at(day, hour, minute), key, 100 * day + hour, 1)
            for day in range(DAYS)
            for hour, minute, key in places
        )

    def definition(self, table: str) -> str:
        return super().definition(table).replace("v LONG", "v LONG, loaded LONG")


def _new(*places: tuple[int, int]) -> tuple[Row, ...]:
    return tuple((at(day, hour), "b", JOB + hour, 5) for day, hour in places)


ONE_BATCH = Rewrite("DELETE in one batch", "delete", (at(0), at(2)), key="b")
BATCHES = Rewrite("DELETE in batches", "delete", EVERYTHING, key="b", days=(2, 3), batch=2)
REPLACE_WHERE = Rewrite("replaceWhere", "range", (at(0), at(2)), _new((0, 9), (1, 14)), "b")
LOCAL_DAY = Rewrite("local day", "range", BERLIN_DAY, _new((0, 23), (1, 14)))
REWRITES = [
    replace(rewrite, keys=keys)
    for rewrite in (ONE_BATCH, BATCHES, REPLACE_WHERE, LOCAL_DAY)
    for keys in (False, True)
]


def day_of(row: Row) -> int:
    return int((row[0] - at(0)) // (at(1) - at(0)))


def _both_days(rewrite: Rewrite) -> list[Row]:
    return [row for row in rewrite.old if day_of(row) in rewrite.days]


def _one_day(rewrite: Rewrite) -> list[Row]:
    return [row for row in rewrite.old if day_of(row) == rewrite.days[0]]


def _one_key(rewrite: Rewrite) -> list[Row]:
    return [row for row in _both_days(rewrite) if row[1] == "a"]


def _one_row(rewrite: Rewrite) -> list[Row]:
    """Without keys, the table should have this row twice."""
    return [next(row for row in _one_day(rewrite) if row[1] == "c")]


def late_row(rewrite: Rewrite) -> list[Row]:
    """A feed's row in a partition of the gap, which no rewrite's condition matches."""
    return [(at(rewrite.days[0], 15), "z", 900, 3)]


def _changed(rows: Callable[[Rewrite], list[Row]]) -> Callable[[Rewrite], list[Row]]:
    return lambda rewrite: [(*row[:3], 2) for row in rows(rewrite)]


class Act(NamedTuple):
    """What the operator does before the rerun, in the order of the fields."""

    name: str
    loads: Callable[[Rewrite], list[Row]] = lambda _: []
    statement: str = ""
    """QuestDB's SQL, with ``{}`` for the table."""
    column: str | None = "loaded"
    """The name of the last column afterwards."""
    retries: bool = False
    """Whether an unrelated write meets the dead one before Spark does."""
    spark: str = ""
    """``stream`` or ``append``, which adds the :func:`late_row`."""
    changes_values: bool = False

    def is_clear(self, rewrite: Rewrite) -> bool:
        """Whether the rows leave no doubt about what the table lacks, so that the rerun must succeed."""
        if self.statement and "ADD COLUMN" not in self.statement:
            return False
        return rewrite.keys or not self.changes_values


_WIDEN = "ALTER TABLE {} ALTER COLUMN loaded TYPE DOUBLE"
_RENAME = "ALTER TABLE {} RENAME COLUMN loaded TO load_number"
_UPDATE = "UPDATE {} SET loaded = 9"
ACTS = [
    Act("nothing"),
    Act("reload all", _both_days),
    Act("reload one day", _one_day),
    Act("reload one key", _one_key),
    Act("reload one row", _one_row),
    Act("load a late row", late_row),
    Act("reload one day changed", _changed(_one_day), changes_values=True),
    Act("reload one key changed", _changed(_one_key), changes_values=True),
    Act(
        "reload all changed, and a late row",
        lambda rewrite: _changed(_both_days)(rewrite) + late_row(rewrite),
        changes_values=True,
    ),
    Act("widen", statement=_WIDEN),
    Act("add a column", statement="ALTER TABLE {} ADD COLUMN added LONG"),
    Act("rename a column", statement=_RENAME, column="load_number"),
    Act("drop a column", statement="ALTER TABLE {} DROP COLUMN loaded", column=None),
    Act("UPDATE", statement=_UPDATE),
    Act("reload one day, and UPDATE", _one_day, _UPDATE),
    Act("reload one key, and widen", _one_key, _WIDEN),
    Act("reload one day, and rename a column", _one_day, _RENAME, "load_number"),
    Act("start a stream", spark="stream"),
    Act("append", spark="append"),
    Act(
        "rename a column, retry, and append",
        statement=_RENAME,
        column="load_number",
        retries=True,
        spark="append",
    ),
]


class Run(NamedTuple):
    rewrite: Rewrite
    moment: str
    act: Act

    def __str__(self) -> str:
        return f"{self.rewrite}: {self.moment}: {self.act.name}"

    @property
    def checksum(self) -> int:
        """Mixes the runs in the same way each time."""
        return zlib.crc32(str(self).encode())

    @property
    def begins_unrelated(self) -> bool:
        """Whether a write to other times comes before the rerun, and so does the recovery."""
        return self.checksum % 3 == 0


def runs(every: bool) -> list[Run]:
    """By default, the kinds of rewrite take turns at the moments that leave no gap."""
    kinds, found = len(REWRITES) // 2, []
    for places in itertools.product(*map(enumerate, (REWRITES, MOMENTS, ACTS))):
        (rewrite, moment, act), values = zip(*places, strict=True)
        run = Run(*values)
        if every or run.moment == AFTER_DROP or (rewrite // 2 + moment + act) % kinds == 0:
            found.append(run)
    return found
