"""Real feeds are stored by options alone, and a field that does not match its messages is never silent.

``FeedsTest``, ``MessageLettersTest`` and ``StoredTimesTest`` have the cases that need no Spark job.
"""

import json
import re
from contextlib import contextmanager

import pytest

from questdb_sf import dead_letters, slot_commands
from questdb_sf.spark import failure, on_error, on_event
from tests.harness.ports import free_port
from tests.harness.relay import Relay
from tests.harness.spark import Feed, end_writes, time_zone, write_stream
from tests.harness.waiting import eventually
from tests.spark.feeds import MS, SHAPES, S, at

pytestmark = pytest.mark.spark


@pytest.fixture
def options(spark, server, table):
    with time_zone(spark, "Asia/Kolkata"):
        yield {"addr": server.addr, "table": table, "json_column": "value", "create_table": "on"}


@contextmanager
def warnings_of(spark):
    """Yields a list that has the warnings of one write, with their codes, when the block ends."""
    events, warnings = [], []
    with on_event(spark, events.append):
        yield warnings
        eventually("its end", lambda: any(one.kind in ("ended", "failed") for one in events))
    warnings += [f"[{one.warning_code}] {one.message}" for one in events if one.kind == "warning"]


def write(spark, messages, schema, options):
    """Returns the error, or else the warnings."""
    cells = ",".join("-" if text is None else text.encode().hex() for text in messages)
    rows = spark.sql(f"SELECT explode(split('{cells}', ',')) AS hex")
    writer = rows.selectExpr("unhex(nullif(hex, '-')) AS value").write.format("questdb-sf")
    chosen = {"json_schema": schema, "timestamp": schema.split()[0]} | options
    try:
        with warnings_of(spark) as warnings:
            writer.mode("append").options(**chosen).save()
    except Exception as error:
        return str(failure(error) or error)
    return "\n".join(warnings)


def stored(server, table):
    server.await_applied(table)
    return sorted(server.sql(f"SELECT * FROM {table}"), key=str)


@pytest.mark.parametrize("name", SHAPES)
def test_a_feed_is_stored_at_once_or_after_the_named_change(spark, server, table, options, name):
    shape = SHAPES[name]
    options |= shape.first
    if shape.change:
        told = write(spark, shape.messages, shape.schema, options | {"table": f"{table}_first"})
        server.sql(f"DROP TABLE IF EXISTS {table}_first")
        assert next(iter(shape.change)) in told, told
    assert write(spark, shape.messages, shape.schema, options | shape.change) == ""
    assert stored(server, table) == sorted(shape.rows, key=str)


def test_a_replay_takes_corrected_options(spark, server, table, options, tmp_path):
    good = {"ts": S, "day": None, "up": True, "big": 1, "far": 1}
    bad = {"ts": 5, "day": 20454, "big": 2**53 + 1, "far": "Infinity"}
    schema = "ts TIMESTAMP, day DATE, up BOOLEAN, big DOUBLE, far DOUBLE"
    write(spark, [json.dumps(good), json.dumps(bad)], schema, options | letters_in(tmp_path))
    cures = {"timestamp_units": "TS s", "json_formats": "day days", "nulls_boolean": "zero"}
    cures |= {"decimals_double": "far, big", "sentinel_values": "null"}
    assert dead_letters.replay(tmp_path, server.addr, options=cures)[0].left == []
    time, day, *others = stored(server, table)[0]
    assert (time, day[:10], others) == (
        "1970-01-01T00:00:05.000000Z",
        "2026-01-01",
        [False, 2**53, None],
    )


def trades(*prices):
    return json.dumps({"data": [{"t": MS, "p": price} for price in prices], "pair": "A"})


def letters_in(directory):
    return {"on_row_error": "dead_letter", "dead_letter_dir": str(directory)}


def in_outage(addr, directory):
    slots = {"commit_on": "store", "sf_dir": str(directory), "sf_min_free_bytes": "64m"}
    return slots | {"addr": addr, "create_table": "off", "sender_id": "fine"}


SPLIT = {"json_rows": "data", "json_fields": "n #, pair $.pair"}
TRADE = "t TIMESTAMP, n INT, pair STRING, p INT"


def test_rows_that_are_dropped_from_frames_count_too(spark, server, table, options, tmp_path):
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, v BYTE) TIMESTAMP(ts) PARTITION BY DAY WAL")
    letters, errors = tmp_path / "letters", []
    with Relay(server) as relay, on_error(spark, errors.append):
        options |= in_outage(relay.addr, tmp_path) | letters_in(letters)
        options["max_dead_letter_rows"] = "2"
        write(spark, [json.dumps({"ts": S, "v": 300})] * 3, "ts TIMESTAMP, v INT", options)
        relay.open()
        eventually("a halt", lambda: any("max_dead_letter_rows=2" in e.message for e in errors))
    assert not list(letters.glob("*.qwp"))


def test_rows_of_one_message_fail_only_if_they_differ_and_their_keys_are_equal(
    spark, options, tmp_path
):
    options |= SPLIT | letters_in(tmp_path)
    later = json.dumps({"data": [{"t": MS + n, "p": 1} for n in range(3)]})
    distinct = [trades(1, 2, "x", "y"), later.replace("}]", '}], "pair": "A"')]
    told = write(spark, distinct, TRADE, options | {"dedup_keys": "pair,p"})
    assert "ROWS_MERGED" not in told
    identical = options | {"json_fields": "pair $.pair, n p"}
    assert "ROWS_MERGED" not in write(spark, [trades(1, 2, 1)], TRADE, identical)
    told = write(spark, [trades(1, 2, 1)], TRADE, options)  # only the table has the keys
    assert re.search(r"ROWS_MERGED.*positions 0 and 2.*path #", told), told


def test_equal_keys_fail_a_stream_that_began_in_an_outage(spark, server, table, options, tmp_path):
    write(spark, [trades(1)], TRADE, options | SPLIT | {"dedup_keys": "pair,p"})
    feed = Feed(tmp_path / "in", "value STRING")
    with Relay(server) as relay:
        options |= SPLIT | in_outage(relay.addr, tmp_path)
        options |= {"json_schema": TRADE, "timestamp": TRADE.split(maxsplit=1)[0]}
        query = write_stream(feed.stream(spark), tmp_path / "checkpoint", options)
        feed.add([{"value": trades(2)}])
        query.processAllAvailable()
        relay.open()
        server.await_count(table, 2)
        feed.add([{"value": trades(3, 4, 3)}])
        with pytest.raises(Exception, match="ROWS_MERGED"):
            query.processAllAvailable()


def test_an_absent_key_of_the_table_is_rejected(spark, server, table, options):
    server.sql(
        f"CREATE TABLE {table} (ts TIMESTAMP, id VARCHAR) TIMESTAMP(ts) PARTITION BY DAY WAL"
        " DEDUP UPSERT KEYS(ts, id)"
    )
    messages = [json.dumps({"ts": S, key: "a"}) for key in ("id", "key")]
    told = write(spark, messages, "ts TIMESTAMP, id STRING", options)
    assert re.search(r"NULL_DEDUP_KEY.*key 'id' would be null.*'key'", told), told


FINE = [json.dumps({"ts": at("123456789")})]


def test_a_time_that_is_too_fine_is_cut_only_on_request(spark, server, table, options, tmp_path):
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL")
    asked = options | {"column_types": "ts TIMESTAMP_NS"}
    assert "time_precision=truncate" in write(spark, FINE, "ts TIMESTAMP", asked)
    write(spark, FINE, "ts TIMESTAMP", options | letters_in(tmp_path))
    assert dead_letters.replay(tmp_path, server.addr)[0].left
    assert not dead_letters.replay(tmp_path, server.addr, time_precision="truncate")[0].left
    assert write(spark, FINE, "ts TIMESTAMP", asked | {"time_precision": "truncate"}) == ""
    assert stored(server, table) == [[at("123456")]] * 2


def test_nanoseconds_wait_for_their_table(spark, server, table, options, tmp_path):
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP_NS) TIMESTAMP(ts) PARTITION BY DAY WAL")
    options |= in_outage(f"127.0.0.1:{free_port()}", tmp_path) | {"time_precision": "truncate"}
    assert write(spark, FINE, "ts TIMESTAMP", options) == ""
    end_writes(spark)
    (slot,) = tmp_path.glob("fine*")
    assert slot_commands.drain(slot, f"ws::addr={server.addr};", any_target=True) == 0
    assert stored(server, table) == [[at("123456789")]]


def test_the_catalog_counts_nanoseconds_and_catches_a_forgotten_unit(spark, server, table):
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP_NS) TIMESTAMP(ts) PARTITION BY YEAR WAL")
    spark.conf.set("spark.sql.catalog.feeds", "org.questdbsf.spark.QuestDbCatalog")
    spark.conf.set("spark.sql.catalog.feeds.addr", server.addr)
    micros = spark.sql(f"SELECT {S}000001L ts")
    with pytest.raises(Exception, match=r"VALUE_INVALID.*timestamp_unit"):
        micros.writeTo(f"feeds.{table}").append()
    micros.writeTo(f"feeds.{table}").option("timestamp_unit", "us").append()
    spark.sql(f"INSERT INTO feeds.{table} VALUES ({S}000000002)")
    assert stored(server, table) == [[at("000000002")], [at("000001000")]]
