"""The Python sender loses nothing when the server is killed or full, or when its own process is killed."""

from __future__ import annotations

import signal
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow as pa
import pytest

from questdb_sf.sender import (
    ErrorEvent,
    Sender,
    StateKind,
)
from tests.harness.ports import free_port
from tests.harness.sending import (
    DRAIN_SECONDS,
    START,
    open_sender,
    script,
)
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually


def test_an_outage_while_writing_loses_nothing(start_server: Any, tmp_path: Path) -> None:
    running = start_server()
    batches, rows = 40, 20_000
    with open_sender(running, tmp_path / "store", sender_id="outage") as sender:
        for i in range(batches):
            if i == 1:
                # Killing the server while it creates a table leaves that table unwritable.
                assert sender.drain(DRAIN_SECONDS)
            if i == 10:
                running.kill()
            if i == 30:
                eventually(
                    "the outage is noticed", lambda: sender.state.kind is StateKind.RECONNECTING
                )
                assert sender.state.cause
                assert sender.counters().unacked_frames > 0
                running.start()
            first = i * rows
            table = pa.table(
                {
                    "n": np.arange(first, first + rows),
                    "s": pa.array([f"s{k % 50}" for k in range(rows)]),
                    "ts": pa.array(
                        np.arange(first, first + rows) + START, pa.timestamp("us", "UTC")
                    ),
                }
            )
            assert sender.write(table, table="outage", timestamp="ts", symbols=["s"]) == rows
        assert sender.drain(DRAIN_SECONDS)
        assert sender.state.kind is StateKind.OK
        assert sender.counters().reconnects_succeeded >= 1
    total = batches * rows
    running.await_count("outage", total)
    running.await_applied("outage")  # the count includes replayed rows
    assert running.sql("SELECT count_distinct(n), count_distinct(s) FROM outage") == [[total, 50]]


@pytest.mark.full_disk
def test_a_full_disk_of_the_server_loses_nothing(start_server: Any, tmp_path: Path) -> None:
    """The server refuses frames while its disk is full, and the sender retries until there is space."""
    running = start_server()
    running.sql(
        "CREATE TABLE full (n LONG, timestamp TIMESTAMP) TIMESTAMP(timestamp) PARTITION BY DAY WAL"
        " DEDUP UPSERT KEYS(timestamp, n)"
    )
    told: list[ErrorEvent] = []
    rows, batches = 20_000, 20
    with Sender(
        f"ws::addr={running.addr};sf_dir={tmp_path / 'store'};on_internal_error=retry;"
        f"poison_min_escalation_window_millis={DRAIN_SECONDS * 1000};",
        on_error=told.append,
    ) as sender:
        for i in range(batches):
            if i == 1:
                assert sender.drain(DRAIN_SECONDS)
                running.fill_disk()
            numbers = np.arange(i * rows, (i + 1) * rows)
            table = pa.table(
                {"n": numbers, "ts": pa.array(numbers + START, pa.timestamp("us", "UTC"))}
            )
            sender.write(table, table="full", timestamp="ts")
        eventually("frames are refused", lambda: len(told) > 2)
        assert {error.category for error in told} == {"INTERNAL_ERROR"}
        assert "No space left" in told[0].message
        assert sender.state.kind is StateKind.REJECTING
        running.free_disk()
        assert sender.drain(DRAIN_SECONDS)
        assert sender.counters().frames_dropped == 0
    # The full disk may have suspended the table with acknowledged rows still unapplied.
    eventually("all is applied", lambda: resumed(running, "full"), pause=0.2)
    running.assert_count("full", rows * batches)
    assert running.sql("SELECT count_distinct(n) FROM full") == [[rows * batches]]


def resumed(server: ServerProcess, table: str) -> bool:
    """Whether a table's WAL is fully applied. Resumes a suspended table, as an operator would."""
    (found,) = server.sql(
        f"SELECT suspended, writerTxn, sequencerTxn FROM wal_tables() WHERE name = '{table}'"
    )
    suspended, applied, committed = found
    if suspended:
        server.sql(f"ALTER TABLE {table} RESUME WAL")
    return not suspended and applied == committed


def test_what_a_killed_process_left_is_sent_by_the_next(
    server: ServerProcess, tmp_path: Path
) -> None:
    port = free_port()
    process = script(
        """
        import sys, time
        import numpy as np, pyarrow as pa
        from questdb_sf.sender import Sender
        sender = Sender(sys.argv[1])
        n = np.arange(100_000)
        table = pa.table({"n": n, "s": [f"s{i % 7}" for i in n], "ts": pa.array(n + 10**15, pa.timestamp("us", "UTC"))})
        sender.write(table, table="killed", timestamp="ts", symbols=["s"])
        print(sender.flush(), flush=True)
        time.sleep(600)
        """,
        f"ws::addr=127.0.0.1:{port};sf_dir={tmp_path};sender_id=app;initial_connect_retry=async;sf_durability=flush;",
    )
    try:
        assert process.stdout is not None
        newest = int(process.stdout.readline())
        assert newest > 0
    finally:
        process.kill()
        process.communicate()
    assert process.returncode == -signal.SIGKILL
    with open_sender(server, tmp_path, sender_id="app") as sender:
        assert sender.flush() == newest
        assert sender.drain(DRAIN_SECONDS)
        assert sender.counters().acked_fsn == newest
        assert sender.name == "app"
    server.assert_count("killed", 100_000)
    assert server.sql("SELECT count_distinct(n), count_distinct(s) FROM killed") == [[100_000, 7]]
