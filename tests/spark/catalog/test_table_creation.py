"""The write that creates a table, beside other writers and through an outage."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext

import pytest

from questdb_sf.spark import await_visible
from tests.harness.relay import Relay
from tests.harness.waiting import eventually
from tests.spark.catalog.test_overwrite import tables
from tests.spark.catalog.test_reruns import Days

pytestmark = pytest.mark.spark


@pytest.fixture
def days(spark, server, table):
    with Relay(server) as relay:
        relay.open()
        yield Days(spark, server, table, relay)


@pytest.mark.parametrize("others", [False, True])
def test_a_failed_creation_leaves_no_table_and_no_other_writer_loses_a_row(spark, days, others):
    if others:
        days.once_before(b"/write/v4", lambda _: days.create(hours=9))
    value = "if(id = 7777, raise_error('broken'), 0L) v"
    rows = spark.range(0, 9000, 1, 3).selectExpr("timestamp_seconds(id * 60) ts", value)
    with pytest.raises(Exception, match="broken"):
        rows.write.saveAsTable(
            days.name, mode="append", timestamp="ts", ttl="2 DAYS", frame_rows=500
        )
    assert tables(days.server, days.table) == [days.table] * others
    assert not others or days.sums() == [9]


@pytest.mark.parametrize("words", ["", "IF NOT EXISTS"])
def test_a_creation_leaves_a_table_that_took_its_name(spark, days, words):
    days.once_before(b"RENAME+TABLE", lambda _: days.create(hours=9))
    with nullcontext() if words else pytest.raises(Exception, match="already exists"):
        spark.sql(f"CREATE TABLE {words} {days.name} AS SELECT now() ts, 1L v")
    assert (days.sums(), days.left()) == ([9], [])


def test_a_second_first_append_waits_for_the_table(spark, days, spark_log, tmp_path):
    def append(value):
        slots = {"commit_on": "store", "sf_dir": str(tmp_path), "sender_id": "load"}
        days.row(value).write.saveAsTable(days.name, mode="append", **slots if value == 1 else {})

    def second(_):
        jobs.append(pool.submit(append, 2))
        eventually("it waits", lambda: "Waiting for another statement" in spark_log())

    jobs = []
    days.once_before(b"/write/v4", second)
    with ThreadPoolExecutor() as pool:
        append(1)
        jobs[0].result()
    assert (days.sums(), days.left()) == ([3], [])


@pytest.mark.parametrize(("mode", "rows"), [("append", 2), ("overwrite", 1), ("ignore", 1)])
def test_a_first_save_goes_on_with_the_table_of_a_feed(spark, days, mode, rows):
    def feed(_):
        columns = "ts TIMESTAMP, fed INT, K SYMBOL, v LONG"
        days.server.sql(
            f"CREATE TABLE {days.table} ({columns}) TIMESTAMP(ts) PARTITION BY HOUR WAL"
        )
        days.server.sql(f"INSERT INTO {days.table} VALUES ('2026-01-01', 5, 'feed', 9)")

    days.once_before(b"/write/v4", feed)
    frame = days.row(1).selectExpr("ts", "'job' k", "int(v) v", "DATE '2026-02-03' own")
    frame.write.saveAsTable(days.name, mode=mode, timestamp="ts")
    assert days.server.settled_count(days.table) == rows
    found = [tuple(map(str, row[1:])) for row in spark.table(days.name).orderBy("ts").collect()]
    fed, own = ("5", "feed", "9", "None"), ("None", "job", "1", "2026-02-03")
    assert found == {"append": [fed, own], "overwrite": [own], "ignore": [fed[:3]]}[mode]
    assert days.left() == []


@pytest.mark.parametrize(("value", "why"), [("1.5D", "is LONG, and not DOUBLE"), ("1L", "keys")])
def test_a_first_save_changes_no_value_for_the_table_of_a_feed(spark, days, value, why):
    days.once_before(b"/write/v4", lambda _: days.create(hours=9))
    writer = days.row(1).selectExpr("ts", f"{value} v").write
    with pytest.raises(Exception, match=f"another writer created it.*{why}"):
        writer.saveAsTable(
            days.name,
            "questdb",
            "append",
            **{"timestamp": "ts", "dedup_keys": "v"} if why == "keys" else {},
        )
    assert (days.sums(), days.left()) == ([9], [])


def test_a_first_save_with_slots_ends_in_an_outage(spark, days, tmp_path):
    def cut_at_rows(data):
        if named and b"/write/v4" in data and named.pop() == "last":
            days.relay.close()
        if b"RENAME+TABLE" in data:
            named.extend(["last", "the driver's check"])
        return data

    named = []
    days.relay.before = cut_at_rows
    slots = {"commit_on": "store", "sf_dir": str(tmp_path), "sender_id": "load"}
    days.row(4).write.saveAsTable(days.name, mode="append", **slots)
    assert days.sums() == []
    days.relay.open()
    await_visible(spark, table=days.table)
    assert (days.sums(), days.left()) == ([4], [])


def test_a_first_save_with_slots_that_is_refused_leaves_no_table(spark, days, tmp_path):
    with pytest.raises(Exception, match="sender_id"):
        days.row(4).write.saveAsTable(days.name, commit_on="store", sf_dir=str(tmp_path))
    assert tables(days.server, days.table) == []
