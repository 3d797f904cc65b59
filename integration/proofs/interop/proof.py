"""This project and QuestDB's Python and Java clients continue and drain each other's slots.

Each slot gets rows in three steps: its history, the writer's last rows in an outage, and the reader's own rows. Then
SQL checks every row. A Java client that is killed in a transaction also leaves rows that must never arrive.
"""

from __future__ import annotations

import argparse
import itertools
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

from integration.proofs.interop import cases, rows
from integration.proofs.interop.cases import Case
from integration.proofs.interop.client import FRAME_ROWS, Client, ClientError
from integration.proofs.runner import Run
from questdb_sf import slots
from tests.harness.ports import free_port
from tests.harness.relay import Relay
from tests.harness.reports import say
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually


class Trial:
    """Takes all cases through each step together, so that few processes are started."""

    def __init__(self, server: ServerProcess, work: Path, chosen: Sequence[Case]) -> None:
        self._server = server
        self._work = work
        self._cases = chosen
        self._nobody = f"127.0.0.1:{free_port()}"
        self._clients: dict[tuple[str, str], Client] = {}
        self.failures: dict[str, str] = {}

    def run(self) -> None:
        rows.create(self._server)
        try:
            with Relay(self._server) as relay:
                relay.open()
                self._each("history", lambda case: self._begin(case, relay.addr))
            self._each("last rows", self._write_last)
            self._kill(cases.KILLED)
            self._each("draining", self._drain)
            for holder, other in sorted({(case.writer, case.reader) for case in self._cases}):
                self._exclude(holder, other)
        finally:
            self._kill(cases.KILLED, cases.CLOSED)

    def _each(self, step: str, action: Callable[[Case], None]) -> None:
        say(step)
        for case in self._cases:
            try:
                if str(case) not in self.failures:
                    action(case)
            except (ClientError, AssertionError) as error:
                self.failures[str(case)] = f"{step}: {error}"

    def _client(self, who: str, ending: str = cases.CLOSED) -> Client:
        if (who, ending) not in self._clients:
            self._clients[who, ending] = Client(who)
        return self._clients[who, ending]

    def _kill(self, *endings: str) -> None:
        for key in [key for key in self._clients if key[1] in endings]:
            self._clients.pop(key).kill()

    def _slot(self, case: Case) -> Path:
        return self._work / f"slot-{case.number}"

    def _open(self, client: Client, case: Case, addr: str, close_millis: int = 0) -> None:
        conf = (
            f"ws::addr={addr};sf_dir={self._work};sender_id={self._slot(case).name};"
            f"sf_max_segment_bytes={case.shape.segment};initial_connect_retry=async;"
            f"close_flush_timeout_millis={close_millis};"
        )
        keys = case.shape.keys if client.who == case.shape.keys_of else ""
        client.call("open", case.number, conf + keys)

    @staticmethod
    def _write(client: Client, case: Case, step: int) -> None:
        count = case.shape.rows
        client.call("write", case.number, step * count, (step + 1) * count, case.shape.distinct)

    def _begin(self, case: Case, relay: str) -> None:
        """Writes the first rows, and leaves the slot open in the writer."""
        writer = self._client(case.writer, case.ending)
        if case.history in (cases.FRESH, cases.PARTLY):
            self._open(writer, case, relay if case.history == cases.PARTLY else self._nobody)
            self._write(writer, case, 0)
            if case.history == cases.PARTLY:
                writer.call("drain", case.number)
                slot = self._slot(case)
                eventually("a watermark", lambda: slots.watermark(slot) not in (None, -1), 20)
            return
        first = self._client(case.writer if case.history == cases.REOPENED else case.reader)
        self._open(first, case, self._nobody)
        self._write(first, case, 0)
        first.call("close", case.number)
        if case.history == cases.REUSED:
            self._open(writer, case, self._server.addr, 60_000)
            writer.call("drain", case.number)
            writer.call("close", case.number)
        self._open(writer, case, self._nobody)

    def _write_last(self, case: Case) -> None:
        writer = self._client(case.writer, case.ending)
        self._write(writer, case, 1)
        if case.dies_in_transaction:
            first = 3 * case.shape.rows
            writer.call("write", case.number, first, first + FRAME_ROWS - 1, case.shape.distinct)
        if case.ending == cases.CLOSED:
            writer.call("close", case.number)

    def _drain(self, case: Case) -> None:
        report = slots.inspect(self._slot(case))
        assert report.verdict == slots.CLEAN, f"{report.verdict}: {report.reason}"
        assert report.waiting > 0, "nothing was left to drain"
        self._check_dump(case)
        reader = self._client(case.reader)
        self._open(reader, case, self._server.addr, 60_000)
        self._write(reader, case, 2)
        reader.call("drain", case.number)
        reader.call("close", case.number)
        assert not list(self._slot(case).glob("*.sfa")), "segments are left"

    def _check_dump(self, case: Case) -> None:
        """The Python package, which reads slots without the engine, must show the writer's last rows."""
        shown = {
            row["n"]: row["s"]
            for frame in slots.dump(self._slot(case), rows=True)
            for block in frame["tables"]
            for row in block["data"]
        }
        count = case.shape.rows
        for n in range(count, 2 * count):
            assert shown.get(n) == rows.symbol(n, case.shape.distinct), f"row {n}: {shown.get(n)}"
        assert (3 * count in shown) == case.dies_in_transaction, "the uncommitted rows"

    def _exclude(self, holder: str, other: str) -> None:
        case = Case(-1, holder, other, cases.CLOSED, cases.FRESH, cases.SHAPES[0])
        what = f"the lock of {holder} against {other}"
        self._open(self._client(holder), case, self._nobody)
        try:
            self._open(self._client(other), case, self._nobody)
            self.failures[what] = f"{other} opened the slot too"
        except ClientError as error:
            if not any(word in str(error) for word in ("SLOT_LOCKED", "in use")):
                self.failures[what] = str(error)
        self._client(holder).call("close", case.number)


def compare(server: ServerProcess, chosen: Iterable[Case]) -> dict[str, int]:
    """Counts the wrong rows. A row that was never committed counts as altered.

    A watermark may lag, so rows that were acknowledged before the writer ended may be duplicated.
    """
    wrong = dict.fromkeys(("lost", "altered", "duplicated"), 0)
    for case, table in itertools.product(chosen, (rows.TABLE, rows.TYPED)):
        server.settle(table)
        wanted = rows.expected(table, 3 * case.shape.rows, case.shape.distinct)
        found = rows.stored(server, table, case.number)
        copies = Counter(row[0] for row in found)
        acknowledged = case.shape.rows if case.history == cases.PARTLY else 0
        altered = [row for row in found if row != wanted.get(row[0])]
        if altered:
            say(f"ALTERED {case}: {altered[0]}, not {wanted.get(altered[0][0])}")
        wrong["lost"] += len(wanted.keys() - copies.keys())
        wrong["altered"] += len(altered)
        wrong["duplicated"] += sum(count - 1 for n, count in copies.items() if n >= acknowledged)
    return wrong


def outcome(server: ServerProcess, work: Path, chosen: Sequence[Case]) -> dict[str, int]:
    """Runs the cases and returns the JSON line."""
    trial = Trial(server, work, chosen)
    trial.run()
    for what, why in trial.failures.items():
        say(f"FAILED {what}; {why}")
    passed = Counter(case.direction for case in chosen if str(case) not in trial.failures)
    return {**passed, "failed": len(trial.failures), **compare(server, chosen)}


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", default="", help="run the cases with this text in their name")


def prove(run: Run) -> None:
    run.verdict.none_of("failed", "lost", "altered", "duplicated")
    (run.work / "sf").mkdir()
    chosen = [case for case in cases.every() if run.options.only in str(case)]
    run.verdict.add(outcome(run.server(), run.work / "sf", chosen))
