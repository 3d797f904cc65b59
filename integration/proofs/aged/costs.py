"""What small jobs cost the server: mappings for new senders, and bytes for a flush and for a read."""

from __future__ import annotations

import statistics
import time
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from integration.proofs.aged.database import NOW, RetentionLedger
from integration.proofs.aged.writers import PATIENCE_SECONDS, REST_SECONDS
from integration.proofs.far.flushes import PAUSE_SECONDS, add_rows, connect_string, deliver
from integration.proofs.ledger import Ledger
from questdb_sf import Sender
from tests.harness.database import QuestDb
from tests.harness.gateway import Gateway

_SENDERS, _FLUSHES = 12, 3


class Mappings:
    """Watches the memory mappings of a server's process. The figure stays readable if the server dies."""

    def __init__(self, pid: int) -> None:
        self._maps = Path(f"/proc/{pid}/maps")
        self._fewest = self._count()
        self.added = 0
        """The largest rise, because the server may close idle tables meanwhile."""

    def watch_new_senders(self, ledger: RetentionLedger) -> None:
        """Twelve senders with separate logins write one row each, all at once."""
        ledger.create_recorded("twelve")

        def write(sender: Sender, ids: range) -> bool:
            add_rows(sender, ["twelve"], ids)
            return sender.drain(PATIENCE_SECONDS)

        with ThreadPoolExecutor(_SENDERS) as threads, ExitStack() as stack:
            logins = [connect_string(ledger.server.addr, token=f"t{n}") for n in range(_SENDERS)]
            senders = [stack.enter_context(Sender(login)) for login in logins]
            writes = [threads.submit(write, one, ledger.take(["twelve"], 1)) for one in senders]
            while wait(writes, timeout=0.1).not_done:
                self._sample()
            assert all(one.result() for one in writes), "a row was not acknowledged"
            # The senders go on asking while they are open.
            time.sleep(2 * PAUSE_SECONDS)
            self._sample()

    def _sample(self) -> None:
        count = self._count()
        assert count, "the server has died"
        self._fewest = min(self._fewest, count)
        self.added = max(self.added, count - self._fewest)

    def _count(self) -> int:
        return self._maps.read_bytes().count(b"\n")


def flush_bytes(ledger: Ledger, days: int) -> tuple[float, float]:
    """Returns the server's bytes for a flush of one row, on a sender's first day and on its last.

    Each day has a table of its own, and none is dropped.
    """
    with Gateway(ledger.server) as gateway, Sender(connect_string(gateway.addr)) as sender:

        def flush(table: str, pause: float = 0) -> int:
            time.sleep(pause)
            before = gateway.bytes_from_server
            add_rows(sender, [table], ledger.take([table], 1))
            deliver(sender)
            return gateway.bytes_from_server - before

        def measure(table: str) -> float:
            return statistics.median(flush(table, PAUSE_SECONDS) for _ in range(_FLUSHES))

        for day in range(days):
            table = f"kept_{day:03}"
            ledger.create_table(table)
            flush(table)
            if day == 0:
                first = measure(table)
        for _ in range(int(REST_SECONDS / PAUSE_SECONDS)):
            flush(table, PAUSE_SECONDS)
        return first, measure(table)


def read_bytes(spark: Any, server: QuestDb, table: str) -> list[int]:
    """Returns the server's bytes for one row of a history: by the newest hour, and by a limit.

    Each read has an address of its own, so that nothing is known from an earlier one.
    """

    def read(clause: str) -> int:
        with Gateway(server) as gateway:
            frame = spark.read.format("questdb-sf").load(table, addr=gateway.addr)
            query = f"SELECT unix_micros(ts) + age * 3600000000, ts, age FROM {{frame}} {clause}"
            rows = spark.sql(query, frame=frame).collect()
            assert [row[0] for row in rows] == [NOW], rows
            return gateway.bytes_from_server

    return [read(f"WHERE ts >= timestamp_micros({NOW})"), read("LIMIT 1")]
