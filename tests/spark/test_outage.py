"""The server is down, dies, or is cut off while a Spark stream writes to it: no row is lost, in either mode."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import pytest

from integration.mistakes.bench import not_found
from questdb_sf.spark import SinkEvent, counters, on_event
from tests.harness.fixtures import NewServer
from tests.harness.server import ServerProcess
from tests.harness.spark import (
    await_sql_tab,
    batches_done,
    differences,
    eventually,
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

BATCHES, SIZE = 6, 50
ROWS = BATCHES * SIZE
BOTH_MODES = pytest.mark.parametrize("commit_on", ["ack", "store"])


def options(server: ServerProcess, tmp_path: Path, commit_on: str) -> dict[str, Any]:
    """Options for a table with dedup keys, so that replayed rows appear once."""
    chosen = {
        "addr": server.addr,
        "table": "t",
        "timestamp": "ts",
        "create_table": "true",
        "dedup_keys": "ts,id",
        "commit_on": commit_on,
        "reconnect_max_backoff_millis": "500",
    }
    if commit_on == "store":
        chosen |= {"sf_dir": str(tmp_path / "slots"), "sf_min_free_bytes": "64m"}
    return chosen


def has_done(query: Any, batches: int) -> bool:
    return batches_done(query) == batches


@pytest.fixture
def down(new_server: NewServer) -> ServerProcess:
    """A server that is not started yet."""
    return new_server()


@pytest.mark.spark
def test_server_down_at_the_start_store_goes_on(
    spark: Any, down: ServerProcess, tmp_path: Path
) -> None:
    """commit_on=store: micro-batches continue without a server, and all rows arrive once it starts."""
    source = feed(tmp_path / "source", BATCHES, SIZE)
    query = write_stream(
        source.stream(spark), tmp_path / "checkpoint", options(down, tmp_path, "store")
    )
    eventually("all micro-batches are committed", lambda: batches_done(query) == BATCHES)
    assert metric(query, "undelivered_rows") == ROWS, sink_metrics(query)
    assert sink_metrics(query)["health"].startswith("reconnecting since"), sink_metrics(query)
    down.start()
    assert down.await_count("t", ROWS) == ROWS
    assert differences(down, "t", ROWS) == []
    eventually("the acknowledgements", lambda: counters(query).undelivered_rows == 0)
    source.add(rows(ROWS, ROWS + SIZE))
    eventually("one more micro-batch", lambda: batches_done(query) == BATCHES + 1)
    assert metric(query, "undelivered_rows") <= SIZE, sink_metrics(query)
    assert down.await_count("t", ROWS + SIZE) == ROWS + SIZE
    query.stop()


@pytest.mark.spark
def test_server_down_at_the_start_ack_waits(
    spark: Any, down: ServerProcess, tmp_path: Path, spark_log: Callable[[], str]
) -> None:
    """commit_on=ack: the first micro-batch waits for the server, and then everything arrives."""
    source = feed(tmp_path / "source", BATCHES, SIZE)
    query = write_stream(
        source.stream(spark), tmp_path / "checkpoint", options(down, tmp_path, "ack")
    )
    eventually(
        "the sink says that no server is there", lambda: "No server was reached" in spark_log()
    )
    eventually("a task runs", lambda: spark.sparkContext.statusTracker().getActiveJobsIds())
    assert down.addr in spark_log()
    assert batches_done(query) == 0
    down.start()
    eventually("all micro-batches are committed", lambda: batches_done(query) == BATCHES)
    query.stop()
    assert down.await_count("t", ROWS) == ROWS
    assert differences(down, "t", ROWS) == []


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
            options(down, tmp_path, "ack") | {"initial_connect": "wait"},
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
    assert down.await_count("t", ROWS) == ROWS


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
        options(down, tmp_path, commit_on),
        availableNow=True,
    )
    if commit_on == "ack":
        eventually("a task runs", lambda: spark.sparkContext.statusTracker().getActiveJobsIds())
        assert query.isActive
    else:
        finish(query)
        assert metric(query, "undelivered_rows") == ROWS
    down.start()
    finish(query)
    assert batches_done(query) == BATCHES
    assert down.await_count("t", ROWS) == ROWS
    assert differences(down, "t", ROWS) == []


def test_batch_write_with_the_server_down(spark: Any, down: ServerProcess, tmp_path: Path) -> None:
    """A batch write also waits for the server. When its outage budget runs out, it fails and names the server."""
    frame = spark.createDataFrame([(1, 1.5)], "id LONG, value DOUBLE")
    write = frame.write.format("questdb-sf").mode("append").option("addr", down.addr)
    write = write.option("table", "t").option("reconnect_max_duration_millis", "1500")
    with pytest.raises(Exception, match=r"(?i)transport|reconnect") as caught:
        write.save()
    assert down.addr in str(caught.value)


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
        source.stream(spark), tmp_path / "checkpoint", options(server, tmp_path, commit_on)
    )
    eventually("two micro-batches", lambda: batches_done(query) == 2)
    server.await_count("t", 2 * SIZE)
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
    assert server.await_count("t", ROWS) == ROWS
    source.add(rows(ROWS, ROWS + SIZE))
    eventually("one more micro-batch", lambda: batches_done(query) == BATCHES + 1)
    server.await_count("t", ROWS + SIZE)
    assert differences(server, "t", ROWS + SIZE) == []
    assert metric(query, "reconnects_succeeded") >= 1, sink_metrics(query)
    assert metric(query, "frames_replayed") >= 1, sink_metrics(query)
    assert server.counters()["tables"]["t"]["rows_received"] > ROWS + SIZE
    query.stop()


@pytest.mark.scripted
@pytest.mark.spark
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
    chosen = options(server, tmp_path, commit_on)
    del chosen["dedup_keys"]
    before = last_execution(spark)
    query = write_stream(source.stream(spark), tmp_path / "checkpoint", chosen)
    eventually("two cuts", lambda: server.counters()["connections_total"] >= 3)
    server.script(hold_acks=False)
    eventually("all micro-batches are committed", lambda: batches_done(query) == BATCHES)
    assert server.await_count("t", ROWS) >= ROWS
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
    rows_before, frames_before = gauges()  # left by other tests; these can only fall
    writer = feed(tmp_path / "in", 3, SIZE).stream(spark).writeStream.foreachBatch(write)
    query = writer.option("checkpointLocation", str(tmp_path / "cp")).start()
    query.processAllAvailable()
    assert counters(query).undelivered_rows == 3 * SIZE
    waiting_rows, waiting_frames = gauges()
    assert 3 * SIZE <= waiting_rows <= rows_before + 3 * SIZE
    assert 3 <= waiting_frames <= frames_before + 3
    server.start()
    eventually("no row waits", lambda: gauges()[0] <= rows_before)
    eventually("no frame waits", lambda: gauges()[1] <= frames_before)
    eventually("the query agrees", lambda: counters(query).undelivered_rows == 0)
    assert server.await_count("t", 3 * SIZE) == 3 * SIZE


@pytest.mark.spark
@pytest.mark.scripted
def test_log_lines_carry_query_table_slot_and_code(
    spark: Any, start_server: NewServer, spark_log: Callable[[], str], tmp_path: Path
) -> None:
    server = start_server()
    server.script(nack={"status": 9, "message": "no space left", "times": 1000})
    options = keyed(server.addr, tmp_path / "sf", "store", sender_id="logged")
    query = write_stream(feed(tmp_path / "in", 1).stream(spark), tmp_path / "cp", options)
    lane = f"questdb_sf_query={query.id}, questdb_sf_slot=logged-0, questdb_sf_table=t"

    def logged(*parts: str) -> bool:
        return any(all(part in line for part in parts) for line in spark_log().splitlines())

    eventually("the driver's line", partial(logged, "questdb_sf_code=WRITE_ERROR", lane))
    eventually("the send loop's line", partial(logged, "org.questdbsf.deliver.", lane))
    eventually("the health", partial(logged, f"questdb_sf_query={query.id}", "health is re"))
    server.script(reset=True)
    eventually("delivery", lambda: counters(query).undelivered_rows == 0)
