"""The kill run ``refit``: ``slots drain`` is killed again and again while it converts the frames of a slot.

The slot is filled during an outage, with LONG and text where the table has INT and UUID. Some numbers are too large for
INT. In the end those rows must be in the dead letters, and all others in the table, once and unchanged.

A relay lets each drain send only a part of the slot, so every kill finds frames in flight and frames still to convert.
"""

from __future__ import annotations

import contextlib
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import asdict
from pathlib import Path
from typing import Any
from uuid import UUID

from integration.proofs.kills.scenario import FRAME_ROWS, ROWS, Kill, Outcome, Plan
from questdb_sf import dead_letters, slots
from questdb_sf.sender import Micros, Sender
from tests.harness.processes import Group
from tests.harness.relay import Relay
from tests.harness.sending import START
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

UNFIT = frozenset(range(40, ROWS, 97))
ROW_BYTES = 28
"""The least that a converted row takes on the wire: LONG, INT and UUID."""


def row(number: int) -> list[Any]:
    """The values of ``id``, ``number`` and ``device``."""
    return [number, number + 2**31 if number in UNFIT else -number, str(UUID(int=number**7))]


def run(plan: Plan, server: ServerProcess, work: Path, patience: float) -> Outcome:
    """Executes a plan against a running server."""
    began = time.monotonic()
    outcome = Outcome(plan.scenario, plan.mode, plan.seed, rows=ROWS)
    table, slot = f"keyed_{plan.scenario}_{plan.mode}_{plan.seed}", work / "slots/default"
    server.sql(f"DROP TABLE IF EXISTS {table}")
    server.sql(
        f"CREATE TABLE {table} (id LONG, number INT, device UUID, ts TIMESTAMP)"
        " TIMESTAMP(ts) PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, device)"
    )
    with Relay(server) as relay:
        _fill(slot, relay.addr, table)
        relay.open()
        try:
            outcome.kills += map(asdict, _kill_drains(plan, slot, relay, patience))
        except (AssertionError, ChildProcessError, subprocess.TimeoutExpired) as error:
            outcome.problem = f"{error}; see {work / 'drain.log'}"
    _judge(server, table, slot, outcome)
    outcome.seconds = round(time.monotonic() - began, 1)
    return outcome


def _kill_drains(plan: Plan, slot: Path, relay: Relay, patience: float) -> Iterator[Kill]:
    """Kills one drain for each blow, and lets a last one finish."""
    relay.allowance = ROWS * ROW_BYTES // (len(plan.blows) + 2)
    for blow in plan.blows:
        relay.exhausted.clear()
        with _draining(slot, relay.addr) as drain:
            eventually(
                "its part is sent",
                lambda: relay.exhausted.is_set() or drain.poll() is not None,
                patience,
            )
            time.sleep(blow.wait)
            if drain.poll() is not None:
                raise ChildProcessError(f"a drain ended with {drain.returncode} before its kill")
        yield Kill(0, slots.inspect(slot).waiting, 0)
    relay.allowance = None
    with _draining(slot, relay.addr) as drain:
        drain.wait(patience)
    if slot.exists() and (left := slots.inspect(slot).waiting):
        raise ChildProcessError(f"the last drain left {left} frames")


def _fill(slot: Path, addr: str, table: str) -> None:
    with Sender(
        f"ws::addr={addr};sf_dir={slot.parent};sf_min_free_bytes=0;initial_connect_retry=async;"
        f"auto_flush_rows={FRAME_ROWS};auto_flush_interval=off;close_flush_timeout_millis=0;"
    ) as sender:
        for number in range(ROWS):
            cells = dict(zip(("id", "number", "device"), row(number), strict=True))
            sender.row(table, columns=cells, at=Micros(START + number // 10))


@contextlib.contextmanager
def _draining(slot: Path, addr: str) -> Iterator[subprocess.Popen[bytes]]:
    """Runs the command and its JVM, and sends both SIGKILL at the end of the block."""
    target = f"ws::addr={addr};sf_min_free_bytes=0;on_schema_error=drop;"
    with (slot.parent.parent / "drain.log").open("ab") as log:
        command = [sys.executable, "-m", "questdb_sf.cli", "slots", "drain", str(slot)]
        group = Group(command, log, {"QDB_CLIENT_CONF": target})
    try:
        yield group.leader
    finally:
        group.kill()


def _judge(server: ServerProcess, table: str, slot: Path, outcome: Outcome) -> None:
    server.await_applied(table)
    there = server.sql(f"SELECT id, number, device, ts::LONG FROM {table}")
    letters = dead_letters.find(slot.parent)
    shown = [line["row"] for letter in letters for line in dead_letters.show(letter)]
    refused = [[cells["id"], cells["number"], cells["device"]] for cells in shown]
    copies = Counter(cells[0] for cells in there)
    lost = sorted({*range(ROWS)} - {*copies} - (UNFIT & {cells[0] for cells in refused}))
    altered = [cells for cells in there if cells != [*row(cells[0]), START + cells[0] // 10]]
    altered += [cells for cells in refused if cells != row(cells[0]) or cells[0] not in UNFIT]
    outcome.lost = 0 if outcome.problem else len(lost)
    outcome.altered = len(altered)
    outcome.unexpected_duplicates = len(there) - len(copies)
    if not outcome.good:
        outcome.examples = [f"missing, first {lost[:3]}", f"altered, first {altered[:3]}"]
