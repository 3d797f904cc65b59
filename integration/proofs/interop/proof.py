"""This project and the released client (PyPI ``questdb``) drain each other's slots.

Each slot gets rows in three steps: its history, the writer's last rows in an outage, and the reader's own rows. Then
SQL checks every row.
"""

from __future__ import annotations

import argparse
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

from integration.proofs.interop import cases
from integration.proofs.interop.cases import Case
from integration.proofs.interop.client import OURS, TABLE, THEIRS, Client, ClientError, symbol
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
        self._server.sql(
            f"CREATE TABLE {TABLE} (ts TIMESTAMP, s SYMBOL CAPACITY 32768, slot LONG, n LONG, d DOUBLE)"
            " TIMESTAMP(ts) PARTITION BY YEAR WAL"
        )
        try:
            with Relay(self._server) as relay:
                relay.open()
                self._each("history", lambda case: self._begin(case, relay.addr))
            self._each("last rows", self._write_last)
            self._kill(cases.KILLED)
            self._each("draining", self._drain)
            for holder, other in ((OURS, THEIRS), (THEIRS, OURS)):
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
            f"ws::addr={addr};sf_dir={self._work};sender_id={self._slot(case).name};auto_flush=off;"
            f"sf_max_segment_bytes={case.shape.segment};initial_connect_retry=async;"
            f"close_flush_timeout_millis={close_millis};"
        )
        ours = f"sf_min_free_bytes=0;{case.shape.our_keys}" if client.who == OURS else ""
        client.call("open", case.number, conf + ours)

    @staticmethod
    def _write(client: Client, case: Case, step: int) -> None:
        rows = case.shape.rows
        client.call("write", case.number, step * rows, (step + 1) * rows, case.shape.distinct)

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
        if case.ending == cases.CLOSED:
            writer.call("close", case.number)

    def _drain(self, case: Case) -> None:
        report = slots.inspect(self._slot(case))
        assert report.verdict == slots.CLEAN, f"{report.verdict}: {report.reason}"
        assert report.waiting > 0, "nothing was left to drain"
        reader = self._client(case.reader)
        self._open(reader, case, self._server.addr, 60_000)
        self._write(reader, case, 2)
        reader.call("drain", case.number)
        reader.call("close", case.number)
        assert not list(self._slot(case).glob("*.sfa")), "segments are left"

    def _exclude(self, holder: str, other: str) -> None:
        case = Case(-1, holder, cases.CLOSED, cases.FRESH, cases.SHAPES[0])
        self._open(self._client(holder), case, self._nobody)
        try:
            self._open(self._client(other), case, self._nobody)
            self.failures[f"the lock of {holder}"] = f"{other} opened the slot too"
        except ClientError as error:
            if not any(word in str(error) for word in ("SLOT_LOCKED", "in use")):
                self.failures[f"the lock of {holder}"] = str(error)
        self._client(holder).call("close", case.number)


def compare(server: ServerProcess, chosen: Iterable[Case]) -> tuple[int, int]:
    """Returns the numbers of lost and of altered rows. A row may be there twice."""
    server.settle(TABLE)
    lost = altered = 0
    for case in chosen:
        found = server.sql(f"SELECT DISTINCT n, s, d FROM {TABLE} WHERE slot = {case.number}")
        lost += len(set(range(3 * case.shape.rows)) - {row[0] for row in found})
        altered += sum([s, d] != [symbol(n, case.shape.distinct), n / 8] for n, s, d in found)
    return lost, altered


def outcome(server: ServerProcess, work: Path, chosen: Sequence[Case]) -> dict[str, int]:
    """Runs the cases and returns the JSON line."""
    trial = Trial(server, work, chosen)
    trial.run()
    for what, why in trial.failures.items():
        say(f"FAILED {what}; {why}")
    passed = [case.writer for case in chosen if str(case) not in trial.failures]
    lost, altered = compare(server, chosen)
    return {
        "ours_to_theirs": passed.count(OURS),
        "theirs_to_ours": passed.count(THEIRS),
        "failed": len(trial.failures),
        "lost": lost,
        "altered": altered,
    }


def arguments(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--only", default="", help="run the cases with this text in their name")


def prove(run: Run) -> None:
    run.verdict.none_of("failed", "lost", "altered")
    (run.work / "sf").mkdir()
    chosen = [case for case in cases.every() if run.options.only in str(case)]
    run.verdict.add(outcome(run.server(), run.work / "sf", chosen))
