"""Outages that ``OutageTest`` does not have, and what Python sees of them. No row is lost, in either mode."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from integration.proofs.mistakes.bench import not_found
from questdb_sf.spark import SinkEvent, counters, on_event
from tests.harness.fixtures import NewServer
from tests.harness.server import ServerProcess
from tests.harness.spark import (
    ROW,
    Feed,
    assert_written,
    await_sql_tab,
    batches_done,
    feed,
    finish,
    keyed,
    last_execution,
    live_metrics,
    metric,
    missing,
    rows,
    sink_metrics,
    sql_tab_total,
    write_stream,
)
from tests.harness.waiting import eventually

pytestmark = pytest.mark.nightly

BATCHES, SIZE = 6, 50
ROWS = BATCHES * SIZE
BOTH_MODES = pytest.mark.parametrize("commit_on", ["ack", "store"])


@pytest.fixture
def down(new_server: NewServer) -> ServerProcess:
    """A server that is not started yet."""
    return new_server()


def test_another_program_on_the_port_is_waited_for_if_asked(
    spark: Any, down: ServerProcess, tmp_path: Path
) -> None:
    """initial_connect=wait treats an unusable endpoint as an outage and reports it in an event at startup."""
    source = feed(tmp_path / "source", BATCHES, SIZE)
    heard: list[SinkEvent] = []
    with on_event(spark, heard.append), not_found("text/plain", b"Not Found", down.port):
        query = write_stream(
            source.stream(spark),
            tmp_path / "checkpoint",
            keyed(down.addr, tmp_path / "slots", "ack") | {"initial_connect": "wait"},
        )
        eventually(
            "the cause as an event",
            lambda: any(e.kind == "health" and "HTTP 404" in e.message for e in heard),
        )
        assert query.isActive
        eventually(
            "health says so", lambda: counters(query).health.startswith("reconnecting since")
        )
    down.start()
    eventually("all micro-batches are committed", lambda: batches_done(query) == BATCHES)
    query.stop()
    down.assert_count("t", ROWS)


@pytest.mark.spark
@BOTH_MODES
def test_available_now_with_the_server_down(
    spark: Any, down: ServerProcess, tmp_path: Path, commit_on: str
) -> None:
    """trigger(availableNow=True) with the server down.

    With ack, the query waits until all rows are delivered. With store, it ends and the slots deliver them later.
    """
    source = feed(tmp_path / "source", BATCHES, SIZE)
    query = write_stream(
        source.stream(spark),
        tmp_path / "checkpoint",
        keyed(down.addr, tmp_path / "slots", commit_on),
        availableNow=True,
    )
    if commit_on == "ack":
        eventually("the driver waits", lambda: down.addr in query.status["message"])
        assert query.isActive
    else:
        finish(query)
        assert metric(query, "undelivered_rows") == ROWS
        assert sink_metrics(query)["health"].startswith("reconnecting")
    down.start()
    finish(query)
    assert batches_done(query) == BATCHES
    assert_written(down, "t", ROWS)


def has_done(query: Any, batches: int) -> bool:
    return batches_done(query) == batches


@pytest.mark.scripted
@BOTH_MODES
def test_a_cut_connection_shows_in_progress_and_sql_tab(
    spark: Any, start_server: Any, tmp_path: Path, commit_on: str
) -> None:
    """A connection is reset with unacknowledged rows.

    lastProgress and the SQL tab count the reconnects and replays. Without keys, every row arrives at least once.
    """
    server = start_server()
    server.script(hold_acks=True, drop_after_messages=1, drop_times=2)
    source = feed(tmp_path / "source", BATCHES, SIZE)
    chosen = keyed(server.addr, tmp_path / "slots", commit_on)
    del chosen["dedup_keys"]
    before = last_execution(spark)
    query = write_stream(source.stream(spark), tmp_path / "checkpoint", chosen)
    eventually("two cuts", lambda: server.counters()["connections_total"] >= 3)
    server.script(hold_acks=False)
    eventually("all micro-batches are committed", lambda: batches_done(query) == BATCHES)
    server.await_count("t", ROWS)
    # Activity after a task's last report appears in the next task's metrics.
    for batch in (BATCHES, BATCHES + 1):
        source.add(rows(batch * SIZE, (batch + 1) * SIZE))
        eventually("one more micro-batch", partial(has_done, query, batch + 1))
    total = ROWS + 2 * SIZE
    eventually("all rows", lambda: missing(server, "t", total) == [])
    shown = query.lastProgress["sink"]["metrics"]
    executions = await_sql_tab(spark, before, total)
    for name, label in (
        ("reconnect_attempts", "attempts to reconnect"),
        ("reconnects_succeeded", "reconnected"),
        ("frames_replayed", "frames sent again"),
    ):
        assert int(shown[name]) >= 1, shown
        assert sql_tab_total(executions, label) == int(shown[name]), name
    assert sql_tab_total(executions, "rows written") == total
    assert int(shown["rows_written"]) == total
    query.stop()


@pytest.mark.spark
def test_batch_writes_share_one_backlog(spark: Any, new_server: NewServer, tmp_path: Path) -> None:
    """Shared lanes report only to the latest write. Undelivered rows count once, and clear after the outage."""
    server = new_server()
    options = keyed(server.addr, tmp_path / "sf", "store", sender_id="backlog")

    def write(frame: Any, batch: int) -> None:
        frame.write.format("questdb-sf").mode("append").options(**options).save()

    gauges = partial(live_metrics, spark, "undelivered_rows", "unacked_frames")
    left, _ = gauges()  # in the slots of earlier tests; the driver may forget them
    writer = feed(tmp_path / "in", 3, SIZE).stream(spark).writeStream.foreachBatch(write)
    query = writer.option("checkpointLocation", str(tmp_path / "cp")).start()
    query.processAllAvailable()
    assert counters(query).undelivered_rows == 3 * SIZE
    waiting_rows, waiting_frames = gauges()
    assert 3 * SIZE <= waiting_rows <= left + 3 * SIZE
    assert waiting_frames == 3
    server.start()
    eventually("no row waits", lambda: gauges()[0] <= left)
    eventually("no frame waits", lambda: gauges()[1] == 0)
    eventually("the query agrees", lambda: counters(query).undelivered_rows == 0)
    server.assert_count("t", 3 * SIZE)


def test_a_half_open_connection(
    spark: Any, start_server: Any, tmp_path: Path, spark_log: Callable[[], str]
) -> None:
    """The sink drops the connection to an unresponsive server when the lookup before a frame times out."""
    server = start_server()
    source = feed(tmp_path / "source", 1)
    chosen = keyed(
        server.addr, tmp_path / "slots", "ack", ack_timeout_millis="1500", auth_timeout_ms="1000"
    )
    query = write_stream(source.stream(spark), tmp_path / "checkpoint", chosen)
    eventually("the first micro-batch", lambda: batches_done(query) == 1)
    server.pause()
    source.add(rows(50, 100))
    eventually("an end of patience", lambda: "1000 ms (auth_timeout_ms)" in spark_log())
    assert batches_done(query) == 1
    server.resume()
    eventually("the second micro-batch", lambda: batches_done(query) == 2)
    assert_written(server, "t", 100)
    query.stop()


@pytest.mark.scripted
def test_a_cap_that_becomes_smaller(
    spark: Any, start_server: Any, tmp_path: Path, spark_log: Callable[[], str]
) -> None:
    """The server's cap drops below the size of a stored frame.

    The sink reports this, keeps the frame and makes later frames smaller. All rows arrive once the cap is restored.
    """
    server = start_server()
    source = Feed(tmp_path / "source", ROW)
    source.add(rows(0, 5000))
    chosen = keyed(server.addr, tmp_path / "slots", "store")
    query = write_stream(source.stream(spark), tmp_path / "checkpoint", chosen)
    eventually("the first micro-batch", lambda: batches_done(query) == 1)
    server.await_count("t", 5000)
    server.script(max_batch_bytes=64 * 1024)
    source.add(rows(5000, 10_000))
    eventually("a word about the cap", lambda: "65536" in spark_log())
    source.add(rows(10_000, 15_000))
    eventually("the third micro-batch", lambda: batches_done(query) == 3)
    assert server.count("t") == 5000
    server.script(max_batch_bytes=2 << 20)
    assert_written(server, "t", 15_000)
    query.stop()


@pytest.mark.scripted
@BOTH_MODES
def test_a_server_that_cannot_write_for_a_while(
    spark: Any, start_server: Any, tmp_path: Path, commit_on: str
) -> None:
    """WRITE_ERROR is retried until it succeeds. No row is lost, and the state is "rejecting" meanwhile."""
    server = start_server()
    server.script(nack={"status": 9, "message": "no space left", "after_messages": 1})
    source = feed(tmp_path / "source", 3)
    chosen = keyed(server.addr, tmp_path / "slots", commit_on)
    query = write_stream(source.stream(spark), tmp_path / "checkpoint", chosen)
    eventually("a few refusals", lambda: server.counters()["nacks"] >= 4)
    assert server.count("t") <= 50
    server.script(nack={"times": 0})
    eventually("three micro-batches", lambda: batches_done(query) == 3)
    server.assert_count("t", 150)
    source.add(rows(150, 200))
    eventually("one more", lambda: batches_done(query) == 4)
    assert_written(server, "t", 200)
    assert metric(query, "server_errors") >= 4, sink_metrics(query)
    query.stop()
