"""Reads and writes keep within the server's limit of connections. `make crowd` shows it on a cluster."""

import pytest

from questdb_sf.spark import counters
from tests.harness.spark import feed, finish
from tests.harness.waiting import eventually

pytestmark = [pytest.mark.spark, pytest.mark.nightly]


def test_a_read_has_fewer_tasks_by_default_and_may_write_with_them(spark, server, table):
    rows = 1_000_000
    server.sql(
        f"CREATE TABLE {table} AS (SELECT x, x::timestamp ts FROM long_sequence({rows}))"
        " TIMESTAMP(ts) PARTITION BY DAY WAL"
    )

    def read(**options):
        return spark.read.format("questdb-sf").options(addr=server.addr, **options).load(table)

    assert read().rdd.getNumPartitions() == 2
    assert read(max_connections=4).rdd.getNumPartitions() == 1
    assert read(max_connections=4, tasks=3).rdd.getNumPartitions() == 3
    copy = read(max_connections=3, tasks=2).write.format("questdb-sf").mode("append")
    copy.options(addr=server.addr, table=f"{table}_copy", timestamp="ts", create_table="on")
    copy.option("max_connections", 3).save()
    server.assert_count(f"{table}_copy", rows)


@pytest.mark.scripted
def test_waiting_for_a_turn_is_counted_and_is_no_outage(spark, server, table, tmp_path):
    server.script(ack_delay_millis=300)
    rows = feed(tmp_path / "source", batches=2).stream(spark).repartition(2)
    query = (
        rows.writeStream.format("questdb-sf")
        .options(addr=server.addr, table=table, timestamp="ts", create_table="on")
        .options(max_connections=3, reconnect_max_duration_millis=100)
        .trigger(availableNow=True)
        .start(checkpointLocation=str(tmp_path / "checkpoint"))
    )
    finish(query)
    server.assert_count(table, 100)
    eventually("the wait is counted", lambda: counters(query).connection_wait_millis > 0)
    assert counters(query).reconnect_attempts == counters(query).frames_replayed == 0
    assert {progress["sink"]["metrics"]["health"] for progress in query.recentProgress} == {"ok"}
