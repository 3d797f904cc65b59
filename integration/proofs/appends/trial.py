"""One cell: its table, its runs, and what they have left and reported."""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, TypeVar

from integration.proofs.appends import judge, rows
from integration.proofs.appends.cells import (
    BATCH_WAYS,
    CANCEL_IN_OUTAGE,
    DIRECT,
    SENDER,
    Cell,
)
from integration.proofs.appends.commits import CommitRelay
from integration.proofs.appends.lossy import LossyRelay
from integration.proofs.appends.tripwire import Tripwire
from integration.proofs.appends.ways import COUNTER, Append
from questdb_sf.spark import SinkEvent
from tests.harness.database import QuestDb
from tests.harness.relay import Relay
from tests.harness.reports import short
from tests.harness.waiting import eventually

R = TypeVar("R", bound=Relay)


@dataclass(frozen=True)
class Setup:
    """What all cells share. ``log()`` returns the driver's log and that of ``Sender``."""

    spark: Any
    server: QuestDb
    work: Path
    log: Callable[[], str]
    events: list[SinkEvent] = field(default_factory=list)


class Trial(ExitStack):
    """Several may run at once. Its relay stays open until the block ends, so that late rows can arrive."""

    def __init__(self, setup: Setup, cell: Cell, source: rows.Rows) -> None:
        super().__init__()
        self.setup, self.cell, self._source = setup, cell, source
        self.tried = False
        """Whether the fault has happened."""
        self.is_in_doubt = False
        """Whether a run has failed with ``OUTCOME_UNKNOWN``."""
        self.failures: list[str] = []
        self.difference = judge.Difference()
        self.followers: list[str] = []
        """The tables of writes without a fault that came after this one."""
        self._addr, self._condition = setup.server.addr, "true"
        self._counted: dict[str, int] = {}
        self.append: Append
        self._expected = Counter(source.expected)
        rows.create_table(setup.server, cell.name, cell.keys)
        if cell.path != DIRECT:
            self.copy_rows()

    def copy_rows(self) -> None:
        """Another writer inserts rows that are identical to those of the append."""
        self.setup.server.sql(f"INSERT INTO {self.cell.name} SELECT * FROM {self._source.name}")
        self._expected.update(self._source.expected)

    def relay(self) -> LossyRelay:
        """Puts a relay before the server. Cells without one share an address, and so their pooled writers."""
        return self._through(LossyRelay(self.setup.server))

    def commit_relay(self) -> CommitRelay:
        return self._through(CommitRelay(self.setup.server, self.cell.path))

    def _through(self, relay: R) -> R:
        self.enter_context(relay).open()
        self._addr = relay.addr
        return relay

    def start(self) -> None:
        self.append = self._append(self.cell.name)

    def start_until(self, row_id: int) -> Tripwire:
        """Returns when a task waits at this row."""
        wire = self.enter_context(Tripwire())
        self._condition = wire.condition(row_id)
        self.start()
        self.expect(f"a task reaches row {row_id}", lambda: wire.attempts)
        return wire

    def expect(self, what: str, look: Callable[[], Any]) -> Any:
        """Waits for a step of the fault, and raises if the append ends without it."""
        outcome = self.append.outcome
        found = eventually(what, lambda: outcome.done() or look())
        if outcome.done() and not (found := look()):
            outcome.result()
            raise AssertionError(f"the append ended before this: {what}")
        return found

    def wide_rows(self) -> int:
        return rows.count_wide(self.setup.server, self.cell.name)

    def finish(self) -> None:
        """Waits for the run that must succeed."""
        self.append.outcome.result()
        # A restart resets the counters, so they need not match the warnings of both runs.
        if self.cell.way not in BATCH_WAYS and not self.cell.restarts:
            self._counted = self.append.counted()

    def follow(self) -> None:
        """Appends to another table in the same way, which must not inherit the duplicates."""
        self.followers.append(table := f"after_{self.cell.name}")
        rows.create_table(self.setup.server, table)
        self._append(table).outcome.result()

    def _append(self, table: str) -> Append:
        spark, work = self.setup.spark, self.setup.work
        return Append(spark, self.cell, self._source, self._addr, table, work, self._condition)

    def compare(self) -> None:
        server, cell = self.setup.server, self.cell
        self.difference = judge.difference(self._expected, rows.stored(server, cell.name))
        if cell.path != DIRECT:
            if rows.path_taken(server, cell.name) != cell.path and not self.failures:
                self.failures.append(f"the write was not {cell.path}")
        # No wide row reached the server before that outage, so only the second run may store them.
        elif cell.fault == CANCEL_IN_OUTAGE and self.wide_rows() > len(rows.WIDE):
            self.failures.append("rows of the cancelled task arrived later")

    def warnings(self, log: list[str]) -> list[str]:
        """``Sender`` has no events, and warns only in the log."""
        events = (f"[{one.warning_code}] {one.message}" for one in self.setup.events)
        return judge.about(self.cell.name, log if self.cell.way == SENDER else events)

    def problems(self, log: list[str]) -> list[str]:
        """Call :meth:`compare` first."""
        counted = self._counted | self._summary()
        logged = judge.about(self.cell.name, log)
        found = judge.problems(self.cell, self.difference, self.warnings(log), logged, counted)
        inherited = [line for table in self.followers for line in judge.about(table, log)]
        return self.failures + found + [f"a false warning: {short(line)}" for line in inherited]

    def _summary(self) -> dict[str, int]:
        if self.cell.way not in BATCH_WAYS:
            return {}
        ended = (one.write for one in self.setup.events if one.kind == "ended" and one.write)
        own = (one for one in ended if f"'{self.cell.name}'" in one.target)
        return {"the summary": sum(getattr(one, COUNTER, 0) for one in own)}
