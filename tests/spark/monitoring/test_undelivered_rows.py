"""Rows that a ``store`` stream has left on disk are sent or reported when it starts again, without any input."""

from __future__ import annotations

import shutil
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest

from questdb_sf import slot_commands
from questdb_sf.errors import DeliveryError
from questdb_sf.spark import await_visible, counters
from tests.harness.relay import Relay
from tests.harness.server import ServerProcess
from tests.harness.spark import (
    assert_written,
    differences,
    end_writes,
    feed,
    finish,
    keyed,
    rows,
    write_stream,
)
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark


class Job:
    """A stream that has delivered 50 rows, and has then ended in an outage with 50 more on disk."""

    def __init__(self, spark: Any, relay: Relay, work: Path) -> None:
        self.spark, self.relay, self.work = spark, relay, work
        self.source = feed(work / "in", 1)
        self.options = keyed(relay.addr, work / "sf", "store", drain_on_stop_millis="0")
        query = self.start()
        query.processAllAvailable()
        await_visible(query)
        relay.close()
        self.source.add(rows(50, 100))
        query.processAllAvailable()
        assert counters(query).undelivered_rows == 50
        end_writes(spark)

    def start(self, checkpoint: str = "checkpoint", **trigger: Any) -> Any:
        frame = self.source.stream(self.spark)
        return write_stream(frame, self.work / checkpoint, self.options, **trigger)


@pytest.fixture
def job(spark: Any, server: ServerProcess, tmp_path: Path) -> Iterator[Job]:
    with Relay(server) as relay:
        relay.open()
        yield Job(spark, relay, tmp_path)


def test_an_idle_stream_counts_them_and_sends_them(job: Job, server: ServerProcess) -> None:
    query = job.start()
    eventually("the rows are counted", lambda: counters(query).undelivered_rows == 50)
    eventually("the outage shows", lambda: counters(query).health.startswith("reconnecting"))
    job.relay.open()
    eventually("health is ok", lambda: counters(query).health == "ok")
    assert_written(server, "t", 100)


@pytest.mark.oldest_spark
def test_a_scheduled_run_sends_them_before_it_ends(job: Job, server: ServerProcess) -> None:
    job.relay.open()
    finish(job.start(availableNow=True))
    end_writes(job.spark)  # as if the process exited
    assert differences(server, "t", 100) == []


def test_a_new_checkpoint_reports_them_with_their_command(
    job: Job, server: ServerProcess, spark_log: Callable[[], str]
) -> None:
    job.relay.open()
    job.source = feed(job.work / "other", 0)
    query = job.start("new checkpoint")
    eventually("the verdict", lambda: counters(query).health.startswith("stranded"))
    seen = counters(query)
    (slot,) = {file.parent for file in (job.work / "sf").glob("*/*.sfa")}
    assert seen.stranded_slots == 1
    assert f"questdb-sf slots drain {slot}" in seen.advice
    eventually("the warning", lambda: f"questdb-sf slots drain {slot}" in spark_log())
    slot_commands.drain(slot, f"ws::addr={job.relay.addr};")
    eventually("the verdict ends", lambda: not counters(query).health.startswith("stranded"))
    assert_written(server, "t", 100)


@pytest.mark.oldest_spark
def test_a_directory_that_vanished_with_them_raises_the_alarm(job: Job) -> None:
    job.relay.open()
    shutil.rmtree(job.work / "sf")
    query = job.start(availableNow=True)
    finish(query)
    with pytest.raises(DeliveryError, match=r"health is lost since .* micro-batch is 1\b"):
        await_visible(query)
    (job.work / "checkpoint/questdb-sf/lost-1.json").unlink()
    await_visible(query)
    assert counters(query).undelivered_rows == 0
