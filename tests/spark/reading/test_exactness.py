"""A read gives each row once and each value exactly, or fails; it leaves no connection."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark
NANOS = 1_700_000_000_123_456_789


def load(spark: Any, server: ServerProcess, table: str, **options: str) -> Any:
    return spark.read.format("questdb-sf").options(addr=server.addr, table=table, **options).load()


def create(server: ServerProcess, table: str, columns: str, rows: int) -> None:
    server.sql(
        f"CREATE TABLE {table} AS (SELECT {columns} FROM long_sequence({rows}))"
        " TIMESTAMP(ts) PARTITION BY DAY WAL"
    )


def no_connection_is_left(server: ServerProcess) -> None:
    eventually("the connections end", lambda: server.counters()["read_connections"] == 0)


def test_nanoseconds_are_cut_only_on_request(spark: Any, server: ServerProcess, table: str) -> None:
    create(server, table, f"(-1)::timestamp_ns early, {NANOS}::timestamp_ns ts", 1)
    frame = load(spark, server, table)
    assert frame.collect() == [(-1, NANOS)]
    cut = load(spark, server, table, nanos="truncate")
    assert cut.selectExpr("unix_micros(early)", "unix_micros(ts)").first() == (-1, NANOS // 1000)
    with pytest.raises(Exception, match="VALUE_INVALID"):
        load(spark, server, table, nanos="timestamp").collect()

    copy = {"addr": server.addr, "table": f"{table}_copy", "timestamp": "ts", "create_table": "on"}
    frame.write.format("questdb-sf").options(**copy).mode("append").save()
    assert load(spark, server, copy["table"]).collect() == [(-1, NANOS)]


@pytest.mark.parametrize("value", ["55296::char", "9223372036854775807::date"])
def test_a_value_that_spark_cannot_hold_fails_only_its_column(
    spark: Any, server: ServerProcess, table: str, value: str
) -> None:
    create(server, table, f"x, {value} odd, x::timestamp ts", 1)
    frame = load(spark, server, table)
    assert frame.select("x").collect() == [(1,)]
    with pytest.raises(Exception, match="VALUE_INVALID"):
        frame.collect()


def test_a_time_of_six_characters_is_not_a_year(
    spark: Any, server: ServerProcess, table: str
) -> None:
    create(server, table, "x, (125997 + x)::timestamp_ns other, (125997 + x)::timestamp_ns ts", 3)
    frame = load(spark, server, table).select("x", "other", "ts")
    kept = frame.where("ts IN (-12345, 125998, 125999) AND other > 125998 AND other > -12345")
    assert [row.x for row in kept.collect()] == [2]


@pytest.mark.scripted
def test_cut_connections_give_each_row_once(spark: Any, server: ServerProcess, table: str) -> None:
    create(server, table, "x, ('s' || x % 50)::symbol s, (x / 7)::timestamp ts", 1000)
    server.script(read_batch_rows=100, read_drop_after_batches=3)
    rows = load(spark, server, table).select("x", "s").collect()
    assert rows == [(x, f"s{x % 50}") for x in range(1, 1001)]


@pytest.mark.scripted
def test_an_early_end_leaves_no_connection(spark: Any, server: ServerProcess, table: str) -> None:
    create(server, table, "x, x::timestamp ts", 10_000)
    frame = load(spark, server, table, pushdown="off")
    server.script(read_batch_rows=1, read_delay_millis=20)
    assert len(frame.take(1)) == 1
    no_connection_is_left(server)

    server.script(read_delay_millis=600_000)
    with ThreadPoolExecutor(1) as pool:
        job = pool.submit(frame.collect)
        eventually("the read begins", lambda: server.counters()["read_connections"] > 0)
        spark.sparkContext.cancelAllJobs()
        assert "cancel" in str(job.exception())
    no_connection_is_left(server)
