"""Records as producers send them: with nested values, and with a time that has a fraction."""

import pytest

from questdb_sf import dead_letters
from tests.harness.relay import Relay
from tests.harness.spark import time_zone

pytestmark = pytest.mark.spark

SECOND = "2026-01-05T09:00:00"


@pytest.fixture
def save(spark, server, table):
    def write(select, **more):
        options = {"addr": server.addr, "timestamp": "ts", "create_table": "on"} | more
        writer = spark.sql(f"SELECT {select}").write.format("questdb-sf").mode("append")
        writer.options(**options).save(table)

    with time_zone(spark, "Asia/Kolkata"):
        yield write


def stored(server, table):
    server.await_applied(table)
    return server.sql(f"SELECT * FROM {table}")


def test_flatten_writes_lists_of_text_and_maps_as_json(save, server, table):
    record = "named_struct('x', 1, 'tags', array('a', NULL)) s, map('k', 2) m, array(3) n"
    for _ in ("a new table", "an existing table"):
        save(f"{record}, 1767603600.5D ts", unsupported="flatten")
    row = [1, '["a",null]', '{"k":2}', [3.0], f"{SECOND}.500000Z"]
    assert stored(server, table) == [row, row]


def test_a_decimal_gives_the_same_time_as_in_json(save, server, table):
    """``ConversionsTest`` has the doubles."""
    save("1767603600123456789BD ts", timestamp_unit="ns")
    message = """'{"ts":1767603600123456789}' value"""
    save(message, json_column="value", json_schema="ts TIMESTAMP", timestamp_unit="ns")
    assert stored(server, table) == 2 * [[f"{SECOND}.123456789Z"]]


def test_a_fraction_keeps_its_nanoseconds_through_an_outage(save, server, table, tmp_path):
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP_NS) TIMESTAMP(ts) PARTITION BY DAY WAL")
    slots = {"commit_on": "store", "sf_dir": str(tmp_path), "sf_min_free_bytes": "0"}
    with Relay(server) as relay:
        save("1767603600.1234567D ts", addr=relay.addr, sender_id="s", create_table="off", **slots)
        relay.open()
        server.await_count(table, 1)
    assert stored(server, table) == [[f"{SECOND}.123456700Z"]]


def test_a_refused_fraction_is_a_letter_that_can_be_replayed(save, server, table, tmp_path):
    times = "1767603600D, 1767603600.1234567D, double('nan'), double('inf'), 1e300, 0.5D"
    save(f"explode(array({times})) ts", on_row_error="dead_letter", dead_letter_dir=str(tmp_path))
    (file,) = tmp_path.glob("*.jsonl")
    assert "time_precision=truncate" in file.read_text()
    file.write_text(file.read_text().replace("1.7676036001234567E9", "1767603600.25"))
    (outcome,) = dead_letters.replay(tmp_path, server.addr)
    assert len(outcome.left) == 4
    assert stored(server, table) == [[f"{SECOND}.000000Z"], [f"{SECOND}.250000Z"]]
