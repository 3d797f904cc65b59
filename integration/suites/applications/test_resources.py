"""No threads, descriptors or segment files leak over hundreds of micro-batches.

``LeakTest`` covers reconnects and replaced lanes.
"""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.harness.server import ServerProcess
from tests.harness.spark import last_progress, metric, sink_metrics, write_stream
from tests.harness.waiting import eventually

pytestmark = pytest.mark.nightly

BATCHES = 200
WARM = 40
SIZE = 20
FIXED = 1_704_067_200_000_000
SLACK = 3
# One new thread per two micro-batches is a leak. Spark's own pools can grow by dozens on a busy machine.
MANY_THREADS = (BATCHES - WARM) // 2
CLEANUP_POOLS = "block-manager-"
"""After a garbage collection, Spark's cleaner fills these pools, each up to its limit of 100 threads."""


class Counted:
    """A process's resources by kind, so that a failure shows which kind grew."""

    def __init__(self, pid: int) -> None:
        process = Path(f"/proc/{pid}")
        self.descriptors = sorted(
            target for link in (process / "fd").iterdir() if (target := resolved(link))
        )
        self.threads = sorted(
            name
            for task in (process / "task").iterdir()
            if (name := thread_name(task)) and not name.startswith(CLEANUP_POOLS)
        )

    def ours(self) -> list[str]:
        """The sink's threads."""
        return [name for name in self.threads if name.startswith("questdb-sf")]


def resolved(link: Path) -> str:
    try:
        return str(link.readlink())
    except FileNotFoundError:
        return ""


def thread_name(task: Path) -> str:
    try:
        return (task / "comm").read_text(encoding="utf-8").strip()
    except (FileNotFoundError, ProcessLookupError):
        return ""


def grown(before: list[str], after: list[str]) -> list[str]:
    """Returns the multiset difference ``after - before``."""
    left = list(before)
    more = []
    for name in after:
        if name in left:
            left.remove(name)
        else:
            more.append(name)
    return more


def settled(pid: int, before: Counted) -> Counted | None:
    """Returns the process's resources if they have not grown, apart from a few descriptors for Spark's caches.

    Poll this, because the orphan scanner's thread appears briefly every few seconds.
    """
    now = Counted(pid)
    more = len(now.descriptors) - len(before.descriptors) > SLACK or grown(
        before.ours(), now.ours()
    )
    return None if more else now


def test_two_hundred_micro_batches(
    spark: Any, server: ServerProcess, table: str, tmp_path: Path
) -> None:
    """Nothing leaks from micro-batch 40 to 200, and every row arrives once. ``store`` holds more than ``ack``."""
    options = {
        "addr": server.addr,
        "table": table,
        "timestamp": "ts",
        "create_table": "true",
        "symbols": "kind",
        "commit_on": "store",
        "sf_dir": str(tmp_path / "slots"),
        "sf_min_free_bytes": "64m",
    }
    pid = spark.sparkContext._jvm.java.lang.ProcessHandle.current().pid()
    stream = (
        spark.readStream.format("rate-micro-batch")
        .option("rowsPerBatch", SIZE)
        .option("numPartitions", 2)
        .load()
    )
    frame = stream.selectExpr(
        "value AS id",
        "concat('kind ', value % 9) AS kind",
        f"timestamp_micros({FIXED} + value) AS ts",
    )
    query = write_stream(frame, tmp_path / "checkpoint", options)

    def done(batches: int) -> bool:
        assert query.isActive, query.exception()
        return int((last_progress(query) or {"batchId": -1})["batchId"]) >= batches

    eventually("a warm start", lambda: done(WARM))
    before = Counted(pid)
    eventually("two hundred micro-batches", lambda: done(BATCHES), seconds=800, pause=0.2)
    # Spark briefly holds temporary files and subprocess pipes in each micro-batch.
    after = eventually("what was held at the start", lambda: settled(pid, before))
    query.stop()
    total = metric(query, "rows_written")
    assert total >= BATCHES * SIZE, sink_metrics(query)
    server.await_count(table, total)
    # The stop may have interrupted a task, leaving the last micro-batch incomplete.
    committed = (query.lastProgress["batchId"] + 1) * SIZE
    assert committed >= BATCHES * SIZE
    of_committed = f"SELECT count(), min(id), max(id) FROM {table} WHERE id < {committed}"
    eventually("all committed rows", lambda: server.sql(of_committed)[0][0] >= committed)
    rows, distinct = server.sql(f"SELECT count(), count_distinct(id) FROM {table}")[0]
    assert rows == distinct
    whole = server.sql(of_committed)[0]
    assert whole == [committed, 0, committed - 1], (whole, rows)
    slots = [name for name in after.descriptors if str(tmp_path) in name and "slots" in name]
    held = [name for name in before.descriptors if str(tmp_path) in name and "slots" in name]
    assert len(slots) <= len(held) + 2, (held, slots)
    gained = len(after.threads) - len(before.threads)
    assert gained < MANY_THREADS, (gained, grown(before.threads, after.threads))
