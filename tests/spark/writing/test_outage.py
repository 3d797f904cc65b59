"""The main job: the server dies while a Spark stream writes to it, and no row is lost, in either mode."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.spark import counters
from tests.harness.server import ServerProcess
from tests.harness.spark import (
    assert_written,
    batches_done,
    feed,
    keyed,
    metric,
    rows,
    sink_metrics,
    write_stream,
)
from tests.harness.waiting import eventually

BATCHES, SIZE = 6, 50
ROWS = BATCHES * SIZE
IN_FAST_TIER = pytest.param("store", marks=pytest.mark.quick)
"""The one real stream that ``make test`` runs."""
BOTH_MODES = pytest.mark.parametrize("commit_on", ["ack", IN_FAST_TIER])


@pytest.mark.scripted
@pytest.mark.spark
@BOTH_MODES
def test_server_killed_in_mid_stream(
    spark: Any, start_server: Any, tmp_path: Path, commit_on: str
) -> None:
    """After a SIGKILL of the server, the sink replays the unacknowledged rows."""
    server = start_server()
    source = feed(tmp_path / "source", 2, SIZE)
    query = write_stream(
        source.stream(spark),
        tmp_path / "checkpoint",
        keyed(server.addr, tmp_path / "slots", commit_on),
    )
    eventually("two micro-batches", lambda: batches_done(query) == 2)
    server.assert_count("t", 2 * SIZE)
    server.script(hold_acks=True)
    for batch in range(2, BATCHES):
        source.add(rows(batch * SIZE, (batch + 1) * SIZE))

    def unacknowledged() -> int:
        seen = server.counters()["tables"]["t"]
        return int(seen["rows_received"] - seen["rows_acked"])

    eventually("rows without acknowledgement", unacknowledged)
    server.kill()
    server.start()
    eventually("all micro-batches are committed", lambda: batches_done(query) == BATCHES)
    server.assert_count("t", ROWS)
    source.add(rows(ROWS, ROWS + SIZE))
    eventually("one more micro-batch", lambda: batches_done(query) == BATCHES + 1)
    assert_written(server, "t", ROWS + SIZE)
    assert metric(query, "reconnects_succeeded") >= 1, sink_metrics(query)
    assert metric(query, "frames_replayed") >= 1, sink_metrics(query)
    assert server.counters()["tables"]["t"]["rows_received"] > ROWS + SIZE
    query.stop()


@pytest.mark.spark
@pytest.mark.scripted
def test_log_lines_carry_query_table_slot_and_code(
    spark: Any, server: ServerProcess, spark_log: Callable[[], str], tmp_path: Path
) -> None:
    server.script(nack={"status": 9, "message": "no space left", "times": 1000})
    options = keyed(server.addr, tmp_path / "sf", "store", sender_id="logged")
    query = write_stream(feed(tmp_path / "in", 1).stream(spark), tmp_path / "cp", options)
    lane = f"questdb_sf_query={query.id}, questdb_sf_slot=logged-0, questdb_sf_table=t"

    def logged(*parts: str) -> bool:
        return any(all(part in line for part in parts) for line in spark_log().splitlines())

    eventually("the driver's line", partial(logged, "questdb_sf_code=WRITE_ERROR", lane))
    eventually("the send loop's line", partial(logged, "org.questdbsf.deliver.", lane))
    eventually("the health", partial(logged, f"questdb_sf_query={query.id}", "health"))
    server.script(reset=True)
    eventually("delivery", lambda: counters(query).undelivered_rows == 0)
