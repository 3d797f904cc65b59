"""What a small read costs does not depend on the history of its table, or on other tables."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Any

import pytest

from integration.proofs.far.statements import MOST_FOR_SMALL
from tests.harness.gateway import Gateway
from tests.harness.server import ServerProcess
from tests.harness.spark import time_zone

pytestmark = pytest.mark.spark

HOUR = 3_600_000_000
PARTITIONS, APART, EACH = 70, 250 * HOUR, 1500
"""Two years, with more partitions and rows than a small read may list or read."""
LAST = PARTITIONS * APART

WHOLE_LISTING = re.compile(r"table_partitions\('\w+'\)(?! ?(LIMIT|WHERE false))")


def at(micros: int) -> str:
    return f"timestamp_micros({micros})"


def create(server: ServerProcess, table: str, partitions: int) -> None:
    """The row ``n`` has the time ``LAST - n // EACH * APART + n % EACH``."""
    server.sql(
        f"CREATE TABLE {table} AS (SELECT n, (n % 3)::short small, ('s' || n % 3)::varchar name,"
        f" ({LAST} - n / {EACH} * {APART} + n % {EACH})::timestamp ts FROM"
        f" (SELECT x - 1 n FROM long_sequence({partitions * EACH})) ORDER BY ts)"
        " TIMESTAMP(ts) PARTITION BY HOUR BYPASS WAL"
    )


@pytest.fixture
def gateway(spark: Any, server: ServerProcess, table: str) -> Iterator[Gateway]:
    create(server, table, PARTITIONS)
    with Gateway(server) as opened, time_zone(spark, "America/New_York"):
        yield opened
    server.sql(f"DROP TABLE {table}")


@pytest.fixture
def load(spark: Any, gateway: Gateway) -> Callable[..., Any]:
    return lambda table, **more: spark.read.load(table, "questdb-sf", addr=gateway.addr, **more)


def listings(gateway: Gateway) -> list[str]:
    return [request for request in gateway.requests if WHOLE_LISTING.search(request)]


def size(frame: Any) -> int:
    return int(str(frame._jdf.queryExecution().optimizedPlan().stats().sizeInBytes()))


def test_no_small_read_lists_the_partitions(spark, gateway, load, table):
    oldest = (PARTITIONS - 1) * EACH
    keys = spark.range(2).selectExpr(f"timestamp_micros({LAST} + id) AS ts")
    for query, expected in (
        (f"SELECT n FROM {{t}} WHERE ts >= {at(LAST + EACH - 1)}", [EACH - 1]),
        (f"SELECT n FROM {{t}} WHERE ts <= {at(APART)}", [oldest]),
        (f"SELECT n FROM {{t}} WHERE ts BETWEEN {at(1)} AND {at(APART)}", [oldest]),
        (f"SELECT n FROM {{t}} WHERE ts IN ({at(APART)}, {at(LAST)})", [oldest, 0]),
        (f"SELECT n FROM {{t}} WHERE ts >= {at(LAST)} AND small = 0 AND n < 4", [0, 3]),
        (f"SELECT count(*) FROM {{t}} WHERE ts >= {at(LAST)} GROUP BY name", [EACH // 3] * 3),
        ("SELECT n FROM {t} LIMIT 1", [oldest]),
        ("SELECT n FROM {t} ORDER BY ts DESC LIMIT 1", [EACH - 1]),
        ("SELECT count(*) FROM {t}", [PARTITIONS * EACH]),
        ("SELECT unix_micros(max(ts)) - unix_micros(min(ts)) FROM {t}", [LAST + EACH - 1 - APART]),
        ("SELECT n FROM {t} JOIN {keys} USING (ts)", [0, 1]),
    ):
        found = spark.sql(query, t=load(table, tasks=2), keys=keys).collect()
        assert sorted(row[0] for row in found) == sorted(expected), query
        assert listings(gateway) == [], query
    assert size(load(table).select("n")) == PARTITIONS * EACH * 16
    assert size(load(table).where(f"ts >= {at(LAST)}").select("n")) == EACH * 16
    assert size(load(table).select("name").limit(5)) < 200
    assert listings(gateway) == []


def test_a_row_costs_the_same_after_two_years_and_beside_views(server, gateway, load, table):
    def cost(name: str) -> tuple[int, int]:
        before = len(gateway.requests), gateway.bytes_passed
        assert len(load(name).where(f"ts = {at(LAST)}").collect()) == 1
        return len(gateway.requests) - before[0], gateway.bytes_passed - before[1]

    create(server, f"{table}_new", 1)
    server.sql(f"CREATE VIEW {table}_view AS ({table}_new LIMIT 1)")
    new, view = cost(f"{table}_new"), cost(f"{table}_view")
    for n in range(3):
        server.sql(f"CREATE VIEW {table}_{n} AS (SELECT '{'x' * 9000}' text FROM {table}_new)")
    requests, passed = cost(table)
    assert requests <= MOST_FOR_SMALL
    assert passed < 2 * new[1]
    assert cost(f"{table}_view")[1] < 1.2 * view[1]


def test_a_large_read_of_a_long_history_is_cut_evenly(gateway, load, table):
    wanted = f"ts >= {at(APART + 500)} AND ts < {at(LAST + 500)}"
    frame = load(table, tasks=4).where(wanted)
    tasks = frame.selectExpr("spark_partition_id() AS task").groupBy("task").count().collect()
    rows = (PARTITIONS - 1) * EACH
    assert sum(task["count"] for task in tasks) == rows == size(frame.select("n")) // 16
    assert [task["count"] for task in tasks] == [pytest.approx(rows / 4, rel=0.25)] * 4
    assert listings(gateway)


def test_a_late_parquet_partition_loses_no_zeros(server, load, table):
    """A small read lists only the oldest partitions."""
    late = f"{table}_late"
    server.sql(f"CREATE TABLE {late} AS ({table}) TIMESTAMP(ts) PARTITION BY HOUR WAL")
    server.sql(f"ALTER TABLE {late} ADD COLUMN added SHORT")
    hour = LAST - APART
    server.sql(f"INSERT INTO {late} (ts, added) VALUES ({hour + EACH}, 7)")
    server.sql(f"ALTER TABLE {late} CONVERT PARTITION TO PARQUET WHERE ts = {hour}")
    server.await_applied(late)
    for where, rows in ((f"ts >= {at(hour)}", 2 * EACH), ("true", PARTITIONS * EACH)):
        zeros = load(late).where(f"{where} AND added = 0").selectExpr("count(*)")
        assert zeros.collect() == [(rows,)]
        assert '"added" =' not in zeros._jdf.queryExecution().executedPlan().toString()
    plain = load(table).where("small = 0")
    assert '"small" =' in plain._jdf.queryExecution().executedPlan().toString()
    server.sql(f"DROP TABLE {late}")
