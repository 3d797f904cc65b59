"""A stream with ``commit_on=store`` on two executors, through an outage and the loss of an executor."""

from __future__ import annotations

import os
import signal
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.errors import DeliveryError, ErrorCode
from questdb_sf.spark import await_visible, counters
from tests.harness.remote import RemoteDriver, executors_in
from tests.harness.servers import new_server
from tests.harness.spark import (
    batches_done,
    differences,
    fast_settings,
    feed,
    keyed,
    rows,
    session,
    write_stream,
)
from tests.harness.waiting import PATIENCE_SECONDS, eventually

SIZE = 200
TWO_EXECUTORS = {
    "spark.master": "local-cluster[2,1,1024]",
    "spark.executor.memory": "512m",
    "spark.ui.enabled": "false",
    # No task starts before both executors are there.
    "spark.cores.max": "2",
    "spark.scheduler.minRegisteredResourcesRatio": "1",
    "spark.scheduler.maxRegisteredResourcesWaitingTime": f"{PATIENCE_SECONDS}s",
    # Each small file gives two tasks.
    "spark.sql.files.minPartitionNum": "2",
    "spark.sql.files.openCostInBytes": "1",
}


def holders(query: Any) -> list[str]:
    """Returns the ids of the executors that have unacknowledged frames."""
    return [name for name, seen in counters(query).executors.items() if seen.unacked_frames]


def kill_executor(spark: Any, name: str) -> None:
    """Kills an executor, and waits until Spark has given it up."""
    (pid,) = (
        pid
        for pid in executors_in(os.getpgrp())
        if f"--executor-id\0{name}\0".encode() in Path(f"/proc/{pid}/cmdline").read_bytes()
    )
    os.kill(pid, signal.SIGKILL)
    context = spark.sparkContext._jsc.sc()
    eventually("Spark misses the executor", lambda: not context.getExecutorIds().contains(name))


def assert_waiting(query: Any, total: int) -> None:
    with pytest.raises(DeliveryError) as raised:
        await_visible(query, 0.2)
    assert raised.value.code is ErrorCode.ROWS_NOT_VISIBLE
    seen = counters(query)
    assert seen.health != "ok"
    assert seen.undelivered_rows == total, seen


def application(work: Path) -> None:
    with new_server(work / "root") as server:
        spark = session("store", work, settings=fast_settings() | TWO_EXECUTORS)
        source = feed(work / "in", 1, SIZE)
        options = keyed(server.addr, work / "slots", "store", sf_dir_is_persistent="true")
        query = write_stream(source.stream(spark), work / "checkpoint", options)
        total = SIZE

        def write_batch() -> None:
            nonlocal total
            source.add(rows(total, total + SIZE))
            total += SIZE
            eventually("the commit", lambda: batches_done(query) * SIZE == total)

        def assert_delivered() -> None:
            await_visible(query, PATIENCE_SECONDS)
            assert server.sql("SELECT count() FROM t")[0][0] == total
            assert differences(server, "t", total) == []
            eventually("health is ok", lambda: counters(query).health == "ok")
            seen = counters(query)
            assert (seen.rows_written, seen.undelivered_rows) == (total, 0), seen

        eventually("the first commit", lambda: batches_done(query) == 1)
        assert_delivered()

        server.kill()
        while len(holders(query)) < 2:  # Spark may give both tasks of a batch to one executor.
            assert total < 20 * SIZE, counters(query)
            write_batch()
        eventually("the outage shows", lambda: counters(query).health.startswith("reconnecting"))
        assert_waiting(query, total - SIZE)

        kill_executor(spark, holders(query)[0])
        assert_waiting(query, total - SIZE)
        write_batch()

        server.start()
        assert_delivered()
        query.stop()
        spark.stop()


def test_rows_outlast_an_outage_and_their_executor(tmp_path: Path) -> None:
    with RemoteDriver(tmp_path, partial(application, tmp_path)) as driver:
        driver.exit(2 * PATIENCE_SECONDS)
