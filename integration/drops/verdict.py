"""Verifies a round of ``make drops`` with SQL: acknowledged rows must be present and unchanged.

Every acknowledged row published after the event must be present. If the event deletes no rows, all rows of the round
must be present. After a RENAME, a row may be in either table. Rows in flight during a DROP or TRUNCATE may have arrived
before or after it, so they may be missing.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from integration.drops.lanes import LANE_IDS, START, Part
from integration.drops.rounds import Event, Plan
from integration.rows import designated
from tests.harness.database import QuestDb

EXAMPLES = 3


@dataclass
class Verdict:
    """The result of one or more rounds.

    Keys of ``counts``:

    - ``rows``: rows that must be present
    - ``lost``: required rows that are missing
    - ``altered``: rows with a wrong value
    - ``unexpected_duplicates``: duplicates in a table with dedup keys
    - ``nulled``: rows published after column ``extra`` was dropped that have no value in it. July's server does this to
      one frame per connection, and clients cannot detect it.
    """

    counts: Counter[str] = field(default_factory=Counter)
    examples: list[str] = field(default_factory=list)


def judge(questdb: QuestDb, plan: Plan, parts: Sequence[Part]) -> Verdict:
    """Verifies a round's tables. A failed lane has unacknowledged rows, so it is not checked for missing rows."""
    verdict = Verdict()
    tables = existing(questdb, plan)
    for table in tables:
        questdb.await_applied(table)
        look_at_values(questdb, table, plan, parts, verdict)
        look_for_copies(questdb, table, verdict)
    for part in parts:
        if part.problem is None:
            look_for_rows(questdb, tables, plan, part, verdict)
    return verdict


def existing(questdb: QuestDb, plan: Plan) -> list[str]:
    """Returns those of the round's two table names (original and renamed) that exist."""
    names = f"'{plan.table}', '{plan.renamed}'"
    found = questdb.sql(f"SELECT table_name FROM tables() WHERE table_name IN ({names})")
    return [name for (name,) in found]


def look_for_rows(
    questdb: QuestDb, tables: Sequence[str], plan: Plan, part: Part, verdict: Verdict
) -> None:
    """Counts a lane's required rows that are missing."""
    wanted = part.written_after if plan.event.takes_rows else part.written
    verdict.counts["rows"] += len(wanted)
    there = " UNION ALL ".join(
        f"SELECT id FROM '{table}' WHERE {within([wanted])}" for table in tables
    )
    if there and questdb.sql(f"SELECT count_distinct(id) FROM ({there})") == [[len(wanted)]]:
        return
    found = {number for (number,) in questdb.sql(there)} if there else set()
    lost = [number for number in wanted if number not in found]
    verdict.counts["lost"] += len(lost)
    verdict.examples.append(
        f"{plan.table}, lane {part.lane.number} ({part.lane.mode}): {len(lost)} of {len(wanted)} rows lost, first"
        f" {lost[:EXAMPLES]}"
    )


def look_at_values(
    questdb: QuestDb, table: str, plan: Plan, parts: Sequence[Part], verdict: Verdict
) -> None:
    """Counts the rows in which any value differs from the one written."""
    after = within(part.written_after for part in parts)
    differs = [
        "sym != concat('s', id % 23)",
        "name != concat('row ', id)",
        "value != id / 8.0",
        f"cast({designated(questdb, table)} AS LONG) != {START} + id % {LANE_IDS}",
    ]
    if plan.event is not Event.DROP_COLUMN:
        differs.append("extra != id * 3")
    elif has_column(questdb, table, "extra"):
        differs.append("(extra != id * 3 AND extra != NULL)")
        nulled = f"SELECT count() FROM '{table}' WHERE extra = NULL AND {after}"
        verdict.counts["nulled"] += questdb.sql(nulled)[0][0]
    if plan.event is Event.ADD_COLUMN:
        differs.append(f"({after} AND added != id * 7)")
        differs.append(f"(NOT {after} AND added != NULL)")
    altered = questdb.sql(f"SELECT id FROM '{table}' WHERE {' OR '.join(differs)}")
    verdict.counts["altered"] += len(altered)
    if altered:
        verdict.examples.append(f"{table}: {len(altered)} rows altered, first {altered[:EXAMPLES]}")


def look_for_copies(questdb: QuestDb, table: str, verdict: Verdict) -> None:
    """Counts duplicates if the table has dedup keys. An auto-created table has none, so it may hold duplicates."""
    query = f"SELECT dedup FROM tables() WHERE table_name = '{table}'"
    if questdb.sql(query) == [[True]]:
        ((copies,),) = questdb.sql(f"SELECT count() - count_distinct(id) FROM '{table}'")
        verdict.counts["unexpected_duplicates"] += copies


def has_column(questdb: QuestDb, table: str, column: str) -> bool:
    """Whether a table has a column."""
    return [column] in questdb.sql(f"SELECT \"column\" FROM table_columns('{table}')")


def within(ranges: Iterable[range]) -> str:
    """Returns a SQL condition that matches ids in any of the ranges."""
    return "(" + " OR ".join(f"(id >= {r.start} AND id < {r.stop})" for r in ranges) + ")"
