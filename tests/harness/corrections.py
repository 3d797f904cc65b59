"""A stream whose tasks correct each other's rows."""

from __future__ import annotations

from typing import Any

TASKS = 32
STEP = 420
"""Gives a micro-batch just over 40,000 rows, for which a table without keys gets two writers."""


def corrections(spark: Any, batches: Any) -> Any:
    """Makes a micro-batch of each ``batch``. A task writes its own keys twice, and the next task's keys once.

    Only the last row of a key has ``v = 1``, so any two neighbours that change places leave a stale key.
    Tasks have no defined order, so the write needs ``allow=ROWS_MERGED``.
    """
    rows = spark.range(0, 3 * STEP * TASKS, 1, TASKS).crossJoin(batches.hint("broadcast"))
    task, third = f"id div {3 * STEP}", f"id div {STEP} % 3"
    return rows.selectExpr(
        "timestamp_seconds(batch) ts",
        f"({task} + int({third} = 2)) * {STEP} + id % {STEP} k",
        f"int({third} = 1 OR {third} = 2 AND {task} = {TASKS - 1}) v",
    )


def assert_corrected(server: Any, table: str, batch: int) -> None:
    """Checks that a micro-batch has left each of its keys once, with the last value."""
    server.settle(table)
    found = server.sql(f"SELECT v, count() FROM {table} WHERE second(ts) = {batch}")
    assert found == [[1, (TASKS + 1) * STEP]], f"keys by value: {found}"
