"""The writers of the year. Each gives every day's rows a new table without keys."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections import deque
from dataclasses import dataclass
from datetime import date, timedelta
from pathlib import Path
from typing import Any

import pyarrow as pa

from integration.proofs.aged.database import RetentionLedger
from integration.proofs.far.flushes import add_rows, connect_string
from integration.proofs.far.statements import Statements
from integration.proofs.workload import SCHEMA, row
from questdb_sf import Sender
from questdb_sf.spark import counters
from tests.harness.gateway import Gateway
from tests.harness.reports import say
from tests.harness.spark import Feed, files_logged, write_stream
from tests.harness.waiting import eventually

PATIENCE_SECONDS = 90
"""A writer that delivers nothing for so long has halted."""
REST_SECONDS = 15
"""Longer than a writer keeps an idle table or lane."""
_ROWS = 50
_FIRST_DAY = date(2026, 1, 1)


@dataclass(frozen=True)
class Setting:
    """What the writers share."""

    spark: Any
    ledger: RetentionLedger
    gateway: Gateway
    work: Path

    @property
    def token_file(self) -> Path:
        return self.work / "token"

    @property
    def token(self) -> str:
        return f"${{file:{self.token_file}}}"


class Writer(ABC):
    """A method that raises means that the writer has halted."""

    def __init__(self, name: str, setting: Setting) -> None:
        self.name = name
        self._setting, self._ledger = setting, setting.ledger
        self._tables: deque[tuple[int, str]] = deque()

    @abstractmethod
    def write(self, week: int, days: range) -> None:
        """Begins to write the rows of these days."""

    @abstractmethod
    def deliver(self) -> None:
        """Waits until the server has all rows."""

    @abstractmethod
    def close(self) -> None: ...

    def drop_before(self, day: int) -> None:
        while self._tables and self._tables[0][0] < day:
            self._ledger.drop(self._tables.popleft()[1])

    def _new_table(self, day: int, kind: str = "") -> str:
        table = f"{self.name}{kind}_{day:03}"
        self._tables.append((day, table))
        return table


class Stream(Writer):
    """Has a micro-batch for each week, and a recorded DATE column.

    With ``ack`` it creates and records its tables. With ``store`` they exist, and it sends the instant of local
    midnight, which is stored as the right day only if it has read the record.
    """

    def __init__(self, commit_on: str, setting: Setting) -> None:
        super().__init__(commit_on, setting)
        self._creates = commit_on == "ack"
        work = setting.work / commit_on
        day_type = "DATE" if self._creates else "TIMESTAMP"
        self._feed = Feed(work / "feed", f"{SCHEMA}, target STRING, day {day_type}")
        self._checkpoint, self._batches = work / "checkpoint", 0
        options = {"addr": setting.gateway.addr, "token": setting.token, "commit_on": commit_on}
        options |= {"table_column": "target", "timestamp": "ts", "symbols": "sym"}
        options |= {"create_table": "on"} if self._creates else {"sf_dir": str(work / "slots")}
        self._query = write_stream(self._feed.stream(setting.spark), self._checkpoint, options)

    def write(self, week: int, days: range) -> None:
        self._feed.add(one for day in days for one in self._rows(day))
        self._batches += 1

    def _rows(self, day: int) -> list[dict[str, Any]]:
        table = self._new_table(day)
        if not self._creates:
            self._ledger.create_recorded(table)
        self._ledger.days[table] = today = _FIRST_DAY + timedelta(days=day)
        more = {"target": table, "day": str(today)}
        return [row(n) | more for n in self._ledger.take([table], _ROWS)]

    def deliver(self) -> None:
        def delivered() -> bool:
            if not self._query.isActive:
                raise RuntimeError(f"the stream has ended: {self._query.exception()}")
            committed = files_logged(self._checkpoint, "commits") == self._batches
            now = counters(self._query)
            assert now.health != "failed", f"its health is failed, with {now.undelivered_rows} rows"
            return committed and not now.undelivered_rows

        eventually("the rows are acknowledged", delivered, PATIENCE_SECONDS, pause=0.05)
        # The source lists its folder ten times a second.
        for file in self._feed.directory.iterdir():
            file.unlink()

    def close(self) -> None:
        self._query.stop()


class LongSender(Writer):
    """Stays open, and flushes each day. In even weeks it creates its tables, and in odd ones they exist."""

    def __init__(self, setting: Setting) -> None:
        super().__init__("sender", setting)
        self._sender = Sender(connect_string(setting.gateway.addr, token=setting.token))

    def write(self, week: int, days: range) -> None:
        for table in map(self._new_table, days):
            if week % 2:
                self._ledger.create_table(table)
                add_rows(self._sender, [table], self._ledger.take([table], _ROWS))
            else:
                rows = pa.Table.from_pylist([row(n) for n in self._ledger.take([table], _ROWS)])
                self._sender.write(
                    rows, table=table, timestamp="ts", symbols=["sym"], create_table=True
                )
            self._sender.flush()

    def deliver(self) -> None:
        assert self._sender.drain(PATIENCE_SECONDS), self._sender.state

    def close(self) -> None:
        self._sender.close()


class WeeklyJobs(Writer):
    """A batch write with ``store``, and a new ``Sender`` with a handler. Each week they get a fresh literal token."""

    def __init__(self, setting: Setting) -> None:
        super().__init__("weekly", setting)
        self._written: list[str] = []

    def write(self, week: int, days: range) -> None:
        gateway, token = self._setting.gateway, f"literal-{week}"
        gateway.expired_tokens.add(f"literal-{week - 1}")
        self._written = [self._new_table(days[0], kind) for kind in ("_batch", "_sender")]
        for table in self._written:
            self._ledger.create_table(table)
        of_batch, of_sender = self._written
        store = {"commit_on": "store", "sf_dir": str(self._setting.work / "weekly")}
        statements = Statements(self._setting.spark, gateway, self._ledger)
        statements.write([of_batch], _ROWS, 1, token=token, sender_id="weekly", **store)
        login = connect_string(gateway.addr, token=token)
        with Sender(login, on_error=lambda event: say(str(event))) as sender:
            add_rows(sender, [of_sender], self._ledger.take([of_sender], _ROWS))
            assert sender.drain(PATIENCE_SECONDS), sender.state

    def deliver(self) -> None:
        while self._written:
            self._ledger.server.await_count(self._written.pop(), _ROWS, PATIENCE_SECONDS)

    def close(self) -> None:
        """Nothing stays open between the jobs."""
