"""The sink follows its table: one that becomes known late, changes, or is replaced."""

from __future__ import annotations

import json

import pytest

from questdb_sf.spark import counters
from tests.harness.spark import assert_refused, feed, rows, write_stream
from tests.harness.waiting import eventually
from tests.harness.ways import save

DESIGNATED = "ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"


def refusal(frame, server, table, **options):
    with pytest.raises(Exception, match=r"[A-Z]+_[A-Z]+: ") as caught:
        save(frame, server, table, **options)
    return caught.value


def test_each_column_has_its_unit(spark, server, table):
    server.sql(f"CREATE TABLE {table} (updated TIMESTAMP, {DESIGNATED}")
    frame = spark.sql("SELECT 1709287200 ts, 1709287200123L updated")
    assert_refused(refusal(frame, server, table), "VALUE_INVALID", "timestamp_unit=ms")
    error = refusal(frame, server, table, timestamp_unit="s")
    assert_refused(error, "VALUE_INVALID", "'updated'", "timestamp_units")
    save(frame, server, table, timestamp_unit="s", timestamp_units="Updated ms")
    server.assert_count(table, 1)
    assert server.sql(f"SELECT ts::LONG, updated::LONG FROM {table}") == [
        [1709287200_000_000, 1709287200_123_000]
    ]


@pytest.mark.parametrize("routed", [False, True])
@pytest.mark.parametrize(
    ("column", "options", "named"),
    [("id device", {}, "'dev'"), ("id dev, id prize", {"new_columns": "error"}, "'prize'")],
)
def test_rows_that_the_table_cannot_take(spark, server, table, routed, column, options, named):
    server.sql(f"CREATE TABLE {table} (dev LONG, {DESIGNATED} DEDUP UPSERT KEYS(ts, dev)")
    route = f", '{table}' route" if routed else ""
    frame = spark.sql(f"SELECT timestamp_seconds(1) ts, {column}{route} FROM range(0, 3, 1, 1)")
    where = {"table_column": "route"} if routed else {"table": table}
    writer = frame.write.format("questdb-sf").mode("append")
    with pytest.raises(Exception, match="TABLE_MISMATCH") as caught:
        writer.options(addr=server.addr, timestamp="ts", **where, **options).save()
    assert_refused(caught.value, "TABLE_MISMATCH", named)
    assert server.untouched(table)


@pytest.mark.parametrize("create", ["off", "on"])
def test_a_write_inherits_nothing_from_the_last(spark, server, table, create):
    frame = spark.sql("SELECT timestamp_seconds(1) ts, 1 id FROM range(0, 2, 1, 1)")
    for keys, count in ((" DEDUP UPSERT KEYS(ts, id)", 1), ("", 2)):
        server.sql(f"DROP TABLE IF EXISTS {table}")
        server.sql(f"CREATE TABLE {table} (id INT, {DESIGNATED}{keys}")
        declared = {"dedup_keys": "ts,id"} if keys and create == "on" else {}
        save(frame, server, table, create_table=create, **declared)
        server.assert_count(table, count)


def test_a_stream_takes_over_a_wider_column(spark, server, table, tmp_path):
    server.sql(f"CREATE TABLE {table} (big INT, {DESIGNATED}")
    source = feed(tmp_path / "in", 0)
    frame = source.stream(spark).selectExpr("id * 1000000000 big", "ts")
    letters = tmp_path / "letters"
    options = {"addr": server.addr, "table": table, "timestamp": "ts"}
    options |= {"on_row_error": "dead_letter", "dead_letter_dir": str(letters)}
    query = write_stream(frame, tmp_path / "checkpoint", options)
    source.add(rows(0, 4))
    query.processAllAvailable()
    (letter,) = letters.glob("*.jsonl")
    assert json.loads(letter.read_text())["row"]["big"] == 3_000_000_000
    server.sql(f"ALTER TABLE {table} ALTER COLUMN big TYPE LONG")
    server.assert_count(table, 3)
    source.add(rows(4, 6))
    query.processAllAvailable()
    server.assert_count(table, 5)


@pytest.mark.scripted
def test_a_corrected_option_frees_a_halted_slot(spark, server, table, tmp_path):
    """The table is not known at the start, so the numbers are stored as they are."""
    server.sql(f"CREATE TABLE {table} (seen TIMESTAMP, flag INT, wide LONG, {DESIGNATED}")
    source = feed(tmp_path / "in", 0)
    frame = source.stream(spark).selectExpr(
        "1709287200 + id seen", "nullif(id = 1, false) flag", "int(-2147483648) wide", "ts"
    )
    options = {"addr": server.addr, "table": table, "timestamp": "ts", "commit_on": "store"}
    options |= {"sf_dir": str(tmp_path / "sf"), "sf_min_free_bytes": "1m", "sender_id": "app"}
    server.script(refuse_status=503, http_status=503)
    query = write_stream(frame, tmp_path / "checkpoint", options)
    source.add(rows(0, 2))
    query.processAllAvailable()
    server.script(reset=True)
    eventually("the slot halts", (tmp_path / "sf" / "app-0" / ".last_error").exists)
    assert "timestamp_unit=s" in counters(query).health
    query.stop()
    query = write_stream(frame, tmp_path / "checkpoint", options | {"timestamp_unit": "s"})
    source.add(rows(2, 3))
    query.processAllAvailable()
    server.await_count(table, 3)
    assert server.sql(f"SELECT seen::LONG / 1000000 - 1709287200, flag, wide FROM {table}") == [
        [n, 1 if n == 1 else None, -(2**31)] for n in range(3)
    ]


@pytest.mark.scripted
def test_a_stored_column_of_nulls_does_not_become_zeros(spark, server, table, tmp_path):
    server.sql(f"CREATE TABLE {table} (small SHORT, {DESIGNATED}")
    frame = spark.sql("SELECT timestamp_seconds(1) ts, CAST(NULL AS DECIMAL(4,1)) small")
    options = {"commit_on": "store", "sf_dir": str(tmp_path / "sf"), "sender_id": "app"}
    server.script(refuse_status=503, http_status=503)
    save(frame, server, table, **options, sf_min_free_bytes="1m", drain_on_stop_millis="0")
    server.script(reset=True)
    error = tmp_path / "sf" / "app-0" / ".last_error"
    eventually("the slot halts", error.exists)
    assert "'small'" in error.read_text()
    server.assert_count(table, 0)
