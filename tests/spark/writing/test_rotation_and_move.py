"""A stream outlives a new secret in its file, and a restart with a new address."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from questdb_sf.spark import await_visible, counters
from tests.harness.relay import Relay
from tests.harness.server import ServerProcess
from tests.harness.spark import assert_written, batches_done, feed, keyed, rows, write_stream
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark
BOTH_WAYS = pytest.mark.parametrize("way", ["sink", "foreachBatch"])


def start(frame: Any, way: str, checkpoint: Path, options: dict[str, Any]) -> Any:
    def write(batch: Any, _: int) -> None:
        batch.write.format("questdb-sf").mode("append").save(**options)

    if way == "sink":
        return write_stream(frame, checkpoint, options)
    return frame.writeStream.foreachBatch(write).start(checkpointLocation=str(checkpoint))


@BOTH_WAYS
@pytest.mark.scripted
def test_a_stream_waits_for_the_new_secret_of_its_connect_string(
    spark: Any, start_server: Any, tmp_path: Path, way: str
) -> None:
    server = start_server("--token", "right")
    source, file = feed(tmp_path / "in", 1), tmp_path / "login"
    with Relay(server) as relay:
        relay.open()
        relay.before = lambda data: data.replace(b"Bearer older", b"Bearer right")
        file.write_text(f"ws::addr={relay.addr};token=older;", encoding="utf-8")
        options = keyed(relay.addr, tmp_path, "ack", connect_string=f"${{file:{file}}}")
        query = start(source.stream(spark), way, tmp_path / "cp", options)
        eventually("the first micro-batch", lambda: batches_done(query) == 1)
        relay.before = lambda data: data
        relay.cut()
        source.add(rows(50, 100))
        eventually("the batch waits", lambda: "five minutes" in query.status["message"])
        waiting = counters(query)
        assert "HTTP 401" in waiting.health
        assert "login" in str(waiting.advice)
        file.write_text(f"ws::addr={relay.addr};token=right;", encoding="utf-8")
        eventually("the second micro-batch", lambda: batches_done(query) == 2)
        await_visible(query)
        query.stop()
    assert_written(server, "t", 100)


@pytest.mark.scripted
def test_health_shows_a_refused_file_while_open_connections_send(
    spark: Any, start_server: Any, tmp_path: Path
) -> None:
    server = start_server("--token", "right")
    source, file = feed(tmp_path / "in", 1), tmp_path / "token"
    file.write_text("right", encoding="utf-8")
    options = keyed(server.addr, tmp_path, "ack", token=f"${{file:{file}}}")
    query = write_stream(source.stream(spark), tmp_path / "cp", options)
    eventually("the first micro-batch", lambda: batches_done(query) == 1)
    await_visible(query)
    file.write_text("early", encoding="utf-8")
    source.add(rows(50, 100))
    eventually("the refusal", lambda: "HTTP 401" in counters(query).health, seconds=60)
    file.write_text("right", encoding="utf-8")
    eventually("the recovery", lambda: counters(query).health == "ok")
    assert_written(server, "t", 100)
    query.stop()


@BOTH_WAYS
def test_a_restart_with_a_new_address_sends_the_waiting_rows(
    spark: Any, server: ServerProcess, tmp_path: Path, way: str
) -> None:
    source = feed(tmp_path / "in", 1)
    with Relay(server) as old:
        old.open()
        options = keyed(old.addr, tmp_path / "sf", "store", target_id="main")
        query = start(source.stream(spark), way, tmp_path / "cp", options)
        eventually("the first micro-batch", lambda: batches_done(query) == 1)
        await_visible(query)
    source.add(rows(50, 100))
    eventually("a micro-batch without a server", lambda: batches_done(query) == 2)
    query.stop()

    source.add(rows(100, 150))
    query = start(source.stream(spark), way, tmp_path / "cp", options | {"addr": server.addr})
    eventually("a micro-batch after the move", lambda: batches_done(query) == 1)
    await_visible(query)
    assert_written(server, "t", 150)
    eventually("health", lambda: counters(query).health == "ok")
    eventually("no row waits", lambda: counters(query).oldest_unacked_millis == 0)
    query.stop()
