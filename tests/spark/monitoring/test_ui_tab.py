"""The tab "QuestDB" shows an outage as ``counters`` does, and the SQL tab adds up to them."""

import pytest
import requests

from questdb_sf.spark import counters
from tests.harness import tab
from tests.harness.gateway import Gateway
from tests.harness.spark import (
    ROW,
    Feed,
    await_sql_tab,
    end_writes,
    keyed,
    last_execution,
    rows,
    sql_tab_total,
    write_stream,
)
from tests.harness.waiting import eventually

pytestmark = pytest.mark.spark
SECRET = "never-to-be-shown"


@pytest.fixture
def gateway(spark, server):
    with Gateway(server) as made:
        yield made
        end_writes(spark)


def as_json(spark, query):
    found = requests.get(f"{tab.address(spark)}json/", timeout=60).json()
    return next(write for write in found["writes"] if write["id"] == str(query.id))


def is_of_outage(sample):
    return sample["oldest_unacked_millis"] > 0 and not sample["healthy"]


def shown(spark, query):
    """The query's part of the page, which must agree with its counters."""
    before, page, after = vars(counters(query)), tab.fetch(spark), vars(counters(query))
    assert tab.mismatches(page.writes[str(query.id)], before, after) == []
    assert "img" not in page.tags
    assert SECRET not in page.html + str(as_json(spark, query))
    return page.writes[str(query.id)]


@pytest.mark.parametrize("way", ["ack", "store", "foreachBatch"])
def test_an_outage(spark, server, table, gateway, tmp_path, way):
    def add(first):
        feed.add(rows(first, first + 50))

    def each_batch(frame, number):
        frame.write.format("questdb-sf").mode("append").options(**options).save()

    commit_on = "store" if way == "store" else "ack"
    options = keyed(gateway.addr, tmp_path / "sf", commit_on, table=table, token=SECRET)
    feed, first = Feed(tmp_path / "feed", ROW), last_execution(spark)
    add(0)
    writer = feed.stream(spark).writeStream.queryName(way + tab.MARKUP)
    writer = writer.option("checkpointLocation", str(tmp_path / "checkpoint"))
    if way == "foreachBatch":
        query = writer.foreachBatch(each_batch).start()
    else:
        query = writer.format("questdb-sf").start(**options)
    query.processAllAvailable()
    server.await_count(table, 50)
    eventually("no backlog", lambda: not counters(query).undelivered_rows)
    assert shown(spark, query).texts["name"] == way + tab.MARKUP

    gateway.sql_error, gateway.status = tab.MARKUP, lambda request: 503
    gateway.cut()
    if way == "ack":  # the driver must know before the micro-batch begins
        eventually("the outage", lambda: counters(query).health != "ok")
    add(50)
    planning_millis = 0
    if way == "ack":  # the age counts from the micro-batch's start, and the driver waits later
        eventually("the driver waits", lambda: gateway.addr in query.status["message"])
        planning_millis = counters(query).oldest_unacked_millis
    eventually("rows wait", lambda: counters(query).oldest_unacked_millis > planning_millis + 2500)
    during = shown(spark, query)
    assert (during.texts["state"], "<img" in during.texts["cause"]) == ("reconnecting", True)
    assert during.values.get("undelivered_rows") == (50 if way == "store" else None)
    eventually("the chart", lambda: is_of_outage(as_json(spark, query)["history"][-1]))

    gateway.status = lambda request: None
    server.await_count(table, 100)
    add(100)
    query.processAllAvailable()
    eventually("no backlog", lambda: not counters(query).undelivered_rows)
    assert shown(spark, query).values["rows_written"] == 150
    batches, total = await_sql_tab(spark, first, 150), counters(query)
    assert total.reconnects_succeeded > 0
    for label, counted in (
        ("reconnected", total.reconnects_succeeded),
        ("attempts to reconnect", total.reconnect_attempts),
        ("frames sent again", total.frames_replayed),
        ("rows sent again", total.rows_replayed),
    ):
        assert sql_tab_total(batches, label) == counted, label
    figures = [m for batch in batches for node in batch["nodes"] for m in node["metrics"]]
    if way == "ack":
        waits = [m["value"] for m in figures if m["name"].startswith("time waiting on the driver")]
        assert max(float(wait.split()[0]) for wait in waits) > 2
    if way == "store":
        assert "50" in [m["value"] for m in figures if m["name"].startswith("rows waiting on disk")]

    query.stop()
    eventually("the end", lambda: as_json(spark, query)["state"] == "ended")


def test_for_each_batch_shows_its_worst_table_and_the_end_of_its_stream(
    spark, server, table, gateway, tmp_path
):
    def each_batch(frame, number):
        if number:
            raise ValueError("a fault of my own")
        for addr, name in ((gateway.addr, f"{table}_far"), (server.addr, table)):
            options = keyed(addr, tmp_path / name, "store", table=name, sender_id="s")
            frame.write.format("questdb-sf").mode("append").options(**options).save()

    gateway.status = lambda request: 503
    feed = Feed(tmp_path / "feed", ROW)
    feed.add(rows(0, 50))
    writer = feed.stream(spark).writeStream.foreachBatch(each_batch)
    query = writer.start(checkpointLocation=str(tmp_path / "checkpoint"))
    query.processAllAvailable()
    eventually("the first table's backlog", lambda: counters(query).undelivered_rows == 50)
    eventually("its outage", lambda: as_json(spark, query)["state"] == "reconnecting")
    assert as_json(spark, query)["target"] == f"table '{table}_far', table '{table}'"
    feed.add(rows(50, 51))
    eventually("the failure", lambda: "a fault of my own" in str(as_json(spark, query)["cause"]))
    gateway.status = lambda request: None
    server.await_count(f"{table}_far", 50)


def test_a_stream_that_is_refused_at_its_start_has_a_card(spark, server, table, tmp_path):
    feed = Feed(tmp_path / "feed", ROW)
    feed.add(rows(0, 1))
    options = {"addr": server.addr, "table": table, "timestamp": "ts", "on_missing_table": "fail"}
    query = write_stream(feed.stream(spark), tmp_path / "checkpoint", options)
    eventually("the end", lambda: not query.isActive)
    card = tab.fetch(spark).writes[str(query.id)]
    assert (card.texts["state"], card.texts["cause"].split(":")[0]) == ("failed", "TABLE_MISSING")


def test_a_failed_write_shows_its_code_and_logs_no_trace_of_ours(spark, server, table):
    server.sql(f"CREATE TABLE {table} (ts TIMESTAMP, n BYTE) TIMESTAMP(ts) PARTITION BY DAY WAL")
    frame = spark.sql("SELECT timestamp_seconds(1) ts, 300 n")
    spark.conf.set("spark.sql.pyspark.jvmStacktrace.enabled", "true")
    try:
        with pytest.raises(Exception, match="VALUE_INVALID") as raised:
            frame.write.format("questdb-sf").mode("append").save(addr=server.addr, table=table)
        assert "at org.questdbsf" not in str(raised.value)
    finally:
        spark.conf.unset("spark.sql.pyspark.jvmStacktrace.enabled")

    def failures():
        found = requests.get(f"{tab.address(spark)}json/", timeout=60).json()
        ids = [w["id"] for w in found["writes"] if table in w["target"] and w["state"] == "failed"]
        return [
            e["code"] for e in found["events"] if e["query_id"] in ids and e["kind"] == "failed"
        ]

    assert eventually("the failure", failures) == ["VALUE_INVALID"]
    assert "<code>VALUE_INVALID</code>" in tab.fetch(spark).html


def test_the_tab_obeys_the_acls_and_a_prefix(spark, server, table, tmp_path):
    feed = Feed(tmp_path / "feed", ROW)
    feed.add(rows(0, 1))
    options = keyed(server.addr, tmp_path, "ack", table=table)
    write_stream(feed.stream(spark), tmp_path / "cp", options, availableNow=True).awaitTermination()
    address = tab.address(spark)
    proxied = requests.get(address, headers={"X-Forwarded-Context": "/proxy/7"}, timeout=60).text
    assert 'href="/proxy/7/questdb/">QuestDB<' in proxied
    assert tab.Page(proxied).links == ["json/", "script/"]

    security = spark.sparkContext._jsc.sc().ui().get().securityManager()
    security.setAcls(True)
    try:
        for path in ("", "json/", "script/"):
            assert requests.get(address + path, timeout=60).ok
            assert requests.get(f"{address}{path}?doAs=stranger", timeout=60).status_code == 403
    finally:
        security.setAcls(False)
