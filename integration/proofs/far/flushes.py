"""Flushes of our ``Sender`` and of QuestDB's released client, with the same rows."""

from __future__ import annotations

import statistics
import time
from collections.abc import Sequence
from typing import Any

import questdb

from integration.proofs.ledger import Ledger
from integration.proofs.workload import row
from questdb_sf import Micros, Sender
from tests.harness.spark import START_MICROS
from tests.harness.waiting import PATIENCE_SECONDS

PAUSE_SECONDS = 1.2
"""Longer than a writer trusts what it knows of a table."""


def connect_string(addr: str, **keys: str) -> str:
    return f"ws::addr={addr};auto_flush=off;" + "".join(f"{k}={v};" for k, v in keys.items())


def add_rows(sender: Any, tables: Sequence[str], ids: range) -> None:
    micros = Micros if isinstance(sender, Sender) else questdb.TimestampMicros
    for n in ids:
        columns = row(n)
        symbols = {"sym": columns.pop("sym")}
        del columns["ts"]
        at = micros(START_MICROS + n * 1000 + n % 1000)
        sender.row(tables[n % len(tables)], symbols=symbols, columns=columns, at=at)


def deliver(sender: Any) -> None:
    """Flushes, and waits for the acknowledgement."""
    if isinstance(sender, Sender):
        acknowledged = sender.drain(PATIENCE_SECONDS)
    else:
        acknowledged = sender.await_acked_fsn(sender.flush_and_get_fsn(), PATIENCE_SECONDS * 1000)
    if not acknowledged:
        raise TimeoutError(f"no acknowledgement within {PATIENCE_SECONDS} s")


def seconds_to_flush(addr: str, ledger: Ledger, tables: Sequence[str], rounds: int) -> list[float]:
    """Times one row for each known table, from the first row to the acknowledgement, after a pause.

    The clients take turns. Returns our median, and that of the released client.
    """

    def timed(sender: Any) -> float:
        for table in tables:
            ledger.server.await_applied(table)
        time.sleep(PAUSE_SECONDS)
        began = time.monotonic()
        add_rows(sender, tables, ledger.take(tables, 1))
        deliver(sender)
        return time.monotonic() - began

    both = connect_string(addr)
    with Sender(both) as ours, questdb.Sender.from_conf(both) as released:
        first, *later = [(timed(ours), timed(released)) for _ in range(1 + rounds)]
    print(f"the first flush took {first[0]:.2f} s, and {first[1]:.2f} s with the released client")
    return [statistics.median(seconds) for seconds in zip(*later, strict=True)]


def burst(addr: str, ledger: Ledger, tables: Sequence[str], frames: int, **keys: str) -> None:
    """Flushes small frames without waiting, so that many are in flight together."""
    with Sender(connect_string(addr, **keys)) as sender:
        for _ in range(frames):
            add_rows(sender, tables, ledger.take(tables, 10))
            sender.flush()
        deliver(sender)
