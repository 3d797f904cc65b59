"""Many tasks at once write instants to DATE and TIMESTAMP_NTZ columns, which takes a cast in the session's zone."""

from __future__ import annotations

from collections import Counter
from datetime import date, timedelta
from typing import Any

from tests.harness.database import QuestDb

TASKS = 16
ROWS = 20 * TASKS
"""One for each day, so that they span both changes of the clocks."""
_FIRST = date(2026, 1, 5)


def write_and_compare(spark: Any, server: QuestDb, addr: str) -> Counter[str]:
    """Gives each task a table of its own. Counts as :meth:`integration.proofs.ledger.Ledger.compare` does."""

    def write(to: str, first: int, tasks: int, day_type: str, wall_type: str) -> None:
        day = f"string(DATE '{_FIRST}' + int(id))"
        frame = spark.range(first, first + ROWS, 1, tasks).selectExpr(
            f"concat('times_', id % {ROWS} DIV {ROWS // TASKS}) AS target",
            "timestamp_micros(id) AS ts",
            f"CAST({day} AS {day_type}) AS day",
            f"CAST({day} || ' 12:00:00' AS {wall_type}) AS wall",
        )
        writer = frame.write.format("questdb-sf").mode("append")
        writer.save(addr=to, table_column="target", timestamp="ts", create_table="on")

    # The tables are created under another address, so that the tasks know nothing of them.
    write(server.addr, 0, 1, "DATE", "TIMESTAMP_NTZ")
    write(addr, ROWS, TASKS, "TIMESTAMP", "TIMESTAMP")
    stored = []
    for table in range(TASKS):
        server.await_applied(f"times_{table}")
        stored += server.sql(f"SELECT ts::LONG, {table}, day, wall FROM times_{table}")
    altered = [row for row in stored if row != _expected(row[0])]
    if altered:
        print(f"times: altered: {len(altered)}, first {altered[:3]}", flush=True)
    ids = {row[0] for row in stored}
    lost = set(range(2 * ROWS)) - ids
    return Counter(
        rows=2 * ROWS, lost=len(lost), altered=len(altered), twice=len(stored) - len(ids)
    )


def _expected(n: int) -> list[Any]:
    day = _FIRST + timedelta(days=n)
    return [n, n % ROWS // (ROWS // TASKS), f"{day}T00:00:00.000000Z", f"{day}T12:00:00.000000Z"]
