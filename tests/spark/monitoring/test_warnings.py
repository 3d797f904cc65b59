"""A mistake that fails no write gets one warning, whose cures work. Ordinary jobs get none."""

import json
import re

import pytest

from questdb_sf import cli, dead_letters
from questdb_sf.spark import counters, on_event
from tests.harness.spark import Feed, time_zone, write_stream
from tests.harness.waiting import eventually
from tests.spark.feeds import S, at

pytestmark = pytest.mark.spark

TRADE = (f"timestamp_seconds({S} + id % 20) ts", "'AB' pair", "id")
MISTAKES = ("NEW_JSON_FIELDS", "OPTION_IGNORED", "BLANK_MESSAGES")


@pytest.fixture
def options(server, table):
    return {"addr": server.addr, "table": table, "timestamp": "ts", "create_table": "on"}


@pytest.fixture
def warned(spark, spark_log):
    """A function that returns the warnings so far, each of which is both logged and an event."""
    events = []

    def heard():
        return [one for one in events if one.warning_code in MISTAKES]

    def so_far():
        logged = [code for code in re.findall(r"\[(\w+)\] ", spark_log()) if code in MISTAKES]
        eventually("their events", lambda: [one.warning_code for one in heard()] == logged)
        return [one.message for one in heard()]

    with on_event(spark, events.append):
        yield so_far


def append(rows, options, **more):
    rows.write.format("questdb-sf").mode("append").options(**options | more).save()


def stored(server, table, columns):
    server.await_applied(table)
    return server.sql(f"SELECT {columns} FROM {table} ORDER BY 1")


def messages(spark, *objects):
    texts = ", ".join(f"'{json.dumps(one)}'" for one in objects)
    return spark.sql(f"SELECT explode(array({texts})) value")


def finish(query):
    query.processAllAvailable()
    assert counters(query).health == "ok"
    query.stop()


def test_foreach_batch_warns_once(spark, options, warned, tmp_path):
    options["ntz_zone"] = "Asia/Tokyo"
    feed = Feed(tmp_path / "in", "id LONG")
    for number in range(2):
        feed.add([{"id": number}])
    writer = feed.stream(spark).selectExpr(*TRADE).writeStream
    writer.foreachBatch(lambda rows, _: append(rows, options))
    finish(writer.start(checkpointLocation=str(tmp_path / "checkpoint")))
    (warning,) = warned()
    assert "ntz_zone" in warning


def test_a_renamed_field_is_named_and_then_stored(spark, server, table, options, warned, tmp_path):
    feed = Feed(tmp_path / "in", "value STRING")

    def run(schema, *batches):
        for batch in batches:
            feed.add(
                {"value": json.dumps({"ts": S + n, "n": n, key: n, "fw": 1})}
                for n, key in batch.items()
            )
        parsed = {"json_column": "value", "json_schema": f"ts TIMESTAMP, n INT, {schema}"}
        finish(write_stream(feed.stream(spark), tmp_path / "checkpoint", options | parsed))

    run("rpm INT", {0: "rpm"}, {1: "rpm", 2: "speed"}, {3: "speed"})
    (warning,) = warned()
    assert "stored: 'speed'." in warning
    run("rpm INT, speed INT", {4: "rpm", 5: "speed"})
    values = [value for _, value in stored(server, table, "n, coalesce(rpm, speed)")]
    assert values == [0, 1, None, None, 4, 5]
    assert warned() == [warning]


def test_a_replay_takes_corrected_paths(spark, server, table, options, tmp_path):
    options |= {"on_row_error": "dead_letter", "dead_letter_dir": str(tmp_path)}
    options |= {"json_column": "value", "json_rows": "data", "unsupported": "flatten"}
    feed = messages(
        spark,
        {"time": S, "data": [{"ts": S, "pos": {"x": 1}}, {"geo": {"at": {"x": 2}}}]},
        {"time": S, "data": [{"pos": {"x": 3}}]},
        {"time": S, "data": [{"geo": {"at": {}}}]},
    )
    append(feed, options, json_schema="ts TIMESTAMP, pos STRUCT<x INT NOT NULL>")

    def replay(paths):
        return dead_letters.replay(tmp_path, server.addr, options={"json_fields": paths})[0].left

    assert "names 'place'" in replay("ts $.time, place geo.at")[0]
    old_name, incomplete = replay("ts $.time, pos geo.at")
    assert "without that path" in old_name
    assert "NOT NULL" in incomplete
    assert stored(server, table, "pos_x, ts") == [[1, at()], [2, at()]]
    words = ["dlq", "replay", str(tmp_path), "--to", server.addr]
    assert cli.main([*words, "--option", "json_fields=ts $.time"]) == 0
    assert stored(server, table, "pos_x, ts") == [[x, at()] for x in (None, 1, 2, 3)]


def test_a_zone_applies_once_the_field_has_none(spark, server, table, options, warned):
    options |= {"json_column": "value", "ntz_zone": "Asia/Tokyo"}
    feed = messages(spark, {"ts": "2026-01-01 16:00:00"})
    with time_zone(spark, "Europe/Paris"):
        for kind in ("TIMESTAMP", "TIMESTAMP_NTZ"):
            append(feed, options, json_schema=f"ts {kind}")
            (warning,) = warned()
    assert "ntz_zone=Asia/Tokyo applies to no column" in warning
    assert "Europe/Paris" in warning
    assert stored(server, table, "ts") == [[at()], ["2026-01-01T15:00:00.000000Z"]]


def test_blank_input_warns(spark, server, table, options, warned):
    options |= {"json_column": "value", "json_schema": "ts TIMESTAMP_NTZ", "json_rows": "$"}
    options |= {"ntz_zone": "Australia/Sydney"}
    twice = '[{"ts": "2026-04-05 02:30"}]'

    def lines(*texts):
        return spark.createDataFrame([(text,) for text in texts], "value STRING")

    append(lines(None), options)
    append(lines("", "[]"), options)
    assert warned() == []
    for _ in range(2):
        append(lines("", twice), options)
    append(lines(" ", None), options)
    (blank,) = warned()
    assert "blank (1)" in blank
    with pytest.raises(
        Exception, match=r"VALUE_INVALID.*blank, so the overwrite would remove 2 rows"
    ):
        lines("").write.save(None, "questdb-sf", "overwrite", allow_truncate="on", **options)
    assert stored(server, table, "hour(ts)") == [[15], [15]]


def test_units_and_nulls_apply_once_their_columns_have_the_type(
    spark, server, table, options, warned
):
    rows = spark.sql(f"SELECT timestamp_seconds({S}) ts, {S}L made, {S}000 sold, smallint(NULL) n")
    idle = {"timestamp_unit": "s", "timestamp_units": "sold ms", "nulls_short": "zero"}
    append(rows, options | idle)
    assert [re.search(r"(\w+)=", warning)[1] for warning in warned()] == list(idle)
    types = "made TIMESTAMP, sold TIMESTAMP, n SHORT"
    append(rows, options | idle, table=f"{table}_new", column_types=types)
    assert stored(server, f"{table}_new", "made, sold, n") == [[at(), at(), 0]]
    assert len(warned()) == len(idle)


def test_a_warning_of_the_start_is_logged_once_and_is_an_event(spark, server, options, spark_log):
    events = []
    del options["timestamp"]
    columns = "(id LONG, ts TIMESTAMP) TIMESTAMP(ts) PARTITION BY DAY WAL"
    server.sql(f"CREATE TABLE {options['table']} {columns}")

    def of_this_write():
        """Earlier tests' streams may still announce something, but none of them starts."""
        started = {one.query_id for one in events if one.kind == "started"}
        return [one for one in events if one.query_id in started]

    with on_event(spark, events.append):
        spark.range(1).write.format("questdb-sf").mode("append").options(**options).save()
        eventually("the end", lambda: any(one.kind == "ended" for one in of_this_write()))
    heard = of_this_write()
    assert [one.kind for one in heard] == ["started", "warning", "ended"]
    assert spark_log().count(heard[1].message) == 1


@pytest.mark.parametrize("in_foreach_batch", [False, True])
def test_a_warning_names_its_stream(spark, options, tmp_path, spark_log, in_foreach_batch):
    options["atomic"] = "off"

    def save(rows, _):
        rows.write.format("questdb-sf").mode("append").save(**options)

    feed, checkpoint = Feed(tmp_path / "in", "id LONG"), str(tmp_path / "checkpoint")
    feed.add([{"id": 1}])
    writer = feed.stream(spark).selectExpr(*TRADE).writeStream.queryName("live")
    if in_foreach_batch:
        query = writer.foreachBatch(save).start(checkpointLocation=checkpoint)
    else:
        query = writer.start(format="questdb-sf", checkpointLocation=checkpoint, **options)
    finish(query)
    assert re.search(r"\[NO_DEDUP_KEYS\] Query 'live' \([\w-]+\): ", spark_log())
    assert in_foreach_batch or f"[NO_DEDUP_KEYS] Query 'live' ({query.id}): " in spark_log()
