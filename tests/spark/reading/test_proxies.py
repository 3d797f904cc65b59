"""Reads, writes and the catalog behind a proxy that limits requests, or whose server restarts."""

import contextlib
import itertools
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from py4j.protocol import Py4JJavaError

from tests.harness.gateway import Gateway
from tests.harness.spark import Feed, end_writes
from tests.harness.waiting import PATIENCE_SECONDS, eventually

pytestmark = pytest.mark.spark

QUICK = {"reconnect_initial_backoff_millis": "5", "reconnect_max_backoff_millis": "20"}
ROWS = 12


@pytest.fixture
def gateway(spark, server, table):
    rows = f"SELECT x id, 'n' || x name, (x * 20000000000)::TIMESTAMP ts FROM long_sequence({ROWS})"
    server.sql(f"CREATE TABLE {table} AS ({rows}) TIMESTAMP(ts) PARTITION BY DAY WAL")
    server.await_applied(table)
    with Gateway(server) as opened:
        yield opened
        end_writes(spark)


@pytest.fixture
def read(spark, gateway):
    return lambda **more: spark.read.load(format="questdb-sf", addr=gateway.addr, **QUICK, **more)


@pytest.fixture
def catalog(spark, gateway, table):
    name = f"of_{table}"
    spark.conf.set(f"spark.sql.catalog.{name}", "org.questdbsf.spark.QuestDbCatalog")
    for key, value in {"addr": gateway.addr, **QUICK}.items():
        spark.conf.set(f"spark.sql.catalog.{name}.{key}", value)
    return name


def answer(gateway, statuses):
    """Gives these statuses to the next requests."""
    left = iter(statuses)
    gateway.status = lambda request: next(left, None)


def write(spark, gateway, table, mode="append"):
    rows = spark.sql("SELECT 0L id, 'new' name, timestamp_seconds(0) ts")
    rows.write.save(
        table, "questdb-sf", mode, addr=gateway.addr, timestamp="ts", allow_truncate="on", **QUICK
    )


def test_a_read_ends_although_most_requests_fail(read, gateway, table):
    answer(gateway, itertools.cycle([429, 502, None, 503, None]))
    assert sorted(row.id for row in read(table=table, tasks=3).where("id > 9").collect()) == [
        10,
        11,
        12,
    ]


@pytest.mark.parametrize(("mode", "rows"), [("append", ROWS + 2), ("overwrite", 1)])
def test_a_later_write_waits_for_a_withdrawn_route(spark, server, gateway, table, mode, rows):
    write(spark, gateway, table)
    answer(gateway, [404] * 4)
    write(spark, gateway, table, mode)
    server.assert_count(table, rows)


def test_the_catalog_repeats_no_change_that_may_have_run(spark, gateway, catalog, table):
    statuses = iter([429, 404, 502])
    gateway.status = lambda request: next(statuses, None) if "DROP TABLE" in request else None
    with pytest.raises(Exception, match=r"502.*Check whether this statement ran"):
        spark.sql(f"DROP TABLE {catalog}.{table}")
    answer(gateway, [404, 503])
    assert spark.table(f"{catalog}.{table}").count() == ROWS


def test_a_stream_waits_for_the_table_that_it_joins(spark, read, gateway, table, tmp_path):
    feed = Feed(tmp_path / "feed", "id long")
    joined = feed.stream(spark).join(read(table=table), "id")
    answer(gateway, [502, 404, 503])
    feed.add([{"id": 2}])
    query = joined.writeStream.start(format="memory", queryName=table)
    query.processAllAvailable()
    assert [row.name for row in spark.table(table).collect()] == ["n2"]

    answer(gateway, itertools.repeat(502))
    gateway.requests.clear()
    feed.add([{"id": 3}])
    eventually("the stream waits", lambda: len(gateway.requests) > 2)
    query.stop()
    assert query.exception() is None


def test_a_stopped_stream_ends_its_wait_without_an_interrupt(spark, read, gateway, table, tmp_path):
    stored, began = read(table=table), threading.Event()

    def read_after_the_stop(batch, _):
        began.set()
        with contextlib.suppress(Py4JJavaError):  # takes the stop's only interrupt
            spark._jvm.java.util.concurrent.Semaphore(0).acquire()
        stored.collect()

    answer(gateway, itertools.repeat(502))
    feed = Feed(tmp_path / "feed", "id long")
    feed.add([{"id": 2}])
    query = feed.stream(spark).writeStream.foreachBatch(read_after_the_stop).start()
    assert began.wait(PATIENCE_SECONDS)
    gateway.requests.clear()
    query.stop()
    assert gateway.requests


def test_a_slow_query_holds_up_no_write(spark, server, read, gateway, table):
    held, released = threading.Event(), threading.Event()

    def hold(request):
        if "slowly" in request:
            held.set()
            released.wait()

    gateway.status = hold
    with ThreadPoolExecutor() as pool:
        loading = pool.submit(read, query="SELECT 1 slowly")
        try:
            assert held.wait(PATIENCE_SECONDS)
            write(spark, gateway, table)
        finally:
            released.set()
        assert loading.result().columns == ["slowly"]
    assert sum("slowly" in request for request in gateway.requests) == 1
    server.assert_count(table, ROWS + 1)


def test_a_long_query_passes_a_proxy_that_answers_400(read, gateway):
    gateway.status = lambda request: 400 if len(request) > 16_384 else None
    assert read(query=f"SELECT length('{'x' * 20_000}') n").first().n == 20_000


def test_more_tasks_ask_no_more(read, gateway, table):
    def statements(frame):
        gateway.requests.clear()
        assert len(frame.collect()) == ROWS
        return sum("/exec" in request for request in gateway.requests)

    few = statements(read(table=table, tasks=2))
    many = read(table=table, tasks=ROWS)
    assert statements(many) <= few
    assert statements(many) == 1  # whether the table was overwritten since
