"""The terms of the suite: tables, series of values, cases, ways in and outcomes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from enum import Enum
from typing import Any, NamedTuple

DESIGNATED = "ts"


@dataclass(frozen=True)
class Table:
    """A table, and the session that writes to it.

    :param ntz_zone: if set, the catalog creates the table, and records this zone
    :param newest: if set, the table has a row of this time, and a TTL of ``ttl_days``
    """

    name: str
    session_zone: str = "UTC"
    ntz_zone: str | None = None
    newest: datetime | None = None
    ttl_days: int = 7


class Given(NamedTuple):
    """A value, and the object in which a Python program holds it."""

    value: Any
    python: Any


@dataclass(frozen=True, eq=False)
class Series:
    """Values that go into one column, in this order.

    :param column: the column's name; :data:`DESIGNATED` for the designated timestamp
    :param type: its type in QuestDB
    :param arrow: the values' type in Arrow and Spark. If some are :class:`Given`, ``write()`` gets a column of objects
    :param json: the type with which their field is declared, if it is another
    :param recorded: the Spark type from which the catalog creates the column
    :param narrow: the column's type until the dead letters are written; messages that become letters declare it too
    :param unit: the unit that the writer names for integers
    :param named: whether ``write()`` names the column's type in ``types``
    :param twin: a value that each message has too, under the column's name in upper case
    """

    table: Table
    column: str
    type: str
    arrow: Any
    values: Sequence[Any]
    json: str | None = None
    recorded: str | None = None
    narrow: str | None = None
    unit: str | None = None
    named: bool = False
    twin: Any = None

    @property
    def cases(self) -> list[Case]:
        """One for each value."""
        return [Case(self, position) for position in range(len(self.values))]

    @property
    def has_objects(self) -> bool:
        """Whether a Python program holds some value in another form."""
        return any(isinstance(one, Given) for one in self.values)


class Case(NamedTuple):
    """One value of a series."""

    series: Series
    position: int

    @property
    def value(self) -> Any:
        """As the oracle and Arrow take it."""
        one = self.series.values[self.position]
        return one.value if isinstance(one, Given) else one

    @property
    def python(self) -> Any:
        """As ``Sender`` gets it."""
        one = self.series.values[self.position]
        return one.python if isinstance(one, Given) else one

    def __str__(self) -> str:
        shown = " ".join(repr(self.python).split())
        return f"{self.series.table.name}.{self.series.column} {shown:.90}"


class Way(NamedTuple):
    """Where a row enters, and whether it goes to its table ``direct``, after an ``outage``, or by ``replay``."""

    entry: str
    passage: str = "direct"

    @property
    def is_sender(self) -> bool:
        """Whether the row enters through ``Sender``."""
        return self.entry in ("row", "write")

    def __str__(self) -> str:
        return self.entry if self.passage == "direct" else f"{self.entry}_{self.passage}"


WAYS = tuple(
    Way(entry, passage)
    for passage in ("direct", "outage", "replay")
    for entry in ("format", "catalog", "json", "row", "write")
    if (entry, passage) != ("catalog", "outage")  # It needs the server to find its table.
)


class Row(NamedTuple):
    """A case on one way."""

    id: int
    case: Case
    way: Way


class Stored(NamedTuple):
    """The table has the row, with this cell."""

    cell: Any


class Absent(Enum):
    """Why the table lacks a row."""

    REFUSED = "refused"
    """An error or a remaining dead letter names its column."""
    COUNTED = "counted as dropped"
    LOST = "neither stored nor refused by name"


Outcome = Stored | Absent
