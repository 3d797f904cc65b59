"""Table changes, the rows that must survive each, and the SQL checks for them.

A row's values are derived from its number ``n``. Rows acknowledged before the event or sent after it are checked for
presence and values. Rows in flight during the event are checked only for values.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass
from typing import Any

from tests.harness.sending import START
from tests.harness.server import ServerProcess

DAY_MICROS = 86_400_000_000
DDL = (
    "CREATE TABLE IF NOT EXISTS '{t}' (n LONG, v INT, s SYMBOL, w VARCHAR, ts TIMESTAMP)"
    " TIMESTAMP(ts) PARTITION BY DAY WAL"
)
COLUMNS = "n LONG, v INT, s STRING, w STRING, ts LONG"


def row(n: int) -> dict[str, Any]:
    """Returns row ``n``. Odd rows fall on the next day. ``ts`` is in microseconds."""
    return {
        "n": n,
        "v": n * 7,
        "s": f"s{n % 5}",
        "w": f"word {n} ä",
        "ts": START + n % 2 * DAY_MICROS + n,
    }


def _all(_: int) -> bool:
    return True


def _none(_: int) -> bool:
    return False


def _odd(n: int) -> bool:
    return n % 2 == 1


@dataclass(frozen=True)
class Event:
    """A table change, performed by ``statements``.

    In a statement, ``{t}`` is the table, ``{u}`` its name after a RENAME, and ``{ts}`` its designated timestamp.

    :param stays: whether a previously acknowledged row survives
    :param also_in: tables other than ``{t}`` that may hold rows
    :param later: statements to run after more rows are written
    :param loses: a column that loses its earlier values; the server also loses that column in each connection's first
        frame after the event
    :param moves: the column that holds the values of ``loses`` instead
    """

    statements: tuple[str, ...]
    stays: Callable[[int], bool] = _all
    also_in: tuple[str, ...] = ()
    later: tuple[str, ...] = ()
    loses: str | None = None
    moves: str | None = None


EVENTS = {
    "drop": Event(("DROP TABLE '{t}'",), _none),
    "drop and create": Event(("DROP TABLE '{t}'", DDL), _none),
    "rename": Event(("RENAME TABLE '{t}' TO '{u}'",), also_in=("{u}",)),
    "rename and create": Event(("RENAME TABLE '{t}' TO '{u}'", DDL), also_in=("{u}",)),
    "rename and back": Event(("RENAME TABLE '{t}' TO '{u}'", "RENAME TABLE '{u}' TO '{t}'")),
    "truncate": Event(("TRUNCATE TABLE '{t}'",), _none),
    "add column": Event(("ALTER TABLE '{t}' ADD COLUMN z DOUBLE",)),
    "drop column": Event(("ALTER TABLE '{t}' DROP COLUMN v",), loses="v"),
    "drop and add column": Event(
        ("ALTER TABLE '{t}' DROP COLUMN v", "ALTER TABLE '{t}' ADD COLUMN IF NOT EXISTS v INT"),
        loses="v",
    ),
    "rename column": Event(("ALTER TABLE '{t}' RENAME COLUMN v TO z",), loses="v", moves="z"),
    "type of a number": Event(("ALTER TABLE '{t}' ALTER COLUMN v TYPE LONG",)),
    "type of a symbol": Event(("ALTER TABLE '{t}' ALTER COLUMN s TYPE VARCHAR",)),
    "type of a text": Event(("ALTER TABLE '{t}' ALTER COLUMN w TYPE SYMBOL",)),
    "index": Event(("ALTER TABLE '{t}' ALTER COLUMN s ADD INDEX",)),
    "symbol capacity": Event(("ALTER TABLE '{t}' ALTER COLUMN s SYMBOL CAPACITY 4096",)),
    "enable dedup": Event(("ALTER TABLE '{t}' DEDUP ENABLE UPSERT KEYS({ts}, n)",)),
    "enable and disable dedup": Event(
        (
            "ALTER TABLE '{t}' DEDUP ENABLE UPSERT KEYS({ts}, n)",
            "ALTER TABLE '{t}' DEDUP DISABLE",
        )
    ),
    "suspend": Event(("ALTER TABLE '{t}' SUSPEND WAL",), later=("ALTER TABLE '{t}' RESUME WAL",)),
    "suspend and resume": Event(("ALTER TABLE '{t}' SUSPEND WAL", "ALTER TABLE '{t}' RESUME WAL")),
    "drop partition": Event(("ALTER TABLE '{t}' DROP PARTITION LIST '2024-01-01'",), _odd),
    "detach partition": Event(("ALTER TABLE '{t}' DETACH PARTITION LIST '2024-01-01'",), _odd),
    "ttl": Event(("ALTER TABLE '{t}' SET TTL 1 WEEK",)),
    "parameter": Event(("ALTER TABLE '{t}' SET PARAM maxUncommittedRows = 10",)),
}


def happen(server: ServerProcess, statements: Sequence[str], table: str) -> None:
    """Runs the statements of an event."""
    for statement in statements:
        ts = designated(server, table) if "{ts}" in statement else ""
        server.sql(statement.format(t=table, u=f"{table}_renamed", ts=ts))


def designated(server: ServerProcess, table: str) -> str:
    """The name of a table's designated timestamp."""
    query = f"SELECT designatedTimestamp FROM tables() WHERE table_name = '{table}'"
    return str(server.sql(query)[0][0])


def exists(server: ServerProcess, table: str) -> bool:
    """Whether the table exists."""
    return bool(server.sql(f"SELECT 1 FROM tables() WHERE table_name = '{table}'"))


def contents(server: ServerProcess, event: Event, table: str) -> dict[int, list[dict[str, Any]]]:
    """Returns the rows by number, from every table that may hold them."""
    found: dict[int, list[dict[str, Any]]] = {}
    for name in ("{t}", *event.also_in):
        place = name.format(t=table, u=f"{table}_renamed")
        if not exists(server, place):
            continue
        server.await_applied(place)
        columns = server.sql(f"SELECT \"column\", designated FROM table_columns('{place}')")
        names = [column for column, _ in columns]
        select = ", ".join(
            f'"{column}"::long' if designated else f'"{column}"' for column, designated in columns
        )
        for values in server.sql(f"SELECT {select} FROM '{place}'"):
            cells = dict(zip(names, values, strict=True))
            cells["ts"] = cells.pop("timestamp", cells.get("ts"))
            found.setdefault(cells["n"], []).append(cells)
    return found


def wrong(
    found: dict[int, list[dict[str, Any]]],
    event: Event,
    before: Collection[int],
    after: Collection[int],
    nulled: Collection[int],
    under_way: bool = False,
) -> list[str]:
    """Returns a description of each mismatch.

    :param before: rows written before the event
    :param after: rows written after the event
    :param nulled: rows of ``after`` that may be in a connection's first frame after the event
    :param under_way: some of ``before`` were in flight, so they may have arrived after the event, or twice
    """
    wanted = [n for n in before if event.stays(n)] + list(after)
    problems = [f"row {n} is missing" for n in wanted if n not in found]
    for n, rows in found.items():
        if not under_way:
            problems += [f"row {n} is there {len(rows)} times"] if len(rows) > 1 else []
            problems += [f"row {n} is still there"] if n in before and not event.stays(n) else []
        for cells in rows:
            problems += [
                f"row {n}: {name} is {cells.get(name)!r}, not {value!r}"
                for name, value in row(n).items()
                if cells.get(name) != value
                and not (
                    name == event.loses and may_be_lost(event, cells, n not in after or n in nulled)
                )
            ]
    return problems


def may_be_lost(event: Event, cells: dict[str, Any], allowed: bool) -> bool:
    """Whether a row may lack the removed column's value. After a rename, the new column must have it."""
    moved = event.moves is None or cells.get(event.moves) == row(cells["n"])[str(event.loses)]
    return allowed and cells.get(str(event.loses)) is None and moved
