"""Verifies a round of ``make drops`` with SQL: acknowledged rows must be present and unchanged.

Every acknowledged row published after the event must be present. If the event deletes no rows, all rows of the round
must be present. After a RENAME, a row may be in either table. Rows in flight during a DROP or TRUNCATE may have arrived
before or after it, so they may be missing.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence

from integration.proofs.drops.rounds import FACTORS, Event, Plan
from integration.proofs.workload import Comparison
from integration.proofs.writer import Writer
from tests.harness.database import QuestDb
from tests.harness.reports import say

EXAMPLES = 3


def compare(questdb: QuestDb, plan: Plan, writers: Sequence[Writer]) -> Counter[str]:
    """Counts the ``rows`` that must be there, and those that are ``lost``, ``altered`` or ``unexpected_duplicates``.

    ``nulled`` counts the rows that were published after ``extra`` was dropped, and have no value in it. QuestDB 10.0
    does this to one frame per connection, and clients cannot detect it.
    """
    fed = {number for writer in writers for number in writer.written}
    after = {number for writer in writers for number in writer.written_after}
    # A writer that has failed has unacknowledged rows.
    acknowledged = {number for one in writers if not one.problem for number in one.written}
    lost = acknowledged & after if plan.event.takes_rows else acknowledged
    counts, altered = Counter(rows=len(lost)), set()
    for table in existing(questdb, plan):
        questdb.await_applied(table)
        found = Comparison.of(questdb, table, fed)
        lost &= set(found.lost)
        altered |= {values[0] for values in found.altered}
        # A table that a frame has created has no keys.
        if questdb.sql(f"SELECT dedup FROM tables() WHERE table_name = '{table}'") == [[True]]:
            counts["unexpected_duplicates"] += found.surplus
        dropped = plan.event is Event.DROP_COLUMN
        for number, value in _values(questdb, table, "extra", required=not dropped):
            if dropped and value is None:
                counts["nulled"] += number in after
            elif value != number * FACTORS["extra"]:
                altered.add(number)
        for number, value in _values(questdb, table, "added", plan.event is Event.ADD_COLUMN):
            if value != (number * FACTORS["added"] if number in after else None):
                altered.add(number)
    for kind, numbers in {"lost": lost, "altered": altered}.items():
        counts[kind] = len(numbers)
        if numbers:
            say(f"       {plan.table}: {kind} {sorted(numbers)[:EXAMPLES]}")
    return counts


def existing(questdb: QuestDb, plan: Plan) -> list[str]:
    """Returns those of the round's two table names (original and renamed) that exist."""
    names = f"'{plan.table}', '{plan.renamed}'"
    found = questdb.sql(f"SELECT table_name FROM tables() WHERE table_name IN ({names})")
    return [name for (name,) in found]


def _values(questdb: QuestDb, table: str, column: str, required: bool) -> list[list[int]]:
    """Each row's id with its value. A column that is not required may be missing."""
    if required or [column] in questdb.sql(f"SELECT \"column\" FROM table_columns('{table}')"):
        return questdb.sql(f"SELECT id, {column} FROM '{table}'")
    return []
