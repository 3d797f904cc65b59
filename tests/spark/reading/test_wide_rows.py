"""A server keeps every batch of a query that it had to cut, so a read must size its batches."""

from __future__ import annotations

import pytest

pytestmark = pytest.mark.spark

LATE_AND_WIDE = "CASE WHEN x > 20000 THEN rpad('x', 40000, 'x') ELSE 'x' END::varchar"


@pytest.mark.real
def test_rows_that_become_wide_do_not_pile_up_in_the_server(spark, start_server, table):
    server = start_server()  # Its buffers have served no other test.
    query = f"SELECT x::timestamp ts, {LATE_AND_WIDE} doc FROM long_sequence(23000)"
    server.sql(f"CREATE TABLE {table} AS ({query}) TIMESTAMP(ts) PARTITION BY DAY WAL")
    whole = (23_000, 20_000 + 3000 * 40_000)

    def read(**options):
        frame = spark.read.format("questdb-sf").options(addr=server.addr, **options).load()
        return tuple(frame.selectExpr("count(doc || '')", "sum(octet_length(doc))").first())

    assert read(table=table) == whole
    assert read(query=f"{table} WHERE ts > 20000") == (3000, 3000 * 40_000)
    with pytest.raises(Exception, match=r"LIMIT_EXCEEDED.*max_batch_rows=26\b"):
        read(query=table)
    assert read(query=table, max_batch_rows=26) == whole
    held = server.sql("SELECT bytes FROM memory_metrics() WHERE memory_tag = 'NATIVE_HTTP_CONN'")
    assert held[0][0] < 100 << 20


@pytest.mark.scripted
def test_batches_are_sized_by_the_width_of_the_rows(spark, server, table):
    server.sql(
        f"CREATE TABLE {table} AS (SELECT x, rpad('x', 2500, 'x') doc FROM long_sequence(2000))"
    )

    def batches(columns, **options):
        before = server.counters()["read_batches"]
        frame = spark.read.format("questdb-sf").options(addr=server.addr, **options).load()
        assert len(frame.select(columns).collect()) == 2000
        return server.counters()["read_batches"] - before

    assert batches("x", table=table) == 1
    assert batches("x", table=table, max_batch_rows=300) == 7
    assert batches("doc", table=table) >= 5
    assert batches("x", query=table) == 16
