"""How a read is planned: options, ranges, what is pushed, and the wait for acknowledged rows."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from tests.harness.ports import free_port
from tests.harness.server import ServerProcess
from tests.harness.servers import scriptable

pytestmark = pytest.mark.spark

HOUR = 3_600_000_000
Read = Callable[..., Any]


@pytest.fixture
def read(spark: Any, server: ServerProcess, table: str) -> Read:
    """Loads a table of three days, whose row ``n`` of 0 to 71 has the hour ``n``."""
    server.sql(
        f"CREATE TABLE {table} AS (SELECT x - 1 n, cast((x - 1) * {HOUR} AS timestamp) ts"
        " FROM long_sequence(72)) TIMESTAMP(ts) PARTITION BY DAY WAL"
    )

    def load(**options: Any) -> Any:
        source = {} if "query" in options else {"table": table}
        chosen = {"addr": server.addr, **source, **options}
        return spark.read.format("questdb-sf").options(**chosen).load()

    return load


def numbers(frame: Any) -> list[int]:
    return [row.n for row in frame.collect()]


def tasks(frame: Any) -> list[list[int]]:
    """The rows of each task that has any."""
    found: dict[int, list[int]] = {}
    for task, n in frame.selectExpr("spark_partition_id()", "n").collect():
        found.setdefault(task, []).append(n)
    return list(found.values())


def plan(frame: Any) -> str:
    return str(frame._jdf.queryExecution().executedPlan().toString())


def estimate(frame: Any) -> int:
    return int(str(frame._jdf.queryExecution().optimizedPlan().stats().sizeInBytes()))


def test_ranges_are_even_and_follow_the_filter(read: Read) -> None:
    assert tasks(read()) == [list(range(72))]
    assert tasks(read(tasks=6)) == [list(range(n, n + 12)) for n in range(0, 72, 12)]
    some = f"ts >= timestamp_micros({20 * HOUR}) AND ts < timestamp_micros({30 * HOUR})"
    assert tasks(read(tasks=2).where(some)) == [list(range(20, 25)), list(range(25, 30))]
    assert estimate(read().where(some)) == estimate(read()) * 10 // 72 == 240


def test_second_run_sees_new_rows_or_the_suspension(
    read: Read, server: ServerProcess, table: str
) -> None:
    frame = read(tasks=3).where("n <> 5")
    assert len(numbers(frame)) == 71
    server.sql(f"CREATE VIEW {table}_view AS (SELECT n FROM {table})")
    server.sql(f"ALTER TABLE {table} SUSPEND WAL")
    server.sql(f"INSERT INTO {table} VALUES (100, {100 * HOUR})")
    for stale in (frame, read(), read(table=f"{table}_view"), read(query=f"{table}_view")):
        with pytest.raises(Exception, match="TABLE_SUSPENDED"):
            stale.collect()
    assert read(wait_for_wal="off").count() == 72
    server.sql(f"ALTER TABLE {table} RESUME WAL")
    assert numbers(frame)[-2:] == [71, 100]
    server.sql(f"ALTER TABLE {table} DROP COLUMN n")
    with pytest.raises(Exception, match="TABLE_MISMATCH"):
        frame.select("ts").collect()


def test_pushed_parts_show_and_keep_the_result(read: Read) -> None:
    on, off = read(tasks=3), read(tasks=3, pushdown="off")
    never = f"ts > timestamp_micros({99 * HOUR})"
    cases: list[tuple[Callable[[Any], Any], str, list[tuple[Any, ...]]]] = [
        (lambda f: f.where("n > 70").select("n"), '"n" >', [(71,)]),
        (lambda f: f.select("n").limit(2), "LIMIT 2", [(0,), (1,)]),
        (lambda f: f.orderBy(f.ts.desc()).limit(2).select("n"), "DESC LIMIT 2", [(71,), (70,)]),
        (lambda f: f.selectExpr("count(*)", "max(n)", "count(n)"), 'max("n")', [(72, 71, 72)]),
        (lambda f: f.where(never).selectExpr("min(ts)"), 'min("ts")', [(None,)]),
        (lambda f: f.where(never).selectExpr("count(*)"), "count()", [(0,)]),
    ]
    for query, sql, expected in cases:
        assert sql in plan(query(on))
        assert sql not in plan(query(off))
        assert [tuple(row) for row in query(on).collect()] == expected
    assert numbers(on.orderBy(on.n.desc()).limit(1)) == [71]


def test_queries_views_and_plain_tables(read: Read, server: ServerProcess, table: str) -> None:
    server.sql(f"CREATE VIEW {table}_view AS (SELECT * FROM {table} ORDER BY ts DESC)")
    found = numbers(read(table=f"{table}_view", tasks=3).where("n < 2"))
    # The real server's read endpoint does not keep a descending order.
    assert (found if scriptable() else sorted(found, reverse=True)) == [1, 0]
    server.sql(f"CREATE TABLE {table}_plain AS (SELECT n FROM {table} LIMIT 3)")
    assert tasks(read(table=f"{table}_plain", tasks=3)) == [[0, 1, 2]]
    server.sql(f"CREATE TABLE {table}_whole AS ({table} LIMIT 4) TIMESTAMP(ts)")
    assert tasks(read(table=f"{table}_whole", tasks=2)) == [[0, 1], [2, 3]]
    frame = read(query=f"SELECT n, ARRAY[1.5] a, interval(ts, ts) i FROM {table} LIMIT -1; -- )")
    assert [tuple(row) for row in frame.select("n", "a").collect()] == [(71, [1.5])]
    with pytest.raises(Exception, match="TYPE_UNSUPPORTED"):
        frame.collect()


def test_query_only_reads(read: Read, server: ServerProcess, table: str) -> None:
    for text in (
        f"TRUNCATE TABLE {table}",
        f"SELECT 1); TRUNCATE TABLE {table}; SELECT (1",
        f"WITH q AS ({table}) INSERT INTO {table} SELECT * FROM q",
        f"WITH q AS ({table}) UPDATE {table} SET n = 0",
    ):
        with pytest.raises(Exception, match=r"CONFIG_INVALID_VALUE|SERVER_REJECTED"):
            read(query=text).collect()
    assert numbers(read()) == list(range(72))


def test_options_and_refusals(spark: Any, read: Read, server: ServerProcess, table: str) -> None:
    text = f"ws::addr=127.0.0.1:{free_port()},{server.addr};sf_dir=/unused;auto_flush_rows=5;"
    shared = spark.read.format("questdb").options(connect_string=text, create_table="on")
    assert shared.load(table.upper()).count() == 72
    for code, options in (
        ("CONFIG_CONFLICT", {"query": "SELECT 1", "table": table}),
        ("CONFIG_INVALID_VALUE", {"tasks": 0}),
        ("CONNECT_FAILED", {"addr": f"127.0.0.1:{free_port()}"}),
    ):
        with pytest.raises(Exception, match=code):
            read(**options)
    options = {"addr": server.addr, "table": table}
    with pytest.raises(Exception, match="SPARK_UNSUPPORTED"):
        spark.read.schema("n LONG").format("questdb-sf").options(**options).load().collect()
    with pytest.raises(Exception, match="streamed reading"):
        spark.readStream.format("questdb-sf").options(**options).load()


@pytest.mark.scripted
def test_replica_is_read_only_without_a_primary(
    read: Read, server: ServerProcess, start_server: Callable[..., ServerProcess], table: str
) -> None:
    replica = start_server()
    replica.sql(f"CREATE TABLE {table} AS (SELECT 7L n)")
    replica.script(role="REPLICA")
    assert len(numbers(read(addr=f"{replica.addr},{server.addr}"))) == 72
    assert numbers(read(addr=f"127.0.0.1:{free_port()},{replica.addr}")) == [7]


@pytest.mark.scripted
def test_server_without_the_read_endpoint(read: Read, server: ServerProcess) -> None:
    server.script(refuse_status=404)
    with pytest.raises(Exception, match=r"CONNECT_FAILED.*QuestDB 10 or newer"):
        read().collect()
