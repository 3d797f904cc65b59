"""A batch write that needs the server waits for it on the driver, where it takes no core."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from tests.harness.relay import Relay
from tests.harness.server import ServerProcess
from tests.harness.spark import assert_refused, feed, keyed, write_stream
from tests.harness.waiting import PATIENCE_SECONDS, eventually

pytestmark = pytest.mark.spark


def write(spark: Any, count: int, relay: Relay, **more: str) -> None:
    frame = spark.range(0, count, 1, 2).selectExpr("id", "timestamp_seconds(id) ts")
    options = keyed(relay.addr, Path(), "ack", table="batch", **more)
    frame.write.format("questdb-sf").mode("append").save(**options)


@pytest.fixture
def outage(spark: Any, server: ServerProcess) -> Iterator[Relay]:
    """A server that has worked, and is down now."""
    with Relay(server) as relay:
        relay.open()
        write(spark, 2, relay)
        relay.close()
        yield relay


@pytest.fixture
def waiting(spark: Any, outage: Relay, spark_log: Callable[[], str]) -> Iterator[Future[None]]:
    """A write of ten rows with a task for each core, which has met the outage."""

    def in_group() -> None:
        spark.sparkContext.setJobGroup("waiting", "")
        write(spark, 10, outage)

    with ThreadPoolExecutor(1) as pool:
        future = pool.submit(in_group)
        try:
            eventually("the write waits", lambda: "for QuestDB, on the driver" in spark_log())
            yield future
        finally:
            spark.sparkContext.cancelJobGroup("waiting")


def test_a_store_stream_goes_on_beside_it(
    spark: Any, server: ServerProcess, outage: Relay, waiting: Future[None], tmp_path: Path
) -> None:
    options = keyed(outage.addr, tmp_path / "sf", "store")
    query = write_stream(feed(tmp_path / "in", 2).stream(spark), tmp_path / "checkpoint", options)
    query.processAllAvailable()
    assert not waiting.done()
    outage.open()
    waiting.result(PATIENCE_SECONDS)
    server.assert_count("batch", 10)
    server.assert_count("t", 100)


def test_it_can_be_cancelled(spark: Any, waiting: Future[None]) -> None:
    spark.sparkContext.cancelJobGroup("waiting")
    assert "cancelled" in str(waiting.exception(PATIENCE_SECONDS))


def test_it_keeps_its_time_limit_and_needs_no_server_for_no_rows(spark: Any, outage: Relay) -> None:
    write(spark, 0, outage)
    with pytest.raises(Exception, match="OUTAGE") as raised:
        write(spark, 10, outage, reconnect_max_duration_millis="300")
    assert_refused(raised.value, "OUTAGE_BUDGET_EXHAUSTED", outage.addr)
