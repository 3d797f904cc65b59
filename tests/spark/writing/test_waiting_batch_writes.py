"""A batch write that needs the server waits for it on the driver, where it takes no core."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.spark import SinkEvent, on_event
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


def is_idle(spark: Any) -> bool:
    jobs = spark.sparkContext.statusTracker().getActiveJobsIds()
    return bool(jobs) and spark._jsc.sc().taskScheduler().rootPool().schedulableQueue().isEmpty()


@pytest.fixture
def waiting(spark: Any, outage: Relay, spark_log: Callable[[], str]) -> Iterator[Future[None]]:
    """A write of ten rows with a task for each core, which has met the outage."""
    tags = None
    if spark.version >= "4":
        spark.addTag("nightly")
        tags = spark._jsparkSession.managedJobTags().get()

    def in_group() -> None:
        spark.sparkContext.setJobGroup("waiting", "")
        spark.sparkContext.addJobTag("load")
        if tags is not None:  # a thread of the JVM would inherit them
            spark._jsparkSession.managedJobTags().set(tags)
        write(spark, 10, outage, reconnect_max_duration_millis=str(int(2000 * PATIENCE_SECONDS)))

    with ThreadPoolExecutor(1) as pool:
        future = pool.submit(in_group)
        try:
            eventually("the write waits", lambda: "for QuestDB, on the driver" in spark_log())
            eventually("its job has no task left", lambda: is_idle(spark))
            yield future
        finally:
            spark.sparkContext.cancelJobGroup("waiting")
            if tags is not None:
                spark.clearTags()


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


def kill_job(spark: Any) -> None:
    """Does what the UI's link does for a running job."""
    (job,) = eventually("a job is shown", spark.sparkContext.statusTracker().getActiveJobsIds)
    spark._jsc.sc().cancelJob(job)


CANCELLATIONS: dict[str, Callable[[Any], object]] = {
    "group": lambda spark: spark._jsc.cancelJobGroup("waiting"),
    "tag": lambda spark: spark.sparkContext.cancelJobsWithTag("load"),
    "all": lambda spark: spark.sparkContext.cancelAllJobs(),
    "kill": kill_job,
    "interruptAll": lambda spark: spark.interruptAll(),
    "interruptTag": lambda spark: spark.interruptTag("nightly"),
}


@pytest.mark.parametrize("way", CANCELLATIONS)
def test_it_can_be_cancelled(
    spark: Any, server: ServerProcess, outage: Relay, waiting: Future[None], way: str
) -> None:
    if way.startswith("interrupt") and spark.version < "4":
        pytest.skip("Spark has this method outside Connect from 4.0 on")
    CANCELLATIONS[way](spark)
    with pytest.raises(Exception, match=r"SparkException: .*Job \d+ cancelled"):
        waiting.result(PATIENCE_SECONDS)
    outage.open()
    write(spark, 3, outage)
    server.assert_count("batch", 3)


@pytest.mark.parametrize("way", ["DELETE", "overwrite"])
def test_a_statement_that_waits_for_its_table_can_be_cancelled(
    spark: Any, outage: Relay, way: str
) -> None:
    catalog = f"waiting_{way}"
    spark.conf.set(f"spark.sql.catalog.{catalog}", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set(f"spark.sql.catalog.{catalog}.addr", outage.addr)
    rows = spark.sql("SELECT 9L id, timestamp_seconds(9) ts").write.mode("overwrite")
    statement = {
        "DELETE": lambda: spark.sql(f"DELETE FROM {catalog}.batch"),
        "overwrite": lambda: rows.save(
            "batch", "questdb-sf", addr=outage.addr, allow_truncate="on"
        ),
    }[way]
    with ThreadPoolExecutor(1) as pool:
        future = pool.submit(statement)
        kill_job(spark)
        assert "cancelled while it waited" in str(future.exception(PATIENCE_SECONDS))


def test_it_outlasts_the_cancelling_of_others_and_leaves_no_job(
    spark: Any, server: ServerProcess, outage: Relay, waiting: Future[None]
) -> None:
    spark.sparkContext.cancelJobGroup("other")
    spark.sparkContext.cancelJobsWithTag("other")
    outage.open()
    waiting.result(PATIENCE_SECONDS)
    server.assert_count("batch", 10)
    eventually("no job is left", lambda: not spark.sparkContext.statusTracker().getActiveJobsIds())


def test_without_the_hook_its_tasks_wait(
    spark: Any, outage: Relay, spark_log: Callable[[], str]
) -> None:
    spark.conf.set("spark.questdb.disabledHooks", "wait")
    try:
        with pytest.raises(Exception, match="OUTAGE_BUDGET_EXHAUSTED"):
            write(spark, 10, outage, reconnect_max_duration_millis="300")
    finally:
        spark.conf.unset("spark.questdb.disabledHooks")
    assert "for QuestDB, on the driver" not in spark_log()


def test_it_keeps_its_time_limit_and_needs_no_server_for_no_rows(spark: Any, outage: Relay) -> None:
    events: list[SinkEvent] = []
    with on_event(spark, events.append):
        write(spark, 0, outage)
        with pytest.raises(Exception, match="OUTAGE") as raised:
            write(spark, 10, outage, reconnect_max_duration_millis="300")
        eventually("the failure", lambda: any(event.kind == "failed" for event in events))
    assert [event.error.category for event in events if event.error] == ["OUTAGE"]
    assert_refused(raised.value, "OUTAGE_BUDGET_EXHAUSTED", outage.addr)


def test_an_outage_in_the_catalog_is_reported_for_a_write_but_not_its_plan(
    spark: Any, outage: Relay
) -> None:
    spark.conf.set("spark.sql.catalog.cut_off", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.cut_off.addr", outage.addr)
    spark.conf.set("spark.sql.catalog.cut_off.reconnect_max_duration_millis", "100")
    events: list[SinkEvent] = []
    with on_event(spark, events.append):
        spark.sql("EXPLAIN INSERT INTO cut_off.planned VALUES (1, now())").collect()
        with pytest.raises(Exception, match="CONNECT_FAILED"):
            spark.sql("INSERT INTO cut_off.batch VALUES (1, now())")
        eventually("the error", lambda: any(e.error and e.error.table == "batch" for e in events))
    assert [(e.error.category, e.error.table) for e in events if e.error] == [("OUTAGE", "batch")]
