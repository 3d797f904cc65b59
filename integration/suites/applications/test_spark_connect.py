"""Through Spark Connect, ``counters`` gives the verdict while it holds, and ``await_visible`` waits or raises."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from questdb_sf.errors import DeliveryError
from questdb_sf.spark import Counters, await_visible, configure, counters, execute
from tests.harness.database import QuestDb
from tests.harness.gateway import Gateway
from tests.harness.processes import bounded
from tests.harness.server import ServerProcess
from tests.harness.spark import ROW, Feed, feed, keyed, row, rows, write_stream
from tests.harness.waiting import eventually

pytestmark = pytest.mark.nightly


@pytest.mark.usefixtures("connect_port")
def test_the_verdict_and_the_wait(server: ServerProcess, tmp_path: Path) -> None:
    """A process that has had a classic session cannot start Spark Connect, so this file runs as a program."""
    command = [
        sys.executable,
        "-m",
        "integration.suites.applications.test_spark_connect",
        tmp_path,
        str(server.port),
    ]
    status, output = bounded(
        command,
        tmp_path / "connect.log",
        1700,
        {"SPARK_LOCAL_IP": "127.0.0.1", "PYSPARK_PYTHON": sys.executable},
    )
    assert status == 0, output[-4000:]


@contextmanager
def outage(gateway: Gateway) -> Iterator[None]:
    gateway.status = lambda request: 503
    gateway.cut()
    yield
    gateway.status = lambda request: None


def awaited(query: Any, what: str, condition: Callable[[Counters], bool]) -> Counters:
    return eventually(what, lambda: condition(now := counters(query)) and now, 60, 0.2)


def assert_outage(query: Any, gateway: Gateway) -> None:
    """It has its cause and advice, and an age that grows."""
    first = awaited(
        query,
        "an outage with an age",
        lambda now: now.health.startswith("reconnecting") and now.oldest_unacked_millis > 0,
    )
    later = awaited(
        query, "it ages", lambda now: now.oldest_unacked_millis > first.oldest_unacked_millis + 1000
    )
    assert later.health.startswith("reconnecting since "), later.health
    assert (later.health_code, "503" in later.health) == (9, True), later.health
    assert f"questdb-sf check {gateway.addr}" in str(later.advice), later.advice
    assert "nothing pending" not in str(later), str(later)


def assert_not_visible(written: Any, timeout: float, *words: str) -> None:
    with pytest.raises(DeliveryError, match="ROWS_NOT_VISIBLE") as raised:
        await_visible(written, timeout)
    assert [one for one in words if one not in str(raised.value)] == [], raised.value


def ack_stream(spark: Any, server: QuestDb, gateway: Gateway, work: Path) -> None:
    """It starts in an outage, meets another while it runs, and then fails."""
    source, options = feed(work / "source", 1), keyed(gateway.addr, work, "ack", table="acked")
    with outage(gateway):
        query = write_stream(source.stream(spark), work / "checkpoint", options)
        assert_outage(query, gateway)
    query.processAllAvailable()
    await_visible(query)
    assert (server.count("acked"), counters(query).health) == (50, "ok")

    with outage(gateway):
        awaited(query, "an idle stream's outage", lambda now: now.health_code == 9)
        source.add(rows(50, 100))
        assert_outage(query, gateway)
    awaited(query, "the end of the outage", lambda now: now.health == "ok")

    source.add([row(100, id=-(2**63))])
    eventually("the failure", lambda: not query.isActive)
    assert_failed(query, "VALUE_INVALID", "set on_row_error")


def assert_failed(query: Any, cause: str, advice: str) -> None:
    now = counters(query)
    assert (now.health.split()[0], now.health_code) == ("failed", 11), now.health
    assert cause in now.health, now.health
    assert advice in str(now.advice), now.advice
    assert_not_visible(query, 300, "failed", cause, advice)


def stream_that_fails_at_once(spark: Any, server: QuestDb, gateway: Gateway, work: Path) -> None:
    """It has no progress that could hold the verdict."""
    source = Feed(work / "source", ROW)
    source.add([row(0, id=-(2**63))])
    options = keyed(gateway.addr, work, "ack", table="never")
    query = write_stream(source.stream(spark), work / "checkpoint", options)
    eventually("the failure", lambda: not query.isActive)
    assert_failed(query, "VALUE_INVALID", "set on_row_error")


def store_stream(spark: Any, server: QuestDb, gateway: Gateway, work: Path) -> None:
    source = feed(work / "source", 1)
    options = keyed(gateway.addr, work / "slots", "store", table="stored")
    query = write_stream(source.stream(spark), work / "checkpoint", options)
    query.processAllAvailable()
    await_visible(query)
    assert server.count("stored") == 50
    with outage(gateway):
        source.add(rows(50, 100))
        query.processAllAvailable()
        assert_outage(query, gateway)
        assert counters(query).undelivered_rows == 50
        assert_not_visible(query, 1, "50 rows wait on disk", "reconnecting")
    await_visible(query)
    assert server.count("stored") == 100
    query.stop()


def batch_writes(spark: Any, server: QuestDb, gateway: Gateway, work: Path) -> None:
    def write(first: int) -> None:
        frame = spark.range(first, first + 50).selectExpr("id", "timestamp_seconds(id) ts")
        options = keyed(gateway.addr, work / "slots", "store", table="loaded", sender_id="job")
        frame.write.format("questdb-sf").mode("append").save(**options)

    write(0)
    await_visible(spark)
    assert server.count("loaded") == 50
    with outage(gateway):
        write(50)
        assert_not_visible(spark, 1, "50 rows wait on disk", "reconnecting")
    await_visible(spark, table="loaded")
    assert server.count("loaded") == 100
    server.sql("ALTER TABLE loaded SUSPEND WAL")
    write(100)
    assert_not_visible(spark, 300, "suspended", "RESUME WAL")
    server.sql("ALTER TABLE loaded RESUME WAL")
    await_visible(spark)
    assert server.count("loaded") == 150


def foreach_batch(spark: Any, server: QuestDb, gateway: Gateway, work: Path) -> None:
    options = keyed(gateway.addr, work / "slots", "store", table="each", sender_id="each")
    stream = feed(work / "source", 1).stream(spark).writeStream.trigger(availableNow=True)
    stream.foreachBatch(lambda b, _: b.write.format("questdb-sf").mode("append").save(**options))
    with outage(gateway):
        query = stream.start(checkpointLocation=str(work / "checkpoint"))
        query.awaitTermination()
        assert_not_visible(query, 1, "50 rows wait on disk", "reconnecting")
        assert_not_visible(spark, 1, "50 rows wait on disk")
    await_visible(query)
    assert server.count("each") == 50


def repeated_batch(spark: Any, server: QuestDb, gateway: Gateway, work: Path) -> None:
    options = {"addr": gateway.addr, "table": "repeated", "timestamp": "ts"}
    stream = feed(work / "source", 1).stream(spark).writeStream.trigger(availableNow=True)
    stream.foreachBatch(lambda b, _: b.write.format("questdb-sf").mode("append").save(**options))
    for _ in range(2):
        stream.start(checkpointLocation=str(work / "checkpoint")).awaitTermination()
        (work / "checkpoint/commits/0").unlink()
        (work / "checkpoint/commits/.0.crc").unlink(missing_ok=True)
    server.assert_count("repeated", 50)


def two_clients(spark: Any, server: QuestDb, gateway: Gateway, work: Path) -> None:
    def write(client: Any, value: int) -> None:
        frame = client.range(5).selectExpr(f"id + {value} AS v", "timestamp_seconds(id) ts")
        writer = frame.write.format("questdb-sf").mode("append")
        writer.options(on_row_error="dead_letter", dead_letter_dir=str(work))
        writer.save("shared", addr=gateway.addr, timestamp="ts")

    server.sql("CREATE TABLE shared (v INT, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    other = type(spark)(spark.client._builder)
    write(spark, 2**40)
    write(other, 0)
    await_visible(other)
    assert_not_visible(spark, 300, "dropping")
    write(spark, 0)
    await_visible(spark)


def statements(spark: Any, server: QuestDb, gateway: Gateway, work: Path) -> None:
    """Each runs once, and its result outlives the view that has carried it."""
    options = {"addr": gateway.addr}
    execute(spark, "CREATE TABLE once (ts TIMESTAMP, n LONG, d DECIMAL(5,2), a DOUBLE[])", options)
    inserted = execute(
        spark, "INSERT INTO once VALUES (1, 9007199254740993, 1.5m, ARRAY[1.0, null])", options
    )
    assert (inserted.collect(), inserted.columns, server.count("once")) == ([], [], 1)
    found = execute(spark, "once", options).selectExpr("unix_micros(ts)", "n", "string(d)", "a")
    assert [tuple(one) for one in found.collect()] == [(1, 2**53 + 1, "1.50", [1.0, None])]
    assert execute(spark, "once WHERE n = 0", options).count() == 0
    with pytest.raises(DeliveryError, match=r"QUERY_FAILED: .* line 1, column 8"):
        execute(spark, "SELECT nope FROM once", options)
    assert [one.name for one in spark.catalog.listTables() if "questdb_sf" in one.name] == []


def main(work: Path, port: int) -> None:
    from pyspark.sql import SparkSession

    server = QuestDb()
    server.port = port
    spark = configure(SparkSession.builder.remote("local[2]")).getOrCreate()
    with Gateway(server) as gateway:
        for part in (
            ack_stream,
            stream_that_fails_at_once,
            store_stream,
            batch_writes,
            foreach_batch,
            repeated_batch,
            two_clients,
            statements,
        ):
            part(spark, server, gateway, work / part.__name__)
    spark.stop()


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]))
