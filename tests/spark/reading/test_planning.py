"""How a read is planned: options, ranges, what is pushed, and the wait for acknowledged rows."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest

from tests.harness.gateway import Gateway
from tests.harness.ports import free_port
from tests.harness.server import ServerProcess
from tests.harness.waiting import eventually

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


@pytest.mark.oldest_spark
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
    for descending in (
        read(table=f"{table}_view", tasks=3),
        read(query=f"SELECT n FROM {table} ORDER BY ts DESC"),
        read(query=f"SELECT * FROM {table} ORDER BY n DESC"),
    ):
        assert numbers(descending.select("n")) == list(range(71, -1, -1))
    server.sql(f"CREATE TABLE {table}_plain AS (SELECT n FROM {table} LIMIT 3)")
    assert tasks(read(table=f"{table}_plain", tasks=3)) == [[0, 1, 2]]
    server.sql(f"CREATE TABLE {table}_whole AS ({table} LIMIT 4) TIMESTAMP(ts)")
    assert tasks(read(table=f"{table}_whole", tasks=2)) == [[0, 1], [2, 3]]
    frame = read(query=f"SELECT n, ARRAY[1.5] a, interval(ts, ts) i FROM {table} LIMIT -1; -- )")
    assert [tuple(row) for row in frame.select("n", "a").collect()] == [(71, [1.5])]
    with pytest.raises(Exception, match="TYPE_UNSUPPORTED"):
        frame.collect()


def test_a_query_is_the_same_whatever_is_selected(read: Read, table: str) -> None:
    sampled = f"SELECT ts, avg(n) a, max(n) b FROM {table} WHERE n % 3 = 0 SAMPLE BY 1h"
    filled = read(query=sampled + " FILL(LINEAR, 0)")
    rows = filled.collect()
    assert [row.b for row in filled.select("b").collect()] == [row.b for row in rows]
    assert filled.count() == len(rows) > 24
    dotted = read(query=f"SELECT n * 1.5, n FROM {table} LIMIT 2")
    assert [tuple(row) for row in dotted.collect()] == [(0.0, 0), (1.5, 1)]


def test_a_name_can_only_mean_its_column(read: Read, server: ServerProcess, table: str) -> None:
    odd = f"{table}_odd"
    server.sql(
        f'CREATE TABLE {odd} (version VARCHAR, pi INT, pg_class IPv4, "and" INT, "1" TIMESTAMP)'
        ' TIMESTAMP("1")'
    )
    rows = [("b", 1, "1.1.1.1", 5), ("a", 2, "2.2.2.2", 6)]
    server.sql(f"INSERT INTO {odd} VALUES {(*rows[0], 1)}, {(*rows[1], 2)}")
    server.sql(f"CREATE VIEW {odd}_view AS (SELECT * FROM {odd})")
    for frame in (read(table=odd), read(table=f"{odd}_view"), read(query=f"SELECT * FROM {odd}")):
        assert frame.where("`and` > 0").drop("1").collect() == rows


def test_unused_wide_columns_stay_on_the_server(read: Read, table: str) -> None:
    wide = "rpad(n::varchar, 9000, 'x')"
    columns = f"n, {wide} v, {wide}::symbol s, rnd_bin(9000, 9000, 0) b, ARRAY[1.0] a"
    frame = read(query=f"SELECT {columns} FROM {table}").select("n")
    assert numbers(frame) == list(range(72))
    scan = frame._jdf.queryExecution().executedPlan().collectLeaves().head()
    assert scan.metrics().apply("questdbBytesRead").value() < 9000
    for keyed in ("DISTINCT {}, 1 n", "{}, count() n"):
        keys = keyed.format("(n % 2)::varchar v, (n % 3)::symbol s")
        assert len(numbers(read(query=f"SELECT {keys} FROM {table}").select("n"))) == 6


@pytest.mark.real
def test_an_invalid_materialized_view_fails(read: Read, server: ServerProcess, table: str) -> None:
    view = f"{table}_days"
    server.sql(f"CREATE MATERIALIZED VIEW {view} AS SELECT ts, sum(n) n FROM {table} SAMPLE BY 1d")
    assert read(table=view).count() == 3
    server.sql(f"TRUNCATE TABLE {table}")
    status = f"SELECT view_status FROM materialized_views() WHERE view_name = '{view}'"
    eventually("it is invalid", lambda: server.sql(status)[0][0] == "invalid")
    advice = rf"TABLE_SUSPENDED.*view '{view}' is invalid.* run: CREATE TABLE \"{view}_copy_"
    for stale in (read(table=view), read(query=f"SELECT n FROM {view}")):
        with pytest.raises(Exception, match=advice):
            stale.collect()
    assert len(read(table=view, wait_for_wal="off").collect()) == 3


def test_only_the_tables_of_a_query_are_waited_for(
    read: Read, server: ServerProcess, table: str
) -> None:
    read()
    for name in ("n", "cpu.load"):
        server.sql(f'CREATE TABLE "{name}" (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL')
        server.sql(f'ALTER TABLE "{name}" SUSPEND WAL')
        server.sql(f'INSERT INTO "{name}" VALUES (0)')
    assert numbers(read(query=f"SELECT n FROM {table} WHERE n = 3")) == [3]
    with pytest.raises(Exception, match="TABLE_SUSPENDED"):
        read(query="SELECT * FROM cpu.load").collect()


def test_equal_scans_run_once(read: Read) -> None:
    def sums(frame: Any) -> Any:
        return frame.groupBy((frame.n % 3).alias("k")).sum("n")

    same = sums(read()).union(sums(read()))
    other = sums(read().where("n > 1")).union(sums(read().where("n > 2")))
    for frame, scans in ((same, 1), (other, 2)):
        assert len(frame.collect()) == 6
        assert plan(frame).split("== Initial Plan")[0].count("BatchScan") == scans


@pytest.mark.oldest_spark
def test_the_size_is_an_upper_bound(read: Read, server: ServerProcess, table: str) -> None:
    columns = {
        "v": "rpad('€', 1000, '€')::varchar",
        "w": "rpad('€', 1000, '€')",
        "s": "rpad('€', 1000, '€')::symbol",
        "b": "rnd_bin(3000, 3000, 0)",
        "a": "rnd_double_array(2, 0, 0, 15, 25)",
    }
    listed = ", ".join(f"{value} {name}" for name, value in columns.items())
    server.sql(f"CREATE TABLE {table}_long AS (SELECT {listed} FROM long_sequence(100))")
    for name in columns:
        assert 300_000 <= estimate(read(table=f"{table}_long").select(name)) < 400_000, name
    assert estimate(read(query=f"{table}_long").select("v")) > 1 << 40


@pytest.mark.real
def test_compressed_results_are_the_same(read: Read, table: str) -> None:
    query = "SELECT x n, ('s' || x % 3)::symbol s, 'text ' || x t FROM long_sequence(3000)"
    packed, plain = read(query=query, compression="zstd"), read(query=query)
    assert packed.collect() == plain.collect()

    def size(frame: Any) -> int:
        scan = frame._jdf.queryExecution().executedPlan().collectLeaves().head()
        return scan.metrics().apply("questdbBytesRead").value()

    assert 0 < size(packed) < size(plain) / 2


@pytest.mark.real
def test_a_covering_index_that_no_hint_reaches_is_refused(
    read: Read, server: ServerProcess, table: str
) -> None:
    server.sql(f"ALTER TABLE {table} ADD COLUMN k SYMBOL")
    server.sql(f"INSERT INTO {table} VALUES (72, {72 * HOUR}, 'a')")
    server.sql(f"ALTER TABLE {table} ALTER COLUMN k ADD INDEX TYPE POSTING INCLUDE (n)")
    server.await_applied(table)
    for view, where, rows in (
        ("a", "k = 'a'", 1),
        ("b", "k IS NULL", 72),
        ("c", "k IN ('a', 'b')", 1),
    ):
        query = f"WITH w AS (SELECT n FROM {table} WHERE {where}) SELECT * FROM w"
        server.sql(f"CREATE VIEW {table}_{view} AS ({query})")
        assert len(set(numbers(read(query=query)))) == rows
    assert numbers(read(table=f"{table}_a")) == [72]
    for refused in (read(table=f"{table}_b"), read(query=f"SELECT * FROM {table}_c")):
        with pytest.raises(Exception, match=r"QUERY_FAILED.*no_covering"):
            refused.collect()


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
    with pytest.raises(Exception, match="streamed reading"):
        spark.readStream.format("questdb-sf").options(**options).load()


@pytest.mark.scripted
def test_a_replica_is_read_only_on_request(
    read: Read, server: ServerProcess, start_server: Callable[..., ServerProcess], table: str
) -> None:
    replica = start_server()
    replica.sql(f"CREATE TABLE {table} AS (SELECT 7L n)")
    replica.script(role="REPLICA")
    assert len(numbers(read(addr=f"{replica.addr},{server.addr}"))) == 72
    alone = {
        "addr": f"127.0.0.1:{free_port()},{replica.addr}",
        "reconnect_max_duration_millis": "1",
    }
    with pytest.raises(Exception, match=r"CONNECT_FAILED.*target=any"):
        read(**alone).collect()
    assert numbers(read(**alone, target="any")) == numbers(read(addr=replica.addr)) == [7]
    both = f"{server.addr},{replica.addr}"
    assert numbers(read(addr=both, target="replica")) == [7]
    assert numbers(read(addr=None, connect_string=f"ws::addr={both};target=replica;")) == [7]
    assert len(numbers(read(addr=f"{replica.addr},{server.addr}", target="any"))) == 72
    assert len(numbers(read(target="replica"))) == 72
    with pytest.raises(Exception, match=r"CONNECT_FAILED.*as a primary"):
        read(addr=replica.addr, target="primary")
    replica.script(role="PRIMARY_CATCHUP")
    assert read(addr=replica.addr, target="primary").columns == ["n"]


@pytest.mark.scripted
def test_server_without_the_read_endpoint(read: Read, server: ServerProcess) -> None:
    server.script(refuse_status=404)
    # At the usual address reads have worked, so a 404 there would be an outage.
    with (
        Gateway(server) as unused,
        pytest.raises(Exception, match=r"CONNECT_FAILED.*QuestDB 10 or newer"),
    ):
        read(addr=unused.addr).collect()
