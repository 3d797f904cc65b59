"""The staged writes of the fault sweep, each with its table and a model of its result."""

from __future__ import annotations

from dataclasses import dataclass, replace

Row = tuple[int, str, int]
"""The designated timestamp in microseconds, the key, and a value that tells where the row came from."""

MINUTE = 60_000_000
START = 20463 * 1440 * MINUTE
"""Day 0 is 10 January 2026, when Berlin is one hour ahead of UTC."""
JOB = 1000
"""The values of a job's rows are above this."""


def at(day: int, hour: int = 0, minute: int = 0) -> int:
    return START + ((day * 24 + hour) * 60 + minute) * MINUTE


OLD: tuple[Row, ...] = (
    (at(0, 10), "a", 1),
    (at(0, 10), "b", 2),
    (at(1, 10), "a", 3),
    (at(1, 10), "b", 4),
    (at(1, 23, 30), "a", 5),
    (at(3, 10), "a", 6),
    (at(3, 10), "b", 7),
)
"""Day 2 is empty. Key b is in three partitions, so its DELETE takes two batches."""
OTHER_KEYS = tuple((at(1, hour), "b", JOB + 100 + hour) for hour in (8, 10, 14, 16))
SAME_KEYS = (*OTHER_KEYS, (at(1, 10), "a", JOB + 200), (at(1, 23, 30), "a", JOB + 201))
DUPLICATES = ((at(1, 8), "b", JOB + 300), *OTHER_KEYS, OTHER_KEYS[0])
"""The first task corrects a row of its own, and the second task repeats that row."""
EXPIRED = ((at(-100), "b", JOB + 400), *OTHER_KEYS)
OF_EMPTY_DAY = tuple((time + at(2) - at(1), key, value) for time, key, value in OTHER_KEYS)

EVERYTHING = (0, at(9))
NOTHING = (0, 0)
MOST_OF_DAY = (at(1), at(1, 23, 45))
"""The rest of the partition is empty, so the partition can be dropped."""
BERLIN_DAY = (at(0, 23), at(1, 23))


@dataclass(frozen=True)
class Scenario:
    """One staged write to one table."""

    name: str
    kind: str
    """swap, in place, creation, append, range, dynamic or delete."""
    times: tuple[int, int]
    """The time range of the replaced rows."""
    new: tuple[Row, ...] = ()
    key: str | None = None
    """If set, only the rows with this key are replaced."""
    zone: str = "UTC"
    reads: bool = False
    """Whether the job computes its rows from those that it replaces."""
    rewrites: bool = False
    """Whether the partitions have rows that must survive."""
    keys: bool = False
    ttl: bool = False
    view: bool = False
    logs_times: bool = False
    """Whether the WAL records the timestamps of each transaction."""

    def __str__(self) -> str:
        traits = [name for name in ("keys", "ttl", "view", "logs_times") if getattr(self, name)]
        return ", ".join([self.name, *traits])

    @property
    def old(self) -> list[Row]:
        return [] if self.kind == "creation" else list(OLD)

    def definition(self, table: str) -> str:
        """Returns what follows CREATE TABLE."""
        return (
            f'"{table}" (ts TIMESTAMP, k SYMBOL, v LONG) TIMESTAMP(ts) PARTITION BY DAY'
            f"{' TTL 30 DAYS' * self.ttl} WAL{' DEDUP UPSERT KEYS(ts, k)' * self.keys}"
        )

    def replaces(self, row: Row) -> bool:
        return self.times[0] <= row[0] < self.times[1] and self.key in (None, row[1])

    def input(self, table: list[Row]) -> list[Row]:
        """Returns what the tasks send. A job that reads is idempotent, too."""
        if not self.reads:
            return list(self.new)
        return [(row[0], row[1], row[2] % JOB + JOB) for row in table if self.replaces(row)]

    def added(self, table: list[Row], rows: list[Row]) -> list[Row]:
        """Returns the table after an insert."""
        both = [row for row in table + rows if not self.ttl or row[0] >= START]
        return sorted({row[:2]: row for row in both}.values() if self.keys else both)

    def applied(self, table: list[Row]) -> list[Row]:
        """Returns the table after this write."""
        return self.added([row for row in table if not self.replaces(row)], self.input(table))


_WATCHING = [
    Scenario("range by drop", "range", MOST_OF_DAY, OTHER_KEYS),
    Scenario("own rows by upsert", "range", MOST_OF_DAY, reads=True, keys=True),
    Scenario("one key", "range", MOST_OF_DAY, OTHER_KEYS[2:], "b", rewrites=True, keys=True),
]
"""These search the WAL for other writers, so they run with both of its formats."""

SCENARIOS = [
    Scenario("swap", "swap", EVERYTHING, OTHER_KEYS, view=True),
    Scenario("swap of duplicates", "swap", EVERYTHING, DUPLICATES, keys=True, logs_times=True),
    Scenario("swap of own rows", "swap", EVERYTHING, reads=True),
    Scenario("swap of expired rows", "swap", EVERYTHING, EXPIRED, ttl=True, logs_times=True),
    Scenario("in place", "in place", EVERYTHING, OTHER_KEYS),
    Scenario("creation", "creation", EVERYTHING, OTHER_KEYS, logs_times=True),
    Scenario("append", "append", NOTHING, OTHER_KEYS),
    Scenario("append of duplicates", "append", NOTHING, DUPLICATES, keys=True, logs_times=True),
    Scenario("range of duplicates", "range", MOST_OF_DAY, DUPLICATES, keys=True, ttl=True),
    Scenario("range by upsert", "range", MOST_OF_DAY, SAME_KEYS, keys=True, view=True),
    Scenario("own rows by drop", "range", MOST_OF_DAY, reads=True),
    Scenario("fill", "range", (at(2), at(3)), OF_EMPTY_DAY, ttl=True, logs_times=True),
    Scenario("dynamic", "dynamic", (at(1), at(2)), OTHER_KEYS, view=True, logs_times=True),
    Scenario("delete", "delete", MOST_OF_DAY, view=True, logs_times=True),
    Scenario("local day", "range", BERLIN_DAY, OTHER_KEYS, rewrites=True, view=True),
    Scenario(
        "dynamic local day",
        "dynamic",
        BERLIN_DAY,
        OTHER_KEYS,
        zone="Europe/Berlin",
        rewrites=True,
        ttl=True,
        logs_times=True,
    ),
    Scenario("delete of one key", "delete", EVERYTHING, key="b", rewrites=True),
    *_WATCHING,
    *(replace(scenario, logs_times=True) for scenario in _WATCHING),
]

UNRELATED = Scenario("unrelated", "delete", (at(7), at(8)))
"""A write that matches no row, and so only recovers what an earlier write has left."""

FOREIGN: dict[str, Row] = {
    "foreign row inside": (at(1, 12), "b", 701),
    "foreign row beside": (at(1, 23, 50), "z", 702),
    "foreign row elsewhere": (at(3, 12), "z", 703),
    "correction": (at(1, 10), "a", 704),
    "correction during a feed": (at(1, 10), "a", 705),
}
"""Another writer's row, by the name of the fault. Most scenarios replace day 1, to which the names refer."""
