"""One round of ``make drops``: a DDL statement changes a table while lanes write to it."""

from __future__ import annotations

import random
import time
from collections.abc import Sequence
from dataclasses import dataclass
from enum import Enum

import pyarrow as pa

from integration.proofs import workload
from integration.proofs.drops.lanes import FRAME_ROWS, Lane
from integration.proofs.writer import Rhythm, Writer
from tests.harness.database import QuestDb

LONGEST_BEFORE = 0.3
LONGEST_AFTER = 0.3
SIZES = range(1, 4 * FRAME_ROWS + 1)
"""A write becomes up to four frames that go out together."""
FACTORS = {"extra": 3, "added": 7}
"""The columns that events drop and add, each with the multiple of the id that it holds."""


class Event(Enum):
    """The operation to run on the table."""

    DROP = "DROP"
    DROP_AND_CREATE = "DROP, CREATE"
    RENAME = "RENAME"
    TRUNCATE = "TRUNCATE"
    ADD_COLUMN = "ADD COLUMN"
    DROP_COLUMN = "DROP COLUMN"

    @property
    def takes_rows(self) -> bool:
        """Whether the event deletes previously acknowledged rows."""
        return self in (Event.DROP, Event.DROP_AND_CREATE, Event.TRUNCATE)


STATEMENTS = {
    Event.DROP: "DROP TABLE '{table}'",
    Event.DROP_AND_CREATE: "DROP TABLE '{table}'",
    Event.RENAME: "RENAME TABLE '{table}' TO '{renamed}'",
    Event.TRUNCATE: "TRUNCATE TABLE '{table}'",
    Event.ADD_COLUMN: "ALTER TABLE '{table}' ADD COLUMN added LONG",
    Event.DROP_COLUMN: "ALTER TABLE '{table}' DROP COLUMN extra",
}


@dataclass(frozen=True)
class Plan:
    """The random choices of a round. The same seed gives the same plan."""

    number: int
    event: Event
    keyed: bool
    before: float
    after: float
    rhythms: tuple[Rhythm, ...]
    seed: str

    @property
    def table(self) -> str:
        """The table of this round."""
        return f"drops_{self.number}"

    @property
    def renamed(self) -> str:
        """The table's name after a RENAME."""
        return f"{self.table}_renamed"

    def rows(self, numbers: range, is_after: bool) -> pa.Table:
        """The rows of the workload with ``extra``, and with ``added`` once the table has that."""
        table = workload.arrow(numbers)
        for column in FACTORS if is_after and self.event is Event.ADD_COLUMN else ["extra"]:
            values = [number * FACTORS[column] for number in numbers]
            table = table.append_column(column, pa.array(values, pa.int64()))
        return table

    @staticmethod
    def of(seed: int, number: int, lanes: int) -> Plan:
        """Cycles through the events and picks everything else at random."""
        text = f"{seed}-{number}"
        chance = random.Random(text)
        return Plan(
            number,
            tuple(Event)[number % len(Event)],
            chance.random() < 0.5,
            chance.uniform(0, LONGEST_BEFORE),
            chance.uniform(0.05, LONGEST_AFTER),
            tuple(chance.choice(tuple(Rhythm)) for _ in range(lanes)),
            text,
        )


def run(questdb: QuestDb, lanes: Sequence[Lane], plan: Plan) -> list[Writer]:
    """Runs a round. Returns each lane's writer once it is fully acknowledged or has failed."""
    questdb.sql(create(plan))
    writers = [
        Writer(
            lane.sender,
            number,
            plan.table,
            plan.rows,
            SIZES,
            "sym",
            plan.rhythms[number],
            plan.seed,
        )
        for number, lane in enumerate(lanes)
    ]
    try:
        for writer in writers:
            writer.begun.wait()
        time.sleep(plan.before)  # a random delay
        for writer in writers:
            writer.event_is_near()
        for writer in writers:
            writer.ready.wait()
        happen(questdb, plan, writers)
        time.sleep(plan.after)
    finally:
        for writer in writers:
            writer.stop()
        for writer in writers:
            writer.join()
    return writers


def create(plan: Plan) -> str:
    """Returns the CREATE statement. It needs IF NOT EXISTS: after a DROP, a frame may auto-create the table first."""
    columns = workload.DEFINITIONS.replace(", ts ", ", extra LONG, ts ")
    keys = " DEDUP UPSERT KEYS(ts, id)" if plan.keyed else ""
    return f"CREATE TABLE IF NOT EXISTS '{plan.table}' ({columns}) TIMESTAMP(ts) PARTITION BY DAY WAL{keys}"


def happen(questdb: QuestDb, plan: Plan, writers: Sequence[Writer]) -> None:
    """Runs the event. It must not delete rows that are published after its statement returns."""
    questdb.sql(STATEMENTS[plan.event].format(table=plan.table, renamed=plan.renamed))
    for writer in writers:
        writer.event_is_over()
    if plan.event is Event.DROP_AND_CREATE:
        questdb.sql(create(plan))
