"""``version_column`` is compared with the stored row on each way in. ``VersionUpsertTest`` has the comparison."""

from urllib.parse import parse_qs, urlsplit

import pytest

from questdb_sf import dead_letters
from questdb_sf.spark import counters, on_event
from tests.harness.relay import Relay
from tests.harness.spark import feed, finish, write_stream
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark

TIME = "timestamp_seconds(0) ts"
MERGED = [[0, 5, "old"], [1, 5, "old"], [2, 5, "new"], [3, 6, "new"], [4, 7, "new"]]


@pytest.fixture
def options(server, table):
    """Of a table with version 5 of the keys 0 to 3."""
    server.sql(
        f"CREATE TABLE {table} (ts TIMESTAMP, k LONG, v LONG, note VARCHAR) TIMESTAMP(ts)"
        " PARTITION BY DAY WAL DEDUP UPSERT KEYS(ts, k)"
    )
    server.sql(f"INSERT INTO {table} SELECT 0::timestamp, x - 1, 5, 'old' FROM long_sequence(4)")
    return {"addr": server.addr, "table": table, "timestamp": "ts", "version_column": "v"}


def changes(ids):
    return ids.selectExpr(TIME, "id k", "id + 3 v", "'new' note")


def append(rows, options, **more):
    rows.write.format("questdb-sf").mode("append").options(**options | more).save()


def stored(server, table):
    server.await_applied(table)
    temporary = f"table_name ~ '^{table}_staging'"
    assert server.sql(f"SELECT table_name FROM tables() WHERE {temporary}") == []
    return server.sql(f"SELECT k, v, note FROM {table} ORDER BY k")


@pytest.mark.parametrize("more", [{}, {"atomic": "on"}], ids=["plain", "atomic"])
def test_an_append_counts_its_outdated_rows(spark, server, table, options, more):
    events = []
    with on_event(spark, events.append):
        append(changes(spark.range(5)), options, **more)
        eventually("the summary", lambda: any(one.write for one in events))
    assert stored(server, table) == MERGED
    assert [one.write.rows_outdated for one in events if one.write] == [2]
    assert [one.message for one in events if one.warning_code] == []


def test_a_stream_compares_in_each_table_despite_a_lost_answer(
    spark, server, table, options, tmp_path
):
    def lose_answer(data):
        if b"INSERT" in data and b"ATOMIC" in data:
            relay.before = lambda later: later
            server.sql(parse_qs(urlsplit(data.decode().split()[1]).query)["query"][0])
            raise ConnectionResetError
        return data

    rows = changes(feed(tmp_path / "feed", batches=1, size=5).stream(spark))
    rows = rows.selectExpr("*", f"explode(array('{table}', '{table}_2')) target")
    del options["table"]
    with Relay(server) as relay:
        relay.open()
        relay.before = lose_answer
        options |= {
            "addr": relay.addr,
            "table_column": "target",
            "create_table": "on",
            "dedup_keys": "k",
        }
        query = write_stream(rows, tmp_path / "checkpoint", options, availableNow=True)
        finish(query)
        assert relay.before is not lose_answer
    assert stored(server, table) == MERGED
    assert stored(server, f"{table}_2") == [[k, k + 3, "new"] for k in range(5)]
    assert counters(query).rows_outdated == 2
    server.sql(f"DROP TABLE {table}_2")


def test_an_allowed_omission_is_no_warning(spark, server, table, options, tmp_path, spark_log):
    rows = changes(feed(tmp_path / "feed", batches=1, size=5).stream(spark)).drop("note")
    options["allow"] = "COLUMNS_OMITTED"
    finish(write_stream(rows, tmp_path / "checkpoint", options, availableNow=True))
    assert stored(server, table) == [*MERGED[:2], [2, 5, None], [3, 6, None], [4, 7, None]]
    assert "[COLUMNS_OMITTED]" not in spark_log()


def assert_replay_merges(server, table, letters):
    assert len(stored(server, table)) == 4
    outcomes = dead_letters.replay(letters, server.addr)
    assert [why for one in outcomes for why in one.left] == []
    assert sum(one.outdated for one in outcomes) == 2
    assert stored(server, table) == MERGED


def test_a_replay_skips_outdated_rows(spark, server, table, options, tmp_path):
    server.sql(f"ALTER TABLE {table} ADD COLUMN n INT")
    server.await_applied(table)
    rows = changes(spark.range(5, numPartitions=1)).selectExpr("*", "10000000000 n")
    append(rows, options, dead_letter_dir=str(tmp_path), on_row_error="dead_letter")
    server.sql(f"ALTER TABLE {table} ALTER COLUMN n TYPE LONG")
    assert_replay_merges(server, table, tmp_path)


@pytest.mark.scripted
def test_a_replay_skips_the_outdated_rows_of_frames(spark, server, table, options, tmp_path):
    server.script(nack={"status": 3, "message": "no", "times": None})
    append(changes(spark.range(5)), options, dead_letter_dir=str(tmp_path), on_schema_error="drop")
    server.script(reset=True)
    assert_replay_merges(server, table, tmp_path)


def test_versions_that_cannot_be_compared_are_rejected_at_the_start(spark, server, table, options):
    rows = changes(spark.range(5)).selectExpr("*", "unhex(lpad(hex(v), 4, '0')) lsn")
    for more, words in (
        ({"version_column": "lsn"}, r"TYPE_UNSUPPORTED.*stored as BINARY.*hex\(\)"),
        ({"sql_path": "off"}, "CONFIG_CONFLICT.*Remove sql_path"),
    ):
        with pytest.raises(Exception, match=words):
            append(rows, options, **more)
    assert len(stored(server, table)) == 4
    as_text = rows.selectExpr("ts", "k", "v", "note", "hex(lsn) lsn")
    append(as_text, options, version_column="lsn")  # the stored rows have null there
    assert stored(server, table) == [[k, k + 3, "new"] for k in range(5)]
