"""Executor processes that freeze, resume or are removed by Spark while they hold rows."""

from __future__ import annotations

import contextlib
import os
import signal
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.slots import list_slots
from tests.harness.driver import Driver
from tests.harness.ports import free_port
from tests.harness.spark import (
    ROW,
    Feed,
    assert_written,
    both_modes,
    fast_settings,
    keyed,
    rows,
    rows_received,
)
from tests.harness.waiting import eventually

pytestmark = pytest.mark.nightly

SIZE = 400
TWO_EXECUTORS = {
    "spark.master": "local-cluster[2,1,1024]",
    **fast_settings(),
    "spark.executor.memory": "512m",
    # Run two tasks per micro-batch, even though its file is small.
    "spark.sql.files.minPartitionNum": "2",
    "spark.sql.files.openCostInBytes": "1",
}


def fill(source: Feed, first: int, last: int) -> None:
    """Adds micro-batches ``first`` to ``last - 1``."""
    for batch in range(first, last):
        source.add(rows(batch * SIZE, (batch + 1) * SIZE))


def unacknowledged(sf_dir: Path) -> dict[str, int]:
    """Counts unacknowledged frames by slot. A removed executor leaves even fully acknowledged segments behind."""
    found = {}
    for slot in list_slots(sf_dir):
        if slot.published_fsn > slot.acked_fsn:
            found[slot.slot] = slot.published_fsn - slot.acked_fsn
    return found


@contextmanager
def frozen(pid: int) -> Iterator[None]:
    """Freezes a process for the duration of the block. It may be killed in the meantime."""
    os.kill(pid, signal.SIGSTOP)
    try:
        yield
    finally:
        with suppress(ProcessLookupError):
            os.kill(pid, signal.SIGCONT)


@pytest.mark.scripted
def test_executor_frozen_for_two_epochs(start_server: Any, tmp_path: Path) -> None:
    """An executor freezes mid-batch and resumes two epochs later, with unsent rows of both modes.

    Meanwhile Spark reruns its task on the other executor. No row may be missing, altered or duplicated.
    """
    server = start_server()
    source = Feed(tmp_path / "source", ROW)
    fill(source, 0, 2)
    impatient = {
        "spark.master": "local-cluster[2,2,1024]",  # one core for each query
        "spark.scheduler.minRegisteredResourcesRatio": "1",
        "spark.cores.max": "4",
        "spark.executor.heartbeatInterval": "1s",
        "spark.network.timeout": "15s",
        "spark.storage.blockManagerHeartbeatTimeoutMs": "15s",
        "spark.network.timeoutInterval": "1s",
    }
    queries = both_modes(server.addr, tmp_path / "slots", frame_rows="50")
    with Driver(tmp_path / "driver", source, TWO_EXECUTORS | impatient) as driver:
        driver.start(queries)
        driver.await_batches(2)
        server.script(hold_acks=True)
        fill(source, 2, 3)
        eventually(
            "rows of the third one are at the server, unacknowledged",
            lambda: min(rows_received(server, queries)) > 2 * SIZE,
        )
        with frozen(driver.executors()[0]):
            server.script(hold_acks=False)
            fill(source, 3, 6)
            driver.await_batches(5)
        fill(source, 6, 8)
        driver.await_batches(8)
        for mode in queries:
            assert_written(server, mode, 8 * SIZE)
        eventually("all is acknowledged", lambda: unacknowledged(tmp_path / "slots") == {})


def test_executors_that_dynamic_allocation_ends_hold_rows(new_server: Any, tmp_path: Path) -> None:
    """Spark removes idle executors with full slots during an outage. Later executors send their rows."""
    port = free_port()
    source = Feed(tmp_path / "source", ROW)
    fill(source, 0, 3)
    allocation = {
        "spark.dynamicAllocation.enabled": "true",
        "spark.dynamicAllocation.shuffleTracking.enabled": "true",
        "spark.dynamicAllocation.executorIdleTimeout": "2s",
        "spark.dynamicAllocation.minExecutors": "0",
        "spark.dynamicAllocation.maxExecutors": "2",
    }
    chosen = keyed(f"127.0.0.1:{port}", tmp_path / "slots", "store", sf_dir_is_persistent="true")
    with Driver(tmp_path / "driver", source, TWO_EXECUTORS | allocation) as driver:
        driver.start({"t": chosen})
        driver.await_batches(3)
        eventually("no executor is left", lambda: driver.executors() == [])
        assert unacknowledged(tmp_path / "slots")
        with new_server(port=port) as server:
            # New executors adopt the slots, but may be removed before they finish.
            for batch in range(3, 20):
                fill(source, batch, batch + 1)
                driver.await_batches(batch + 1)
                total = (batch + 1) * SIZE
                with contextlib.suppress(AssertionError):  # the next executor may be needed
                    server.await_count("t", total, seconds=5)
                if unacknowledged(tmp_path / "slots") == {}:
                    break
            assert_written(server, "t", total)
            assert unacknowledged(tmp_path / "slots") == {}
