"""What a write stores does not depend on when, or whether, the server answers its lookups."""

import json
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from itertools import dropwhile
from pathlib import Path

import pytest

from questdb_sf.spark import counters
from tests.harness.gateway import Gateway
from tests.harness.partitions import days_with_one_read_only
from tests.harness.spark import Feed, assert_refused, end_writes, time_zone, write_stream
from tests.harness.waiting import PATIENCE_SECONDS, eventually

NOON, MIDNIGHT = "2026-01-05T12:00:00.000000Z", "2026-01-05T00:00:00.000000Z"
COLUMNS = "ts, wall, day, text, n"


def write(rows, addr, **options):
    rows.write.format("questdb-sf").mode("append").options(
        addr=addr, timestamp="ts", **options
    ).save()


@pytest.fixture
def instants(spark, server, table):
    """Makes rows of instants in New York, for a table of wall-clock times and days."""

    def rows(n, kind="TIMESTAMP", day="TIMESTAMP '2026-01-05'", text="'2026-01-05T17:00:00Z'"):
        noon = f"{kind} '2026-01-05 12:00:00'"
        return spark.sql(f"SELECT {noon} ts, {noon} wall, {day} day, {text} text, {n} n")

    with time_zone(spark, "America/New_York"):
        first = rows(0, "TIMESTAMP_NTZ", "DATE '2026-01-05'", "TIMESTAMP_NTZ '2026-01-05 12:00:00'")
        write(first, server.addr, table=table, create_table="on")
        yield rows


@pytest.fixture
def down(spark, server):
    with Gateway(server) as gateway:
        gateway.status = lambda request: 503
        yield gateway
        end_writes(spark)


def assert_noons(server, table, count):
    server.await_count(table, count)
    stored = server.sql(f"SELECT {COLUMNS} FROM {table} ORDER BY n")
    assert stored == [[NOON, NOON, MIDNIGHT, NOON, n] for n in range(count)]


def stored(tmp_path):
    return {
        "commit_on": "store",
        "sf_dir": str(tmp_path / "sf"),
        "sender_id": "s",
        "sf_min_free_bytes": 0,
    }


@pytest.mark.parametrize("failing", ["GET /", "GET /exec"])
def test_with_ack_a_task_waits_for_the_types(server, table, instants, down, failing):
    def retried():
        of_lane = dropwhile(lambda request: "/write" not in request, list(down.requests))
        return sum(request.startswith(failing) for request in of_lane) > 3

    down.status = lambda request: 503 if request.startswith(failing) else None
    with ThreadPoolExecutor() as thread:
        written = thread.submit(write, instants(1), down.addr, table=table)
        try:
            eventually("a lane's retries", retried)
        finally:
            down.status = lambda request: None
        written.result(PATIENCE_SECONDS)
    assert_noons(server, table, 2)


def test_with_store_times_are_cast_once_when_they_are_sent(server, table, instants, down, tmp_path):
    for n in range(1, 5):  # later writes meet the lane that the first has left
        rows = instants(n).selectExpr("*", f"'{table}' name")
        write(rows, down.addr, table_column="name", **stored(tmp_path))
        down.status = lambda request: None
        assert_noons(server, table, n + 1)


@pytest.mark.parametrize("status", [401, 403])
@pytest.mark.parametrize("commit_on", ["ack", "store"])
def test_times_wait_while_sql_is_withdrawn(
    spark, server, table, instants, down, tmp_path, commit_on, status
):
    def refused():
        return sum("/exec" in request for request in down.requests[before:]) > 3

    def feed_row(name, n):
        noon = "2026-01-05T17:00:00Z"
        day = "2026-01-05T05:00:00Z"
        feed.add([{"ts": noon, "wall": noon, "day": day, "text": noon, "n": n, "name": name}])

    down.status = lambda request: None
    schema = "ts TIMESTAMP, wall TIMESTAMP, day TIMESTAMP, text STRING, n INT, name STRING"
    feed = Feed(tmp_path / "feed", schema)
    options = {"addr": down.addr, "timestamp": "ts", "table_column": "name"}
    options |= stored(tmp_path) if commit_on == "store" else {}
    server.sql(f"CREATE TABLE {table}_first (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    query = write_stream(feed.stream(spark), tmp_path / "checkpoint", options)
    try:
        feed_row(f"{table}_first", 0)
        server.await_count(f"{table}_first", 1)
        query.processAllAvailable()
        before = len(down.requests)
        down.status = lambda request: status if "/exec" in request else None
        feed_row(table, 1)
        eventually("repeated lookups", lambda: refused() and f"{status}" in counters(query).health)
        down.status = lambda request: None
        assert_noons(server, table, 2)
    finally:
        query.stop()


def test_a_slot_keeps_what_its_times_need(spark, server, table, instants, down, tmp_path):
    write(instants(1), down.addr, table=table, **stored(tmp_path))
    write(
        instants(2, day="TIMESTAMP '2026-01-05 12:00:00'"),
        down.addr,
        table=table,
        **stored(tmp_path),
    )
    end_writes(spark)
    down.status = lambda request: None
    [slot] = (tmp_path / "sf").glob("s-*")
    command = [
        Path(sys.executable).with_name("questdb-sf"),
        "slots",
        "drain",
        str(slot),
        "--connect-string",
        f"ws::addr={down.addr};",
    ]
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    assert "would lose its time of day" in done.stdout + done.stderr
    assert_noons(server, table, 2)


@pytest.mark.parametrize("days", [3, 60])
def test_rows_for_a_read_only_partition_are_refused(spark, server, table, tmp_path, days):
    closed = days_with_one_read_only(server, table, days)
    rows = spark.range(0, days, 1, 1).selectExpr("timestamp_seconds(id * 86400 + 1) ts", "id n")
    named = rows.selectExpr("*", f"'{table}' name")
    write(
        named,
        server.addr,
        table_column="name",
        on_row_error="dead_letter",
        dead_letter_dir=str(tmp_path),
    )
    server.assert_count(table, 2 * days - 1)
    [letters] = tmp_path.rglob("*.jsonl")
    assert json.loads(letters.read_text())["row"]["n"] == closed
    with pytest.raises(Exception, match="read-only") as refusal:
        write(rows, server.addr, table=table)
    assert_refused(refusal.value, "VALUE_INVALID", f"row {closed + 1} ")
